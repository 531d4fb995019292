using System.Net;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Node;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Services;
using AkkaKv.Serving;

namespace AkkaKv.Node.PeerCalls;

/// <summary>The calls between this node's facades and those of other nodes.</summary>
/// <param name="newestRing">Null before the first.</param>
/// <param name="fail">Stops the node because of a bug.</param>
internal sealed class NodePeers(
    INodeRuntime runtime, NodeOptions options, GatewayCalls gateways, Func<RingSnapshot?> newestRing, Action<Exception> fail)
    : IFacadeHost
{
    private readonly Address _actor = new(options.Self, ActorRole.PeerCalls, 0);
    private volatile ReachabilitySnapshot? _reachability;

    // Written only on the first loop.
    private volatile NodeId[] _avoided = [];

    public string Self => options.Self.Name;

    public IReadOnlyList<string> ReachablePeers =>
        [.. _reachability?.Reachable.Where(node => node != options.Self && IsAvailable(node)).Select(static node => node.Name) ?? []];

    public bool IsFounded => newestRing() is { IsFounded: true };

    public IFacadeHandler? Facade { get; set; }

    /// <summary>Serves the requests of other nodes' dashboards. Set before the node starts.</summary>
    public Func<ReadOnlyMemory<byte>, Task<ReadOnlyMemory<byte>>> ServeOverview { get; set; } = null!;

    public required ICommandStore Commands { get; init; }

    public void WantExpiries() => PostToPartitions(ActorRole.Expiry, new ExpiriesWanted());

    public void WantUnwatchedChanges() => PostToPartitions(ActorRole.Replica, new UnwatchedChangesWanted());

    private void PostToPartitions(ActorRole role, Message message)
    {
        for (int partition = 0; partition < options.Topology.Partitions; partition++)
            runtime.TryPost(new Address(options.Self, role, (ulong)partition), message);
    }

    public IEnumerable<string> ReachableMembersAt(ulong token)
    {
        if (newestRing() is not { } ring)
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

    public IEnumerable<string> PreferredPrimariesAmong(IReadOnlyCollection<string> nodes) => newestRing() is not { } ring
        ? []
        : Enumerable.Range(0, ring.Partitions).SelectMany(partition =>
            LeaderOrder.Of(ring, partition).Select(static owner => owner.Name).Where(nodes.Contains).Take(1));

    public SplitSide SideOf(IReadOnlyCollection<string> nodes)
    {
        if (newestRing() is not { } ring)
            return SplitSide.CutOff;
        HashSet<NodeId> members = [.. nodes.Select(static name => new NodeId(name)).Where(ring.IsMember)];
        if (members.Count == ring.MembersInOrder.Count)
            return SplitSide.Majority;
        int served = Enumerable.Range(0, ring.Partitions)
            .Count(partition => 2 * ring.OwnersOf(partition).Count(members.Contains) > ring.OwnersPerPartition);
        if (2 * served >= ring.Partitions)
            return SplitSide.Majority;

        (GatewayOptions settings, string bucket) = (options.Gateway.With(ring.Buckets), RedisDatabases.Buckets[0]);
        if (OrderPolicy.Of(settings, ring, bucket, RequestOptions.Default).Writes != OrderNeed.UnlessMerging
            || members.Count < settings.QuorumOf(bucket, RequestOptions.Default, ring.ReplicaCount).W)
            return SplitSide.CutOff;
        return 2 * members.Count >= ring.MembersInOrder.Count ? SplitSide.Majority : SplitSide.Minority;
    }

    public async Task<bool> DeclineForwardsAsync(CancellationToken cancellationToken)
    {
        Address[] actors = [.. Enumerable.Range(0, options.Gateway.Gateways).Select(loop => gateways.Of(loop))];
        if (options.Votes)
        {
            IEnumerable<Address> origins = actors.Select(static gateway => gateway with { Role = ActorRole.Origin });
            actors = [.. actors, .. origins, new(options.Self, ActorRole.Groups, 0)];
        }

        GatewayDrainResponse?[] answers = await Task.WhenAll(actors.Select(actor =>
            gateways.AskAsync<GatewayDrainResponse>(actor, static to => new GatewayDrainRequest(to), cancellationToken).AsTask()));
        return Array.TrueForAll(answers, static done => done is { UnderWay: 0 });
    }

    public async Task<long> PublishAsync(string node, byte[] channel, byte[] message) =>
        await CallAsync(node, ticket => new PeerPublishRequest(channel, message, ticket, _actor)) is PeerPublishResponse done
            ? done.Receivers
            : 0;

    public async Task<DnsEndPoint?> EndpointOfAsync(string node) =>
        await CallAsync(node, ticket => new PeerEndpointRequest(ticket, _actor)) is PeerEndpointResponse { Host.Length: > 0 } done
            ? new DnsEndPoint(done.Host, done.Port)
            : null;

    public async Task<ReadOnlyMemory<byte>> AskAsync(string node, ReadOnlyMemory<byte> call) =>
        await CallAsync(node, ticket => new PeerCommandRequest(call, ticket, _actor)) is PeerCommandResponse done ? done.Reply : default;

    public async Task AnnounceStopAsync(string node) => await CallAsync(node, ticket => new PeerAvoidRequest(ticket, _actor));

    /// <returns>Null without a response; empty when the request was declined.</returns>
    public async Task<ReadOnlyMemory<byte>?> OverviewOfAsync(string node, byte[] json, TimeSpan timeout) =>
        (await CallAsync(node, ticket => new PeerOverviewRequest(json, ticket, _actor), timeout) as PeerOverviewResponse)?.Json;

    public bool Reaches(NodeId node) => _reachability?.IsReachable(node) is true;

    public void Adopt(ReachabilitySnapshot snapshot)
    {
        _reachability = snapshot;
        _avoided = [.. _avoided.Where(Reaches)];
    }

    /// <summary>Serves the call of another node. With a full inbox the response is lost, as any message may be.</summary>
    public async Task ServeAsync(IPeerRequest request)
    {
        try
        {
            runtime.TryPost(_actor, new PeerCallServed(request.ReplyTo, await ResponseToAsync(request)));
        }
        catch (Exception cause)
        {
            fail(cause);
        }
    }

    private async ValueTask<Message> ResponseToAsync(IPeerRequest request)
    {
        IFacadeHandler? facade = Facade;
        switch (request)
        {
            case PeerPublishRequest call:
                return new PeerPublishResponse(call.Ticket, facade is null ? 0 : await facade.DeliverAsync(call.Channel, call.Body));
            case PeerCommandRequest call:
                return new PeerCommandResponse(call.Ticket, facade is null ? default : await facade.AnswerAsync(call.Command));
            case PeerEndpointRequest:
                return new PeerEndpointResponse(request.Ticket, facade?.Endpoint?.Host ?? "", facade?.Endpoint?.Port ?? 0);
            case PeerAvoidRequest:
                Avoid(request.ReplyTo.Node.Name);
                return new PeerAvoidResponse(request.Ticket);
            case PeerOverviewRequest call:
                return new PeerOverviewResponse(call.Ticket, await ServeOverview(call.Json));
            default:
                throw new InvariantException($"a node does not serve {request.GetType().Name}");
        }
    }

    // The number of a caller is not used again, not even by the next process.
    private ValueTask<Message?> CallAsync(string node, Func<ulong, Message> requestOf, TimeSpan? timeout = null) =>
        gateways.AskAsync<Message>(
            _actor,
            caller => new PeerCall(new NodeId(node), requestOf(caller.Number), timeout ?? options.Gateway.Limits.RequestTimeout, caller),
            CancellationToken.None);

    private void Avoid(string node) => _avoided = [.. _avoided.Union([new NodeId(node)]).Where(Reaches)];

    private bool IsAvailable(NodeId node) => Reaches(node) && !_avoided.Contains(node);
}
