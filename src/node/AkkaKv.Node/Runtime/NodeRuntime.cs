using System.Net;
using System.Security.Cryptography;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Watching;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Loops;
using AkkaKv.Node.Options;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Polling;
using AkkaKv.Node.Watching;
using AkkaKv.Serving;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Runtime;

/// <summary>
/// The host of one node: its event loops, its connections, and the entrance for callers outside of the actors.
/// </summary>
/// <remarks>The order: make it, <see cref="Spawn"/> its actors, <see cref="Bind"/> if the port must be known, <see
/// cref="Start"/>, dispose.</remarks>
internal sealed class NodeRuntime : INodeRuntime, IAsyncDisposable
{
    private readonly RuntimeOptions _options;
    private readonly RuntimeHooks _hooks;
    private readonly RandomSource _seeds;
    private readonly CallTable _calls;
    private readonly PeerTable _peers;
    private readonly PeerNetwork _network;
    private readonly EventLoop[] _loops;
    private readonly PeerListener _listener;
    private readonly CancellationTokenSource _stop = new();
    private readonly TaskCompletionSource<NodeFailure?> _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly List<Task> _running = [];
    private int _phase;

    /// <summary>Makes a node that does not run yet.</summary>
    /// <param name="seed">The seed of all random numbers. It must differ at each start of a real node: <see cref="DrawSeed"/>.</param>
    public NodeRuntime(RuntimeOptions options, RuntimeHooks hooks, IMessageCodec codec, TimeProvider clock, ulong seed)
    {
        options.Validate();
        _options = options;
        _hooks = hooks;
        _seeds = new RandomSource(seed);
        _calls = new CallTable(options.CallsMax, options.RunCallersAsynchronously, _seeds.NextUInt64());
        _peers = new PeerTable { Process = Math.Max(1, _seeds.NextUInt64()) };
        _network = new PeerNetwork(options, hooks, codec, clock, _seeds.NextUInt64(), _peers, task => _ = GuardAsync(task));
        var world = new LoopWorld(clock, _calls, _peers, hooks, OnFailed);
        _loops = new EventLoop[options.Loops];
        for (int i = 0; i < _loops.Length; i++)
            _loops[i] = new EventLoop(i, options, world, _seeds.NextUInt64());
        world.Loops = _loops;
        Poller = new RoundRobinPoller([.. _loops.Select(loop => loop.Poller)]);
        var inboxes = new NodeInboxes([.. _loops.Select(loop => loop.Inbox)], _calls, Poller);
        _listener = new PeerListener(options, hooks, inboxes, _peers, codec, clock);
        _network.Closed = _listener.CloseOf;
        world.Network = TryTakeForNetwork;
    }

    /// <summary>The node's event loops.</summary>
    internal IReadOnlyList<EventLoop> Loops => _loops;

    /// <summary>Assigns sockets to the loops. Their readers wait until the node has started.</summary>
    internal ISocketPoller Poller { get; }

    /// <summary>The newest ring that the ring manager has published to <see cref="ActorRole.Network"/>; null before the first.</summary>
    internal RingSnapshot? Ring
    {
        get => Volatile.Read(ref field);
        private set => Volatile.Write(ref field, value);
    }

    /// <summary>They take the messages of the actors of watches. Set before the start.</summary>
    internal (EventLog Log, EventFeed Feed)? Watches { get; set; }

    internal Action<KeyExpired>? OnExpired { get; set; }

    internal Action<UnwatchedChange>? OnUnwatchedChange { get; set; }

    /// <summary>The address at which it listens for peers; null before <see cref="Bind"/>.</summary>
    public IPEndPoint? BoundTo { get; private set; }

    /// <summary>Completes when the node has stopped: null when it was disposed, else why it stopped itself.</summary>
    public Task<NodeFailure?> Stopped => _stopped.Task;

    /// <summary>Draws a seed for <see cref="NodeRuntime"/> that differs at each start.</summary>
    public static ulong DrawSeed() => BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <summary>The loop of an actor, or -1 where there can be none.</summary>
    public int LoopOf(ActorRole role, ulong number) => LoopRoute.Of(role, number, _loops.Length);

    /// <summary>Adds an actor. Only before the start.</summary>
    public Address Spawn(ActorRole role, ulong number, Func<Actor> make)
    {
        Invariant.Require(_phase == 0, "actors are added before the node starts");
        int loop = LoopOf(role, number);
        Invariant.Require(loop != LoopRoute.Nowhere, "an actor's address lies on a loop", (role, number));
        var address = new Address(_options.Self, role, number);
        _loops[loop].Add(address, make());
        return address;
    }

    /// <summary>
    /// Listens on the port, so that others can learn it before the node runs. Called by <see cref="Start"/> if it was
    /// not.
    /// </summary>
    /// <exception cref="System.Net.Sockets.SocketException">The port is taken, or the address is not this machine's.</exception>
    public IPEndPoint Bind() => BoundTo ??= _options.Transport is null ? _listener.Bind() : _options.Listen;

    /// <summary>Sets the new port of a peer. Allowed at any time, with immediate effect.</summary>
    public void SetPeerEndpoint(NodeId peer, string host, int port)
    {
        PeerLink? link = _peers.Find(peer);
        Invariant.Require(link is not null, "an endpoint is set for a member", peer);
        Invariant.Require(port is >= 0 and <= 65_535, "a peer's port is 0 to 65535", port);
        link.SetEndpoint(host, port);
    }

    /// <summary>Starts the loops and the connections.</summary>
    public void Start()
    {
        Invariant.Require(Interlocked.Exchange(ref _phase, 1) == 0, "a node starts once");
        Bind();
        foreach (EventLoop loop in _loops)
            loop.StartThread();
        if (_options.Transport is not null)
            return;
        _running.Add(GuardAsync(_listener.RunAsync(_stop.Token)));
        _network.Start();
    }

    /// <summary>Sends a message to an actor of this node, from outside of the actors.</summary>
    /// <returns>False when its inbox is full or the node has stopped. The caller then responds "busy".</returns>
    public bool TryPost(Address to, Message message) =>
        InboxOf(to).TryPost(new Delivery(to.Role, to.Number, message));

    /// <summary>
    /// The same as <see cref="TryPost"/>, but regardless of the limit. Only for rare messages that must not be lost, such as those about
    /// connections of peers.
    /// </summary>
    public void PostAlways(Address to, Message message) =>
        InboxOf(to).PostPastBound(new Delivery(to.Role, to.Number, message));

    /// <inheritdoc/>
    public bool TryAsk<TState>(
        Address to,
        TState state,
        Func<TState, Address, Message> makeRequest,
        CancellationToken cancellation,
        out ValueTask<Message> reply) =>
        _calls.TryAsk(this, to, new Address(_options.Self, ActorRole.Caller, 0), state, makeRequest, cancellation, out reply);

    /// <inheritdoc/>
    public int CallsWaiting => _calls.Waiting;

    bool INodeRuntime.TryCall(Address to, Message message) => _loops[LoopOf(to.Role, to.Number)].Callers.TryCall(to, message);

    bool INodeRuntime.TryAskAtOnce<TState>(
        Address to, TState state, Func<TState, Address, Message> make, CancellationToken cancellation, out ValueTask<Message> reply) =>
        _calls.TryAsk(this, to, new Address(_options.Self, ActorRole.Caller, 0), state, make, cancellation, out reply, isAtOnce: true);

    bool INodeRuntime.TryPostAtOnce(Address to, Message message, ulong call) =>
        (to.Role is ActorRole.Origin or ActorRole.Groups && _loops[LoopOf(to.Role, to.Number)].Callers.TryCall(to, message, call))
        || TryPost(to, message);

    // A program may have several nodes, with different numbers of loops.
    int INodeRuntime.CallerLoop => LoopCallers.OpenLoop % _options.Loops;

    bool INodeRuntime.IsInProgram => _options.RunCallersAsynchronously;

    /// <inheritdoc/>
    public IReadOnlyList<long> CountedByActors =>
        [.. _loops[0].Counters.OfActors.Select((_, kind) => _loops.Sum(loop => Volatile.Read(ref loop.Counters.OfActors[kind])))];

    /// <inheritdoc/>
    public long MessagesDropped =>
        _peers.Links.Sum(link => link.Counters.Dropped) + _loops.Sum(loop => Volatile.Read(ref loop.Counters.DroppedInboxFull))
        + Interlocked.Read(ref Inbound.DroppedInboxFull) + Interlocked.Read(ref Inbound.Unfit);

    /// <inheritdoc/>
    public string PeerProblems => string.Join(
        " ",
        PeerStatuses().Where(peer => !peer.Connected)
            .Select(peer => $"{peer.Node} at {peer.Endpoint}: {peer.Trouble?.TrimEnd('.') ?? "connecting"}."));

    /// <summary>The status of the connections to each peer.</summary>
    public IReadOnlyList<PeerStatus> PeerStatuses() => [.. _peers.Links.Select(link => link.Status())];

    /// <summary>The traffic from all peers since the start.</summary>
    public InboundCounters Inbound => _listener.Counters;

    /// <summary>Stops everything: no actor runs, no callback is called, and no connection is open when it returns.</summary>
    public async ValueTask DisposeAsync()
    {
        _phase = 2;
        await _stop.CancelAsync();
        foreach (EventLoop loop in _loops)
            loop.Stop();
        _calls.Close();
        await _listener.DisposeAsync();
        await _network.DisposeAsync();
        await Task.WhenAll(_running);
        await Task.WhenAll(_loops.Select(loop => loop.Ended));
        _stopped.TrySetResult(null);
    }

    // Connections expect these exceptions of the network. Any other one is a bug, and must be visible.
    private async Task GuardAsync(Task task)
    {
        try
        {
            await task;
        }
        catch (Exception cause)
        {
            // Nothing is swallowed: the node stops and logs the reason.
            OnFailed(new NodeFailure(cause, null, null));
        }
    }

    /// <summary>Delivers a message from the <see cref="RuntimeOptions.Transport"/> of another node.</summary>
    internal void Receive(in Received received)
    {
        if (LoopOf(received.Role, received.Number) == LoopRoute.Nowhere)
            _listener.PostOutsideLoops(received);
        else
            TryPost(new Address(_options.Self, received.Role, received.Number), received.Message);
    }

    /// <summary>Reports that a link of the <see cref="RuntimeOptions.Transport"/> has opened or closed.</summary>
    internal void ReportLink(NodeId peer, bool isOpen) => (isOpen ? _hooks.PeerConnected : _hooks.PeerDisconnected)(peer);

    /// <summary>Stops the node because a part of it outside the loops has failed.</summary>
    internal void Fail(Exception cause) => OnFailed(new NodeFailure(cause, null, null));

    // Runs on the first loop. The ring is for readers outside of the actors.
    private bool TryTakeForNetwork(Message message)
    {
        switch (message)
        {
            case RingChanged changed:
                Ring = changed.Ring;
                return true;
            case EventsWanted wanted:
                Watches?.Log.Take(wanted);
                return true;
            case KeyExpired expired:
                OnExpired?.Invoke(expired);
                return true;
            case UnwatchedChange change:
                OnUnwatchedChange?.Invoke(change);
                return true;
            case WatchResponse page:
                Watches?.Feed.Take(page);
                return true;
            case DirectoryJudged judged:
                OnOutdated(judged.Stage);
                return true;
            case CopiesLost lost:
                _hooks.Log(DirectoryEvents.Of(lost.Loss));
                return true;
            case ExchangeDelayed delayed:
                _hooks.Log(new NodeEvent(
                    NodeEventId.LongExchange,
                    NodeEventLevel.Warning,
                    $"A comparison of replicas has taken {delayed.Age.TotalMinutes:0} min: {delayed.Exchange}. It continues."));
                return true;
            default:
                return _network.TryTake(message);
        }
    }

    private void OnOutdated(DirectoryStage stage)
    {
        _hooks.Log(DirectoryEvents.Of(stage));
        var cause = new InvalidDataException("its data directory is outdated, which the next start corrects.");
        if (stage != DirectoryStage.Outdated)
            OnFailed(new NodeFailure(cause, null, null) { NeedsReopening = true });
    }

    private Inbox InboxOf(Address to)
    {
        Invariant.Require(to.Node == _options.Self, "what is posted from outside is for this node", to);
        int loop = LoopOf(to.Role, to.Number);
        Invariant.Require(loop != LoopRoute.Nowhere, "what is posted from outside is for an actor", to);
        return _loops[loop].Inbox;
    }

    // Runs on the thread that failed. The loops end after their turn. The connections break, so that peers notice.
    private void OnFailed(NodeFailure failure)
    {
        if (!_stopped.TrySetResult(failure))
            return;
        _hooks.Log(new NodeEvent(NodeEventId.Failed, NodeEventLevel.Error, $"The node stops: {failure}"));
        foreach (EventLoop loop in _loops)
            loop.Stop();
        _calls.Close();
        _ = _stop.CancelAsync();
        _network.Stop();
        _ = _listener.DisposeAsync().AsTask();
    }
}
