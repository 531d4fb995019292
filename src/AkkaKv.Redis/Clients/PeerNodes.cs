using System.Collections.Concurrent;
using System.Net;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Legacy;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Clients;

/// <summary>Calls to all other nodes, and what the nodes tell each other about themselves.</summary>
internal sealed class PeerNodes(INodePeers peers, Subscriptions subscriptions, RequestGate gate, DnsEndPoint? ownEndpoint) : IFacadeHandler
{
    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, DnsEndPoint> _endpoints = new(StringComparer.Ordinal);
    private Task _refresh = Task.CompletedTask;
    private volatile bool _isStopping;

    public DnsEndPoint? Endpoint => ownEndpoint;

    private IFacadeCalls Calls =>
        peers is IFacadeHost { IsUpgraded: true } host ? host : new RelayedFacadeCalls(peers.Relay, gate.Limits.RequestTimeout);

    /// <returns>The number of receivers on each reachable node.</returns>
    public Task<long[]> PublishAsync(byte[] channel, byte[] message) =>
        Task.WhenAll(peers.ReachablePeers.Select(peer => Calls.PublishAsync(peer, channel, message)));

    /// <summary>Tells the others to send nothing more to this node.</summary>
    public Task AnnounceStopAsync()
    {
        _isStopping = true;
        return Task.WhenAll(peers.ReachablePeers.Select(Calls.AnnounceStopAsync));
    }

    /// <summary>The addresses for clients of Redis Cluster of all reachable nodes that are not about to stop, by name.</summary>
    /// <remarks>It waits only for unknown addresses: clients ask just when a node hangs.</remarks>
    public async Task<Dictionary<string, DnsEndPoint>> EndpointsAsync()
    {
        Task refresh;
        lock (_lock)
            refresh = _refresh = _refresh.IsCompleted ? RefreshAsync() : _refresh;
        string[] names = _isStopping ? [.. peers.ReachablePeers] : [.. peers.ReachablePeers, peers.Self];
        // The replies arrive on an event loop.
        if (!names.All(_endpoints.ContainsKey))
            await refresh.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return names.Where(_endpoints.ContainsKey).ToDictionary(static name => name, name => _endpoints[name], StringComparer.Ordinal);
    }

    public async Task<int> DeliverAsync(ReadOnlyMemory<byte> channel, ReadOnlyMemory<byte> message)
    {
        if (!gate.TryEnter())
            return 0;
        try
        {
            using var memory = new RequestMemory(gate);
            memory.Resize(channel.Length + message.Length);
            return await Task.Run(() => subscriptions.Deliver(channel.ToArray(), message.ToArray()));
        }
        catch (RedisException)
        {
            // The node has no memory for the message. The publisher's count shows that.
            return 0;
        }
        finally
        {
            gate.Leave();
        }
    }

    private Task RefreshAsync() => Task.WhenAll(peers.ReachablePeers.Append(peers.Self).Select(async node =>
    {
        if ((node == peers.Self ? ownEndpoint : await Calls.EndpointOfAsync(node)) is { } endpoint)
            _endpoints[node] = endpoint;
    }));
}
