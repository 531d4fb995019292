using System.Collections.Concurrent;
using System.Net;
using AkkaKv.Api;
using AkkaKv.Api.Spelling;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>Calls to all other nodes, and what the nodes tell each other about themselves.</summary>
internal sealed class PeerNodes(INodeRelay relay, IKeyValueStore store, DnsEndPoint? ownEndpoint)
{
    private static readonly Reply EndpointCall = Reply.Array("endpoint.v1");

    // The name of the node follows.
    private static readonly Reply StoppingCall = Reply.Join([Reply.Header('*', 2), "stopping.v1"]);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<string, DnsEndPoint> _endpoints = new(StringComparer.Ordinal);
    private Task _refresh = Task.CompletedTask;
    private volatile bool _isStopping;

    /// <summary>Calls all reachable nodes. The reply of one that does not respond is empty.</summary>
    public Task<Reply[]> CallAllAsync(Reply call) => Task.WhenAll(relay.ReachablePeers.Select(
        async peer => new Reply((await relay.CallAsync(peer, call.Bytes, store.Limits.RequestTimeout)).ValueOrDefault)));

    /// <summary>Tells the others to relay nothing more to this node.</summary>
    public Task AnnounceStopAsync()
    {
        _isStopping = true;
        return CallAllAsync(Reply.Join([StoppingCall, relay.Self]));
    }

    /// <summary>The addresses for clients of Redis Cluster of all reachable nodes that are not about to stop, by name.</summary>
    /// <remarks>It waits only for unknown addresses: clients ask just when a node hangs.</remarks>
    public async Task<Dictionary<string, DnsEndPoint>> EndpointsAsync()
    {
        Task refresh;
        lock (_lock)
            refresh = _refresh = _refresh.IsCompleted ? RefreshAsync() : _refresh;
        string[] names = _isStopping ? [.. relay.ReachablePeers] : [.. relay.ReachablePeers, relay.Self];
        // The replies arrive on an event loop.
        if (!names.All(_endpoints.ContainsKey))
            await refresh.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return names.Where(_endpoints.ContainsKey).ToDictionary(static name => name, name => _endpoints[name], StringComparer.Ordinal);
    }

    /// <returns>False for the calls of other classes.</returns>
    /// <exception cref="RedisException">The call is malformed.</exception>
    public bool TryServe(ReadOnlyMemory<byte> call, out Reply reply)
    {
        bool isStopping = call.Span.StartsWith(StoppingCall.Bytes.Span), wantsEndpoint = call.Span.SequenceEqual(EndpointCall.Bytes.Span);
        if (isStopping)
            relay.Avoid(StrictText.TryDecode(RequestParser.ReadAll(call)[0][1], out string? name) ? name : throw RedisException.Syntax);
        reply = wantsEndpoint ? OwnEndpoint() : Reply.Ok;
        return isStopping || wantsEndpoint;
    }

    private Reply OwnEndpoint() => ownEndpoint is null ? Reply.None : Reply.Array(relay.Self, ownEndpoint.Host, $"{ownEndpoint.Port}");

    private async Task RefreshAsync()
    {
        foreach (Reply reply in (await CallAllAsync(EndpointCall)).Append(OwnEndpoint()))
        {
            if (reply.IsError || RequestParser.ReadAll(reply.Bytes) is not [{ Count: 3 } one])
                continue;
            if (StrictText.TryDecode(one[0], out string? name) && StrictText.TryDecode(one[1], out string? host))
                _endpoints[name] = new DnsEndPoint(host, (ushort)one.Integer(2));
        }
    }
}
