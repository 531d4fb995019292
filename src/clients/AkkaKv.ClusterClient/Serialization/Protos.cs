using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.ClusterClient.Messages;
using Google.Protobuf;
using Riok.Mapperly.Abstractions;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>The protobuf bodies of the messages. Properties map by name, and a null leaves its field out.</summary>
[Mapper(AllowNullPropertyAssignment = false, RequiredMappingStrategy = RequiredMappingStrategy.Target)]
internal static partial class Protos
{
    /// <summary>Marks the kind of a step with a bucket. An older node would ignore the bucket, but refuses such a kind.</summary>
    public const int KindWithBucket = 1 << 8;

    private const int RepeatedKeyBytesMax = 80 << 10;

    public static partial V1.GetRequest Of(KvGet get);

    [MapNestedProperties(nameof(KvPut.Put))]
    [MapProperty("Put.ExpiresAt", "ExpiresAtMillis")]
    [MapProperty("TimeToLive", "TimeToLiveMillis")]
    public static partial V1.PutRequest Of(KvPut put);

    public static partial V1.DeleteRequest Of(KvDelete delete);

    public static V1.IdsRequest Of(KvNextIds ids) => new() { Scheme = (V1.IdScheme)ids.Scheme, Count = ids.Count };

    [MapNestedProperties(nameof(KvExecute.Request))]
    [MapProperty("Request.Timeout", "TimeoutMillis")]
    public static partial V1.ExecuteRequest Of(KvExecute execute);

    [UserMapping(Default = true)]
    public static V1.ListRequest Of(KvListKeys list)
    {
        V1.ListRequest request = AscendingOf(list);
        if (list.Query.Descending)
            (request.DescendingLimit, request.Limit) = (request.Limit, 0);
        return request;
    }

    [MapNestedProperties(nameof(KvPollEvents.Query))]
    [MapProperty("Query.Wait", "WaitMillis")]
    public static partial V1.Watch Of(KvPollEvents poll);

    public static V1.Watch Of(WatchQuery query) => Of(new KvPollEvents(query));

    public static partial V1.DecodeRequest Of(KvDecodeId decode);

    public static V1.WorkerRequest Of(KvLeaseWorker lease) => WorkerRequestOf(lease.Holder, lease.NowMillis);

    public static V1.WorkerRequest Of(KvReleaseWorker release) => WorkerRequestOf(release.Holder, release.LastMillis);

    [MapProperty("Key", "Key", Use = nameof(RepeatedKey))]
    public static partial V1.GetResponse Of(KvGetResponse response);

    [MapProperty("Key", "Key", Use = nameof(RepeatedKey))]
    public static partial V1.WriteResponse Of(KvWriteResponse response);

    public static partial V1.IdsResponse Of(KvIdsResponse response);

    public static V1.ExecuteResponse Of(KvExecuteResponse response) => new()
    {
        Error = response.Error is { } error ? Of(error) : null,
        Key = RepeatedKey(response.Key),
        Succeeded = response.Result is { Succeeded: true },
        Steps = { (response.Result?.Steps ?? []).Select(Of) },
    };

    public static V1.ListResponse Of(KvKeysResponse response) =>
        response.Page is { } page ? Of(page) : new V1.ListResponse { Error = Of(response.Error!) };

    public static V1.PollResponse Of(KvEventsResponse response) =>
        response.Page is { } page ? Of(page) : new V1.PollResponse { Error = Of(response.Error!) };

    public static partial V1.Unsubscribed Of(KvUnsubscribed ended);

    [MapProperty("IsIndeterminate", "Indeterminate")]
    [MapPropertyFromSource("WithValues", Use = nameof(HasValues))]
    public static partial V1.KeyEvent Of(KeyEvent change);

    [MapNestedProperties(nameof(KvDecodeResponse.Parts))]
    [MapProperty("Parts.Time", "TimeMillis")]
    public static partial V1.DecodeResponse Of(KvDecodeResponse response);

    public static partial V1.WorkerResponse Of(KvWorkerResponse response);

    public static partial V1.ConfigurationResponse Of(KvConfigurationResponse response);

    [MapNestedProperties(nameof(KvMemberResponse.Member))]
    public static partial V1.MemberResponse Of(KvMemberResponse response);

    public static partial V1.Failure Of(KvFailure failure);

    public static partial V1.LinkResponse Of(KvLinkResponse response);

    public static partial V1.Frame Of(KvFrame frame);

    [UserMapping(Default = true)]
    private static partial V1.Key Of(EntryKey key);

    // A key far above all limits is left out, so that its refusal still fits into a message.
    [UserMapping(Default = false)]
    private static V1.Key? RepeatedKey(EntryKey? key) =>
        key is null || key.Bucket.Length + key.Name.Length > RepeatedKeyBytesMax ? null : Of(key);

    [UserMapping(Default = true)]
    public static V1.Options? UnlessDefault(RequestOptions options) => options == RequestOptions.Default ? null : Of(options);

    [MapProperty("Mode", "Strict")]
    [MapPropertyFromSource("Committed", Use = nameof(IsCommitted))]
    [MapProperty("Timeout", "TimeoutMillis")]
    private static partial V1.Options Of(RequestOptions options);

    [MapProperty("WrittenAt", "WrittenAtMillis")]
    [MapProperty("ExpiresAt", "ExpiresAtMillis")]
    private static partial V1.Sibling Of(Sibling sibling);

    [MapProperty("ExpiresAt", "ExpiresAtMillis")]
    [MapProperty("Lease", "LeaseMillis")]
    [MapProperty("WaitTime", "WaitMillis")]
    [MapPropertyFromSource("Kind", Use = nameof(KindOf))]
    private static partial V1.Step Of(StrongStep step);

    [UserMapping(Default = false)]
    private static int KindOf(StrongStep step) => (int)step.Kind | (step.Bucket is null ? 0 : KindWithBucket);

    [MapProperty("WrittenAt", "WrittenAtMillis")]
    [MapProperty("ExpiresAt", "ExpiresAtMillis")]
    private static partial V1.StepResult Of(StepResult step);

    [MapperIgnoreTarget("Error")]
    private static partial V1.ListResponse Of(KeyList page);

    [MapNestedProperties(nameof(KvListKeys.Query))]
    [MapperIgnoreTarget(nameof(V1.ListRequest.DescendingLimit))]
    private static partial V1.ListRequest AscendingOf(KvListKeys list);

    [MapperIgnoreTarget("Error")]
    private static partial V1.PollResponse Of(KeyEventPage page);

    [MapNestedProperties(nameof(ClientLease.Layout))]
    private static partial V1.WorkerLease Of(ClientLease lease);

    [MapProperty("Slug", "Code")]
    [MapPropertyFromSource("Cause", Use = nameof(CauseOf))]
    [MapProperty("Outcome", "Indeterminate")]
    [MapPropertyFromSource("ListsTags", Use = nameof(ListsTags))]
    public static partial V1.Error Of(KvError error);

    private static bool HasValues(KeyEvent change) => change.Siblings is not null;

    private static string CauseOf(KvError error) => error.CauseName ?? "";

    private static bool ListsTags(KvError error) => error.Tags is not null;

    private static bool IsIndeterminate(KvOutcome outcome) => outcome == KvOutcome.Indeterminate;

    private static bool IsStrict(QuorumMode mode) => mode != QuorumMode.Sloppy;

    private static bool IsCommitted(RequestOptions options) => options.Mode == QuorumMode.Committed;

    private static V1.WorkerRequest WorkerRequestOf(Guid holder, long millis) =>
        new() { Holder = Opaque(holder.ToByteArray(bigEndian: true)), Millis = millis };

    // Without a copy: messages are immutable, and they are written before the call returns.
    private static ByteString Opaque(ReadOnlyMemory<byte> bytes) => UnsafeByteOperations.UnsafeWrap(bytes);

    private static ByteString Of(CausalContext context) => Opaque(context.Token);

    private static ByteString Of(PartQuery part) => Opaque(PartCodec.Encode(part));

    private static ByteString Of(ValuePart part) => Opaque(PartCodec.Encode(part));

    private static long MillisOf(DateTimeOffset time) => time.ToUnixTimeMilliseconds();

    // Rounded up: a timeout of less than a millisecond stays a timeout.
    private static long MillisOf(TimeSpan span) => (long)Math.Ceiling(span.Ticks / (double)TimeSpan.TicksPerMillisecond);
}
