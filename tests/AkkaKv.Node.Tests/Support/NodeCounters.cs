using AkkaKv.Node.Runtime;

namespace AkkaKv.Node.Tests.Support;

/// <summary>Reads the counters of a node's host, which other threads write.</summary>
internal sealed class NodeCounters(NodeRuntime runtime)
{
    public long DroppedUnknownAddress => runtime.Loops.Sum(loop => Volatile.Read(ref loop.Counters.DroppedUnknownAddress))
        + Interlocked.Read(ref runtime.Inbound.DroppedUnknownAddress);

    public long InboundMessages => Interlocked.Read(ref runtime.Inbound.Messages);

    public long InboundUnknownKinds => Interlocked.Read(ref runtime.Inbound.UnknownKinds);

    public long InboundUnfit => Interlocked.Read(ref runtime.Inbound.Unfit);

    public long InboundBroken => Interlocked.Read(ref runtime.Inbound.Broken);

    public long InboundRefused => Interlocked.Read(ref runtime.Inbound.RefusedConnections);

    public long InboundAcceptsFailed => Interlocked.Read(ref runtime.Inbound.AcceptsFailed);
}

internal static class NodeCounting
{
    public static NodeCounters Counters(this NodeRuntime runtime) => new(runtime);
}
