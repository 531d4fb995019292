using System.Runtime.Serialization;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using static AkkaKv.ClusterClient.Serialization.Parts;

namespace AkkaKv.ClusterClient.Serialization;

/// <summary>Reads the requests from their protobuf bodies.</summary>
internal static class Requests
{
    private const int HolderBytes = 16;

    public static KvGet Read(V1.GetRequest get) => new(FromProto(get.Key))
    {
        Options = FromProto(get.Options),
        ValueBytesMax = get.HasValueBytesMax ? get.ValueBytesMax : null,
    };

    public static KvPut Read(V1.PutRequest put)
    {
        var request = new PutRequest(
            put.Value.Memory,
            put.HasContentType ? put.ContentType : null,
            ContextOf(put.HasContext, put.Context),
            put.HasExpiresAtMillis ? TimeOf(put.ExpiresAtMillis) : null,
            put.HasLastWriteWins ? put.LastWriteWins : null);
        return new KvPut(FromProto(put.Key), request)
        {
            Options = FromProto(put.Options),
            TimeToLive = put.HasTimeToLiveMillis ? SpanOf(put.TimeToLiveMillis) : null,
        };
    }

    public static KvDelete Read(V1.DeleteRequest delete) =>
        new(FromProto(delete.Key), ContextOf(delete.HasContext, delete.Context)) { Options = FromProto(delete.Options) };

    // Null for a scheme of a newer release.
    public static KvNextIds? Read(V1.IdsRequest ids) => Enum.IsDefined((IdScheme)ids.Scheme) ? new((IdScheme)ids.Scheme, ids.Count) : null;

    // Null for a step of a newer release.
    public static KvExecute? Read(V1.ExecuteRequest execute)
    {
        var request = new StrongRequest(execute.Bucket, [.. execute.Steps.Select(StepOf)])
        {
            Id = execute.HasId ? execute.Id : null,
            Timeout = execute.HasTimeoutMillis ? SpanOf(execute.TimeoutMillis) : null,
        };
        return request.Steps.All(static step => Enum.IsDefined(step.Kind))
            ? new KvExecute(request) { ResultBytesMax = execute.HasResultBytesMax ? execute.ResultBytesMax : null }
            : null;
    }

    public static KvListKeys Read(V1.ListRequest list)
    {
        var query = new KeyQuery(list.Bucket) { Prefix = list.Prefix.Memory, Limit = list.Limit, Cursor = list.Cursor };
        query = query with { From = list.From.Memory, Before = list.Before.Memory, Sorted = list.Sorted };
        query = list.HasDescendingLimit ? query with { Descending = true, Limit = list.DescendingLimit } : query;
        return new(query) { ResultBytesMax = list.HasResultBytesMax ? list.ResultBytesMax : null };
    }

    public static KvPollEvents Read(V1.Watch poll) =>
        new(QueryOf(poll)) { ResultBytesMax = poll.HasResultBytesMax ? poll.ResultBytesMax : null };

    public static KvDecodeId Read(V1.DecodeRequest decode) => new(decode.Id);

    public static KvLeaseWorker ReadLease(V1.WorkerRequest lease) => new(HolderOf(lease), lease.Millis);

    public static KvReleaseWorker ReadRelease(V1.WorkerRequest release) => new(HolderOf(release), release.Millis);

    public static WatchQuery QueryOf(V1.Watch watch) => new(watch.HasBucket ? watch.Bucket : null)
    {
        Prefix = watch.Prefix.Memory,
        IsExact = watch.IsExact,
        Cursor = watch.HasCursor ? watch.Cursor : null,
        Wait = SpanOf(watch.WaitMillis),
        WithValues = watch.WithValues,
        FromStart = watch.FromStart,
    };

    private static StrongStep StepOf(V1.Step step) => new((StepKind)(step.Kind & ~Protos.KindWithBucket), step.Key.Memory)
    {
        Bucket = step.HasBucket ? step.Bucket : null,
        Amount = step.Amount,
        IfVersion = step.HasIfVersion ? step.IfVersion : null,
        FencingToken = step.HasFencingToken ? step.FencingToken : null,
        Value = step.Value.Memory,
        ContentType = step.HasContentType ? step.ContentType : null,
        ExpiresAt = step.HasExpiresAtMillis ? TimeOf(step.ExpiresAtMillis) : null,
        Owner = step.HasOwner ? step.Owner : null,
        Lease = SpanOf(step.LeaseMillis),
        Waits = step.Waits,
        WaitTime = SpanOf(step.WaitMillis),
    };

    private static Guid HolderOf(V1.WorkerRequest request) => request.Holder.Length == HolderBytes
        ? new Guid(request.Holder.Span, bigEndian: true)
        : throw new SerializationException($"A holder must have {HolderBytes} bytes; found {request.Holder.Length}.");
}
