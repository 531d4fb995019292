using System.Diagnostics;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Replication;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>A request of a sampled trace. Only the host sees it: an actor gets the request itself. See ADR 71.</summary>
/// <param name="Parent">The span that has caused the request.</param>
public sealed record TracedRequest(Message Request, ActivityContext Parent) : Message
{
    private const int TraceIdBytes = 16;
    private const int ParentBytes = TraceIdBytes + 8;

    /// <summary>For a batch, in place of its one parent: that of each item, or the default if it is not sampled.</summary>
    /// <remarks>For the messages of logs: those of the sampled requests in their entries.</remarks>
    public ActivityContext[]? ItemParents { get; init; }

    internal static Message Unwrap(Message message) => message is TracedRequest traced ? traced.Request : message;

    /// <summary>A malformed parent loses the trace, but not the request.</summary>
    internal static Message Read(Message request, ReadOnlySpan<byte> parents)
    {
        if ((request is RaftEnvelopes ? parents.Length / ParentBytes : (request as LeaderRequests)?.Requests.Length) is not { } count)
            return parents.Length == ParentBytes ? new TracedRequest(request, ReadParent(parents)) : request;
        if (parents.Length != count * ParentBytes)
            return request;
        var items = new ActivityContext[count];
        for (int at = 0; at < items.Length; at++)
        {
            ReadOnlySpan<byte> one = parents.Slice(at * ParentBytes, ParentBytes);
            items[at] = one.ContainsAnyExcept((byte)0) ? ReadParent(one) : default;
        }

        return new TracedRequest(request, Parent: default) { ItemParents = items };
    }

    internal ByteString EncodeParent()
    {
        ReadOnlySpan<ActivityContext> parents = ItemParents ?? [Parent];
        byte[] bytes = new byte[parents.Length * ParentBytes];
        for (int at = 0; at < parents.Length; at++)
        {
            Span<byte> one = bytes.AsSpan(at * ParentBytes, ParentBytes);
            parents[at].TraceId.CopyTo(one[..TraceIdBytes]);
            parents[at].SpanId.CopyTo(one[TraceIdBytes..]);
        }

        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    private static ActivityContext ReadParent(ReadOnlySpan<byte> parent) => new(
        ActivityTraceId.CreateFromBytes(parent[..TraceIdBytes]),
        ActivitySpanId.CreateFromBytes(parent[TraceIdBytes..]),
        ActivityTraceFlags.Recorded,
        isRemote: true);
}
