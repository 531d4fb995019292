using System.Diagnostics;
using AkkaKv.Core.Kernel;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>A request of a sampled trace. Only the host sees it: an actor gets the request itself. See ADR 71.</summary>
/// <param name="Parent">The span that has caused the request.</param>
public sealed record TracedRequest(Message Request, ActivityContext Parent) : Message
{
    private const int TraceIdBytes = 16;
    private const int ParentBytes = TraceIdBytes + 8;

    internal static Message Unwrap(Message message) => message is TracedRequest traced ? traced.Request : message;

    /// <summary>A malformed parent loses the trace, but not the request.</summary>
    internal static Message Read(Message request, ReadOnlySpan<byte> parent) => parent.Length != ParentBytes
        ? request
        : new TracedRequest(request, new ActivityContext(
            ActivityTraceId.CreateFromBytes(parent[..TraceIdBytes]),
            ActivitySpanId.CreateFromBytes(parent[TraceIdBytes..]),
            ActivityTraceFlags.Recorded,
            isRemote: true));

    internal ByteString EncodeParent()
    {
        Span<byte> bytes = stackalloc byte[ParentBytes];
        Parent.TraceId.CopyTo(bytes[..TraceIdBytes]);
        Parent.SpanId.CopyTo(bytes[TraceIdBytes..]);
        return ByteString.CopyFrom(bytes);
    }
}
