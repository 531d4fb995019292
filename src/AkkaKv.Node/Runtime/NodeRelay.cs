using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Events;
using AkkaKv.Node.Overview;
using AkkaKv.Node.Services;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;

namespace AkkaKv.Node.Runtime;

/// <inheritdoc cref="INodeRelay"/>
internal sealed class NodeRelay(NodeRuntime runtime, NodeId self, GatewayCalls gateways, EventLog events) : INodeRelay, ICommandHost
{
    private readonly Address _actor = new(self, ActorRole.Relay, 0);
    private volatile ReachabilitySnapshot? _reachability;

    // Written only on the loop of the relay's actor.
    private volatile NodeId[] _avoided = [];

    public string Self => self.Name;

    public IReadOnlyList<string> ReachablePeers =>
        [.. _reachability?.Reachable.Where(node => node != self && IsAvailable(node)).Select(static node => node.Name) ?? []];

    public bool HasPeerWithoutStructures => runtime.PeerWithoutStructures is not null;

    public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>>? Handler { get; set; }

    /// <summary>Serves the calls of other nodes' dashboards.</summary>
    public MemberCalls? Members { get; set; }

    public required ICommandStore Commands { get; init; }

    /// <summary>The number of partitions that this node may be the primary of.</summary>
    public int OrderActors { get; init; }

    public IEnumerable<string> ReachableMembersAt(ulong token)
    {
        if (runtime.Ring is not { } ring)
            yield break;
        int partition = new Token(token).PartitionIn(ring.Partitions);
        PreferenceList owners = ring.OwnersOf(partition);
        for (int at = 0; at < ring.MembersInOrder.Count; at++)
        {
            NodeId member = at < owners.Count ? owners[at] : ring.FallbacksOf(partition, owners.Count)[at - owners.Count];
            if (IsAvailable(member))
                yield return member.Name;
        }
    }

    public void Avoid(string node) => _avoided = [.. _avoided.Union([new NodeId(node)]).Where(Reaches)];

    public async Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken)
    {
        IEnumerable<Address> actors = Enumerable.Range(0, runtime.Loops.Count).Select(loop => gateways.Of(loop))
            .Concat(Enumerable.Range(0, OrderActors).Select(partition => new Address(self, ActorRole.Order, (ulong)partition)));
        GatewayDrainResponse?[] answers = await Task.WhenAll(actors.Select(actor =>
            gateways.AskAsync<GatewayDrainResponse>(actor, static to => new GatewayDrainRequest(to), cancellationToken).AsTask()));
        return Array.TrueForAll(answers, static done => done is { UnderWay: 0 });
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

    public void Adopt(ReachabilitySnapshot snapshot)
    {
        _reachability = snapshot;
        _avoided = [.. _avoided.Where(Reaches)];
    }

    /// <summary>Serves the call of another node. With a full inbox the response is lost, as any message may be.</summary>
    public async Task ServeAsync(RelayRequest request)
    {
        try
        {
            ReadOnlyMemory<byte> response = EventCodec.DecodePull(request.Payload) is { } position
                ? EventCodec.Encode(await events.PullAsync(position))
                : MemberCalls.IsCall(request.Payload) && Members is { } members ? await members.ServeAsync(request.Payload)
                : Handler is { } serve ? await serve(request.Payload) : default;
            runtime.TryPost(_actor, new RelayServed(request.ReplyTo, request.Ticket, response));
        }
        catch (Exception cause)
        {
            runtime.Fail(cause);
        }
    }

    private bool IsAvailable(NodeId node) => Reaches(node) && !_avoided.Contains(node);
}
