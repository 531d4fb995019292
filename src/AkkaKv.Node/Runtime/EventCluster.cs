using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Watching;

namespace AkkaKv.Node.Runtime;

/// <summary>Pulls the event logs of other nodes through the relay.</summary>
internal sealed class EventCluster(NodeRuntime runtime, NodeRelay relay, EventLog own, KvLimits limits) : IEventCluster
{
    // The peers include nodes that are about to join or have just left, which may take writes by another ring than this node's.
    public (ulong Epoch, IReadOnlyList<string> Names) Members =>
        !runtime.Stopped.IsCompleted && runtime.Ring is { } ring && ring.HasInEitherHalf(new NodeId(relay.Self))
            ? ((ulong)ring.OwnersEpoch, [relay.Self, .. runtime.PeerNames])
            : (0, []);

    public long BufferBytesMax => own.BytesMax;

    public async Task<EventBatch?> PullAsync(string node, LogPosition position)
    {
        if (node == relay.Self)
            return await own.PullAsync(position);
        Task<KvResult<byte[]>> call = relay.CallAsync(node, EventCodec.EncodePull(position), EventLog.PullWait + limits.RequestTimeout);
        return EventCodec.DecodeBatch((await call.ConfigureAwait(ConfigureAwaitOptions.ForceYielding)).ValueOrDefault);
    }

    public void Fail(Exception cause) => runtime.Fail(cause);
}
