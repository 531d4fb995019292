using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using Google.Protobuf.Reflection;
using Body = AkkaKv.ClusterClient.V1.Envelope.BodyOneofCase;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>One kind of message: its name on the wire, its limits, and how it is written and read.</summary>
/// <param name="Manifest">Permanent. A message of another shape gets another.</param>
/// <param name="Type">The class.</param>
/// <param name="Body">The part of the envelope that holds it.</param>
/// <param name="BytesMax">The largest message.</param>
/// <param name="FieldsMax">The most fields; a repeated field counts each time.</param>
/// <param name="Write">Sets the body of an envelope.</param>
/// <param name="Read">
/// Reads the body of an envelope, and gives null when a part of it is of a newer release. A frame has none, because it is read in place.
/// </param>
internal sealed record KvMessageKind(
    string Manifest,
    Type Type,
    Body Body,
    int BytesMax,
    int FieldsMax,
    Action<IKvMessage, V1.Envelope> Write,
    Func<V1.Envelope, IKvMessage?>? Read);

/// <summary>All kinds of messages. The manifest of a response ends with <see cref="KvUnknown.ResponseSuffix"/>.</summary>
internal static class KvMessageKinds
{
    /// <summary>A request without a value. It is enough for a bad key or context to arrive and be answered.</summary>
    public const int SmallBytesMax = 128 * 1024;

    /// <summary>Akka.Remote copies a frame several times. Each copy of a larger one would be on the large object heap.</summary>
    public const int FrameBytesMax = 80 * 1024;

    /// <summary>The largest message of any kind.</summary>
    public const int LargeBytesMax = 256 * 1024 * 1024;

    private const int PutBytesMax = (128 * 1024 * 1024) + SmallBytesMax;
    private const int ConfigurationBytesMax = 4 * 1024 * 1024;
    private const int IdsBytesMax = 1024 * 1024;

    private const int FieldsMax = 64;
    private const int SiblingsMax = 4_096;
    private const int ItemsMax = 65_536;

    private static readonly KvMessageKind[] All =
    [
        Of<KvGet, V1.GetRequest>("get1", Body.GetRequest, Protos.Of, Requests.Read),
        Of<KvPut, V1.PutRequest>("put1", Body.PutRequest, Protos.Of, Requests.Read, PutBytesMax),
        Of<KvDelete, V1.DeleteRequest>("delete1", Body.DeleteRequest, Protos.Of, Requests.Read),
        Of<KvNextIds, V1.IdsRequest>("ids1", Body.IdsRequest, Protos.Of, Requests.Read),
        Of<KvConfigurationRequest, V1.ConfigurationRequest>("config1", Body.ConfigurationRequest, _ => new(), _ => new()),
        Of<KvMemberRequest, V1.MemberRequest>("member1", Body.MemberRequest, _ => new(), _ => new()),
        Of<KvLeaseWorker, V1.WorkerRequest>("lease1", Body.LeaseRequest, Protos.Of, Requests.ReadLease),
        Of<KvReleaseWorker, V1.WorkerRequest>("release1", Body.ReleaseRequest, Protos.Of, Requests.ReadRelease),
        Of<KvExecute, V1.ExecuteRequest>("execute1", Body.ExecuteRequest, Protos.Of, Requests.Read, PutBytesMax, ItemsMax),
        Of<KvListKeys, V1.ListRequest>("list1", Body.ListRequest, Protos.Of, Requests.Read),
        Of<KvDecodeId, V1.DecodeRequest>("decode1", Body.DecodeRequest, Protos.Of, Requests.Read),
        Of<KvPollEvents, V1.Watch>("poll1", Body.PollRequest, Protos.Of, Requests.Read),
        Of<KvSubscribe, V1.Watch>("subscribe1", Body.Subscribe, one => Protos.Of(one.Query), watch => new(Requests.QueryOf(watch))),
        Of<KvUnsubscribe, V1.Watch>("unsubscribe1", Body.Unsubscribe, one => Protos.Of(one.Query), watch => new(Requests.QueryOf(watch))),
        Of<KvLinkRequest, V1.LinkRequest>("link1", Body.LinkRequest, _ => new(), _ => new()),
        Of<KvFrame, V1.Frame>("frame1", Body.Frame, Protos.Of, read: null, FrameBytesMax, FieldsMax + KvFrame.PartsMax),
        Of<KvBucketRequest, V1.BucketRequest>("bucket1", Body.BucketRequest, BucketBodies.Of, BucketBodies.Read),
        Of<KvCountKeys, V1.ListRequest>(
            "count1", Body.CountRequest, count => Protos.Of(new KvListKeys(count.Query)), list => new(Requests.Read(list).Query)),
        Of<KvGetResponse, V1.GetResponse>(
            "get1r", Body.GetResponse, Protos.Of, Responses.Read, LargeBytesMax, FieldsMax + SiblingsMax),
        Of<KvWriteResponse, V1.WriteResponse>("write1r", Body.WriteResponse, Protos.Of, Responses.Read, LargeBytesMax),
        Of<KvIdsResponse, V1.IdsResponse>(
            "ids1r", Body.IdsResponse, Protos.Of, Responses.Read, IdsBytesMax, FieldsMax + IIdService.CountMax),
        Of<KvConfigurationResponse, V1.ConfigurationResponse>(
            "config1r", Body.ConfigurationResponse, Protos.Of, Responses.Read, ConfigurationBytesMax),
        Of<KvMemberResponse, V1.MemberResponse>("member1r", Body.MemberResponse, Protos.Of, Responses.Read),
        Of<KvWorkerResponse, V1.WorkerResponse>("worker1r", Body.WorkerResponse, Protos.Of, Responses.Read),
        Of<KvExecuteResponse, V1.ExecuteResponse>(
            "execute1r", Body.ExecuteResponse, Protos.Of, Responses.Read, LargeBytesMax, ItemsMax),
        Of<KvKeysResponse, V1.ListResponse>("list1r", Body.ListResponse, Protos.Of, Responses.Read, LargeBytesMax, ItemsMax),
        Of<KvDecodeResponse, V1.DecodeResponse>("decode1r", Body.DecodeResponse, Protos.Of, Responses.Read),
        Of<KvEventsResponse, V1.PollResponse>("poll1r", Body.PollResponse, Protos.Of, Responses.Read, PutBytesMax, ItemsMax),
        Of<KvChanged, V1.KeyEvent>("changed1r", Body.Changed, one => Protos.Of(one.Event), Responses.Read, SmallBytesMax, ItemsMax),
        Of<KvUnsubscribed, V1.Unsubscribed>("unsubscribe1r", Body.Unsubscribed, Protos.Of, Responses.Read),
        Of<KvLinkResponse, V1.LinkResponse>("link1r", Body.LinkResponse, Protos.Of, link => new(link.Gateway, link.FrameBytesMax)),
        Of<KvBucketResponse, V1.BucketResponse>("bucket1r", Body.BucketResponse, BucketBodies.Of, BucketBodies.Read, LargeBytesMax),
        Of<KvCountResponse, V1.CountResponse>("count1r", Body.CountResponse, BucketBodies.Of, BucketBodies.Read),
        Of<KvFailure, V1.Failure>("failure1r", Body.Failure, Protos.Of, Responses.Read),
    ];

    private static readonly Dictionary<string, KvMessageKind> Manifests =
        All.ToDictionary(kind => kind.Manifest, StringComparer.Ordinal);

    private static readonly Dictionary<Type, KvMessageKind> Types = All.ToDictionary(kind => kind.Type);

    /// <summary>The manifests in use.</summary>
    public static IEnumerable<string> Names => Manifests.Keys;

    /// <summary>The kind of a manifest; null for an unknown one.</summary>
    public static KvMessageKind? ByManifest(string manifest) => Manifests.GetValueOrDefault(manifest);

    /// <summary>The kind of a message; null for another object.</summary>
    public static KvMessageKind? ByType(object? message) => message is null ? null : Types.GetValueOrDefault(message.GetType());

    /// <summary>
    /// True for a possible manifest of any release: 1 to 16 lower-case letters, 1 to 3 digits, and "r" for a response.
    /// </summary>
    public static bool IsManifest(string manifest)
    {
        ReadOnlySpan<char> name = manifest.AsSpan().TrimEnd(KvUnknown.ResponseSuffix);
        int letters = name.IndexOfAnyExceptInRange('a', 'z');
        return letters is >= 1 and <= 16
            && manifest.Length - name.Length <= 1
            && name.Length - letters <= 3
            && name[letters] != '0'
            && !name[letters..].ContainsAnyExceptInRange('0', '9');
    }

    private static KvMessageKind Of<T, TBody>(
        string manifest, Body body, Func<T, TBody> write, Func<TBody, T?>? read, int bytesMax = SmallBytesMax, int fieldsMax = FieldsMax)
        where T : class, IKvMessage
    {
        IFieldAccessor field = V1.Envelope.Descriptor.FindFieldByNumber((int)body).Accessor;
        return new(
            manifest,
            typeof(T),
            body,
            bytesMax,
            fieldsMax,
            (message, envelope) => field.SetValue(envelope, write((T)message)),
            read is null ? null : envelope => read((TBody)field.GetValue(envelope)));
    }
}
