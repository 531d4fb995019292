using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using Body = AkkaKv.ClusterClient.V1.Envelope.BodyOneofCase;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>One kind of message: its name on the wire, its limits, and how it is written and read.</summary>
/// <param name="Manifest">Permanent. A message of another shape gets another.</param>
/// <param name="Type">The class.</param>
/// <param name="Body">The part of the envelope that holds it.</param>
/// <param name="BytesMax">The largest message.</param>
/// <param name="FieldsMax">The most fields; a repeated field counts each time.</param>
/// <param name="Write">Sets the body of an envelope.</param>
/// <param name="Read">Reads the body of an envelope; null when a part of it is of a newer release.</param>
internal sealed record KvMessageKind(
    string Manifest,
    Type Type,
    Body Body,
    int BytesMax,
    int FieldsMax,
    Action<IKvMessage, V1.Envelope> Write,
    Func<V1.Envelope, IKvMessage?> Read);

/// <summary>All kinds of messages. The manifest of a response ends with <see cref="KvUnknown.ResponseSuffix"/>.</summary>
internal static class KvMessageKinds
{
    // Enough for a bad key or context to arrive and be answered.
    private const int SmallBytesMax = 128 * 1024;
    private const int PutBytesMax = (128 * 1024 * 1024) + SmallBytesMax;
    private const int GetResponseBytesMax = 256 * 1024 * 1024;
    private const int ConfigurationBytesMax = 4 * 1024 * 1024;
    private const int IdsBytesMax = 1024 * 1024;

    private const int FieldsMax = 64;
    private const int SiblingsMax = 4_096;
    private const int ItemsMax = 65_536;

    private static readonly KvMessageKind[] All =
    [
        Of<KvGet>("get1", Body.GetRequest, SmallBytesMax, FieldsMax, RequestParts.Write, RequestParts.ReadGet),
        Of<KvPut>("put1", Body.PutRequest, PutBytesMax, FieldsMax, RequestParts.Write, RequestParts.ReadPut),
        Of<KvDelete>("delete1", Body.DeleteRequest, SmallBytesMax, FieldsMax, RequestParts.Write, RequestParts.ReadDelete),
        Of<KvNextIds>("ids1", Body.IdsRequest, SmallBytesMax, FieldsMax, RequestParts.Write, RequestParts.ReadIds),
        Of<KvConfigurationRequest>(
            "config1", Body.ConfigurationRequest, SmallBytesMax, FieldsMax, MemberParts.Write, _ => new KvConfigurationRequest()),
        Of<KvMemberRequest>("member1", Body.MemberRequest, SmallBytesMax, FieldsMax, MemberParts.Write, _ => new KvMemberRequest()),
        Of<KvLeaseWorker>("lease1", Body.LeaseRequest, SmallBytesMax, FieldsMax, WorkerParts.Write, WorkerParts.ReadLease),
        Of<KvReleaseWorker>("release1", Body.ReleaseRequest, SmallBytesMax, FieldsMax, WorkerParts.Write, WorkerParts.ReadRelease),
        Of<KvExecute>("execute1", Body.ExecuteRequest, PutBytesMax, ItemsMax, StrongParts.Write, StrongParts.ReadRequest),
        Of<KvListKeys>("list1", Body.ListRequest, SmallBytesMax, FieldsMax, QueryParts.Write, QueryParts.ReadList),
        Of<KvDecodeId>("decode1", Body.DecodeRequest, SmallBytesMax, FieldsMax, QueryParts.Write, QueryParts.ReadDecode),
        Of<KvPollEvents>("poll1", Body.PollRequest, SmallBytesMax, FieldsMax, WatchParts.Write, WatchParts.ReadPoll),
        Of<KvSubscribe>("subscribe1", Body.Subscribe, SmallBytesMax, FieldsMax, WatchParts.Write, WatchParts.ReadSubscribe),
        Of<KvUnsubscribe>("unsubscribe1", Body.Unsubscribe, SmallBytesMax, FieldsMax, WatchParts.Write, WatchParts.ReadUnsubscribe),
        Of<KvGetResponse>(
            "get1r", Body.GetResponse, GetResponseBytesMax, FieldsMax + SiblingsMax, ResponseParts.Write, ResponseParts.ReadGet),
        Of<KvWriteResponse>("write1r", Body.WriteResponse, SmallBytesMax, FieldsMax, ResponseParts.Write, ResponseParts.ReadWrite),
        Of<KvIdsResponse>(
            "ids1r", Body.IdsResponse, IdsBytesMax, FieldsMax + IIdService.CountMax, ResponseParts.Write, ResponseParts.ReadIds),
        Of<KvConfigurationResponse>(
            "config1r", Body.ConfigurationResponse, ConfigurationBytesMax, FieldsMax, MemberParts.Write, MemberParts.ReadConfiguration),
        Of<KvMemberResponse>("member1r", Body.MemberResponse, SmallBytesMax, FieldsMax, MemberParts.Write, MemberParts.ReadMember),
        Of<KvWorkerResponse>("worker1r", Body.WorkerResponse, SmallBytesMax, FieldsMax, WorkerParts.Write, WorkerParts.ReadResponse),
        Of<KvExecuteResponse>(
            "execute1r", Body.ExecuteResponse, GetResponseBytesMax, ItemsMax, StrongParts.Write, StrongParts.ReadResponse),
        Of<KvKeysResponse>("list1r", Body.ListResponse, GetResponseBytesMax, ItemsMax, QueryParts.Write, QueryParts.ReadKeys),
        Of<KvDecodeResponse>("decode1r", Body.DecodeResponse, SmallBytesMax, FieldsMax, QueryParts.Write, QueryParts.ReadDecoded),
        Of<KvEventsResponse>("poll1r", Body.PollResponse, PutBytesMax, ItemsMax, WatchParts.Write, WatchParts.ReadEvents),
        Of<KvChanged>("changed1r", Body.Changed, SmallBytesMax, ItemsMax, WatchParts.Write, WatchParts.ReadChanged),
        Of<KvUnsubscribed>("unsubscribe1r", Body.Unsubscribed, SmallBytesMax, FieldsMax, WatchParts.Write, WatchParts.ReadUnsubscribed),
        Of<KvFailure>("failure1r", Body.Failure, SmallBytesMax, FieldsMax, ResponseParts.Write, ResponseParts.ReadFailure),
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

    private static KvMessageKind Of<T>(
        string manifest,
        Body body,
        int bytesMax,
        int fieldsMax,
        Action<T, V1.Envelope> write,
        Func<V1.Envelope, IKvMessage?> read)
        where T : IKvMessage => new(
            manifest, typeof(T), body, bytesMax, fieldsMax, (message, envelope) => write((T)message, envelope), read);
}
