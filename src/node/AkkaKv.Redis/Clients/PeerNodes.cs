using System.Collections.Concurrent;
using System.Net;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;
using AkkaKv.Serving;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Clients;

/// <summary>Calls to all other nodes, and what the nodes tell each other about themselves.</summary>
internal sealed class PeerNodes(
    IFacadeHost peers, Subscriptions subscriptions, RequestGate gate, DnsEndPoint? ownEndpoint, TimeProvider clock) : IFacadeHandler
{
    private const int ReplyBytesMax = 2 << 20;

    private readonly Lock _lock = new();
    private readonly Dictionary<string, (int PartsMin, Func<Request, IEnumerable<byte[]>> Run)> _handlers = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, DnsEndPoint> _endpoints = new(StringComparer.Ordinal);
    private Task _refresh = Task.CompletedTask;
    private volatile bool _isStopping;

    public DnsEndPoint? Endpoint => ownEndpoint;

    public bool IsStopping => _isStopping;

    public ReportedKeys Expired { get; } = new(peers.WantExpiries, clock);

    public ReportedKeys Unwatched { get; } = new(peers.WantUnwatchedChanges, clock) { BeginsWithGap = true };

    /// <returns>The number of receivers on each reachable node.</returns>
    public Task<long[]> PublishAsync(byte[] channel, byte[] message) =>
        Task.WhenAll(peers.ReachablePeers.Select(peer => peers.PublishAsync(peer, channel, message)));

    /// <summary>Registers a call of <see cref="AskAllAsync"/>, before the node serves. It runs on the thread pool.</summary>
    public void Serve(string name, int partsMin, Func<Request, IEnumerable<byte[]>> run) => _handlers.Add(name, (partsMin, run));

    /// <summary>Registers a call without a result.</summary>
    public void Serve(string name, int partsMin, Action<Request> run) => Serve(name, partsMin, call =>
    {
        run(call);
        return [];
    });

    /// <summary>Runs a call on this node and on all reachable ones.</summary>
    /// <param name="patience">Ends the wait for other nodes before the timeout of a request.</param>
    /// <returns>The strings of each. A node that is silent or busy, or does not know the call, has none.</returns>
    /// <exception cref="RedisException">A node has refused the call.</exception>
    public async Task<byte[][][]> AskAllAsync(Request call, bool onlySelf = false, Task? patience = null)
    {
        ReadOnlyMemory<byte> bytes = Reply.Bulks(call.Parts).Bytes;
        IEnumerable<Task<ReadOnlyMemory<byte>>> others = onlySelf ? [] : peers.ReachablePeers.Select(AskAsync);
        ReadOnlyMemory<byte>[] replies =
            await Task.WhenAll(others.Append(Task.Run(() => Answer(call).Bytes))).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        return [.. replies.Select(static one => new Reply(one)).Where(static one => !one.IsBusy)
            .SelectMany(static one => RequestParser.ReadAll(one.UnlessError().Bytes)).Select(static one => one.Parts)];

        async Task<ReadOnlyMemory<byte>> AskAsync(string peer)
        {
            Task<ReadOnlyMemory<byte>> asking = peers.AskAsync(peer, bytes);
            return patience is null || await Task.WhenAny(asking, patience) == asking ? await asking : default;
        }
    }

    public async Task<ReadOnlyMemory<byte>> AnswerAsync(ReadOnlyMemory<byte> call)
    {
        try
        {
            using var memory = new RequestMemory(gate);
            memory.Resize(call.Length);
            return await Task.Run(() => RequestParser.ReadAll(call) is [var request] ? Answer(request).Bytes : default);
        }
        catch (RedisException error)
        {
            return error.Reply.Bytes;
        }
    }

    public void NoteExpiry(EntryKey key, long expiredAt) => Expired.Add(key, expiredAt);

    public void NoteUnwatchedChange(EntryKey? key) => Unwatched.Add(key, at: 0);

    /// <summary>Tells the others to send nothing more to this node.</summary>
    public Task AnnounceStopAsync()
    {
        _isStopping = true;
        return Task.WhenAll(peers.ReachablePeers.Select(peers.AnnounceStopAsync));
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

    private Reply Answer(Request call)
    {
        byte[][] parts = _handlers.TryGetValue(call.Name, out var handler) && call.Count >= handler.PartsMin ? [.. handler.Run(call)] : [];
        Reply reply = parts is [] ? Reply.None : Reply.Bulks(parts);
        return reply.Bytes.Length <= ReplyBytesMax
            ? reply
            : throw new RedisException($"ERR the reply of one node would exceed {ReplyBytesMax} bytes. Request less.");
    }

    private Task RefreshAsync() => Task.WhenAll(peers.ReachablePeers.Append(peers.Self).Select(async node =>
    {
        if ((node == peers.Self ? ownEndpoint : await peers.EndpointOfAsync(node)) is { } endpoint)
            _endpoints[node] = endpoint;
    }));
}
