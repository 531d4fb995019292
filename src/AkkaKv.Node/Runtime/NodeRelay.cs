using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Runtime;

/// <inheritdoc/>
internal sealed class NodeRelay(NodeRuntime runtime, NodeId self, GatewayOptions options) : INodeRelay
{
    private readonly Address _actor = new(self, ActorRole.Relay, 0);
    private volatile ReachabilitySnapshot? _reachability;

    public string Self => self.Name;

    public IReadOnlyList<string> ReachablePeers =>
        [.. _reachability?.Reachable.Where(node => node != self).Select(static node => node.Name) ?? []];

    public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

    public KvResult<IReadOnlyList<string>> ReachableOwnersOf(EntryKey key)
    {
        if (!RequestChecks.TryKey(key, options.Limits, out StoreKey? stored, out KvError? invalid))
            return invalid!;
        if (runtime.Ring is not { } ring)
            return NodeErrors.NoRing();
        var owners = new List<string>();
        foreach (NodeId owner in ring.OwnersOf(ring.PartitionOf(stored!)))
        {
            if (Reaches(owner))
                owners.Add(owner.Name);
        }

        return owners;
    }

    public async Task<KvResult<byte[]>> CallAsync(string node, ReadOnlyMemory<byte> request, TimeSpan timeout)
    {
        var call = new RelayCallRequest(new NodeId(node), request, timeout, ReplyTo: default);
        if (!runtime.TryAsk(_actor, call, static (call, replyTo) => call with { ReplyTo = replyTo }, default, out ValueTask<Message> reply))
            return NodeErrors.Busy(Self);
        try
        {
            return await reply is RelayResponse response
                ? response.Payload.ToArray()
                : NodeErrors.NoResponse($"The command was sent to {node}, which did not respond.", isRead: false);
        }
        catch (NodeStoppedException)
        {
            return NodeErrors.Stopped(Self, KvOutcome.Indeterminate);
        }
    }

    public bool Reaches(NodeId node) => _reachability?.IsReachable(node) is true;

    public void Adopt(ReachabilitySnapshot snapshot) => _reachability = snapshot;

    /// <summary>Serves the call of another node. With a full inbox the response is lost, as any message may be.</summary>
    public async Task ServeAsync(RelayRequest request)
    {
        try
        {
            ReadOnlyMemory<byte> response = Handler is { } serve ? await serve(request.Payload) : default;
            runtime.TryPost(_actor, new RelayServed(request.ReplyTo, request.Ticket, response));
        }
        catch (Exception cause)
        {
            runtime.Fail(cause);
        }
    }
}
