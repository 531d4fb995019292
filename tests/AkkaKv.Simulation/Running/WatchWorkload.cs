using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Watching;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Watchers of the other clients' keys. It also passes the writes to the event logs, as the host of a real node does.</summary>
internal sealed class WatchWorkload : IWorkload, IWorldObserver
{
    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly Watcher[] _watchers;
    private readonly Dictionary<ulong, IKeyRequest> _requests = [];
    private readonly HashSet<NodeLifecycle> _recording = [];
    private readonly List<WatchedWrite> _writes = [];
    private readonly double _dropChance;
    private SimNode? _lastChoice;
    private bool _isOver;

    public WatchWorkload(SimWorld world)
    {
        (_world, _random) = (world, world.Streams.Of("watchers"));
        _dropChance = _random.Of(0, 0, 0.02);
        WatchQuery narrow = _random.Of(
            WatchQuery.Of(EntryKey.FromText(OrderedCalls.Bucket, "log")), new WatchQuery(OrderedCalls.Bucket) { Prefix = "h"u8.ToArray() });
        _watchers = [new(new WatchQuery(null), new(world)), new(narrow, new(world))];
        world.Observers.Add(this);
    }

    public void Start() => Array.ForEach(_watchers, watcher => Poll(watcher, node: null));

    public void Check()
    {
        if (_world.Excuses.Checks("runs with watches", _world.Ring.Topology.IsFounded ? null : Excuses.NoOrder))
        {
            _world.RunUntil(() => Array.TrueForAll(_watchers, static one => one.Checker.IsComplete), _world.Now + (120 * Second));
            Array.ForEach(_watchers, static one => one.Checker.CheckComplete());
        }

        _isOver = true;
    }

    public void RequestPosted(IKeyRequest request) => _requests[request.ReplyTo.Number] = request;

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (message is EventsWanted wanted)
            _ = wanted.AreWanted ? _recording.Add(process) : _recording.Remove(process);
        if (to.Role != ActorRole.Caller || _isOver || !_requests.Remove(to.Number, out IKeyRequest? request))
            return;
        switch (message)
        {
            case PutResponse put: OnWritten(process, request.Key, put.Result.Error); break;
            case GatewayOperationResponse { Result.ValueOrDefault: not { Change: null } } done:
                OnWritten(process, request.Key, done.Result.Error);
                break;
        }
    }

    private void OnWritten(NodeLifecycle process, EntryKey key, KvError? error)
    {
        KvResult<WriteReceipt> result = error is null ? new WriteReceipt(null, null, 1, null) : error;
        if (KeyWritten.Of(KeyEventKind.Put, key, result) is not { } written)
            return;
        var write = new WatchedWrite(_writes.Count + 1, process.Node, key, _world.Now);
        _writes.Add(write);

        // The members promise nothing for a node that they have declared dead.
        foreach (Watcher watcher in error is null && !_world.LivingDead.Has(process.Node) ? _watchers : [])
        {
            if (watcher.Cursor is not null && watcher.Covers(key))
                watcher.Checker.Expect(write);
        }

        if (!_recording.Contains(process))
            return;
        Message message = _random.Chance(_dropChance) && _recording.Remove(process)
            ? new EventsDropped()
            : new KeyWritten(written.Event with { Tag = $"{write.Number}" });
        _world.After(0, () => process.Post(new Address(process.Node.Id, ActorRole.EventLog, 0), message, 0));
    }

    // The watchers mostly share a node, because each further feed costs time.
    private void Poll(Watcher watcher, SimNode? node)
    {
        if (_isOver)
            return;
        if (_lastChoice is null || !_world.Members.Contains(_lastChoice) || _random.Chance(0.03))
            _lastChoice = _random.Of<SimNode>([.. _world.Members]);
        SimNode next = node is null || _random.Chance(0.5) ? _lastChoice : node;
        WatchQuery query = watcher.Query with { Wait = TimeSpan.FromSeconds(_random.Of(0, 3, 3, 3)) };
        var feed = new Address(next.Id, ActorRole.EventFeed, 0);
        _world.Calls.Ask(
            next, feed, to => new WatchRequest(query, watcher.Cursor, to.Number, to), 4 * Second, page => OnPage(watcher, next, page));
    }

    private void OnPage(Watcher watcher, SimNode node, Message? response)
    {
        if (response is not WatchResponse { Cursor: not null } page)
        {
            _lastChoice = null;
            _world.After(Second / 5, () => Poll(watcher, node: null));
            return;
        }

        watcher.Cursor = page.Cursor;
        foreach (KeyEvent one in page.Events)
        {
            if (one.Kind == KeyEventKind.Lost)
                watcher.Checker.TakeLoss();
            else
                watcher.Checker.TakeEvent(_writes[int.Parse(one.Tag!, CultureInfo.InvariantCulture) - 1]);
        }

        _world.After(_random.Chance(0.01) ? 8 * Second : _random.Micros(1_000, 200_000), () => Poll(watcher, node));
    }

    private sealed record Watcher(WatchQuery Query, WatchChecker Checker)
    {
        /// <summary>Null until the watch has begun.</summary>
        public WatchCursor? Cursor { get; set; }

        public bool Covers(EntryKey key) => (Query.Bucket ?? key.Bucket) == key.Bucket && key.Name.Span.StartsWith(Query.Prefix.Span)
            && (!Query.IsExact || key.Name.Length == Query.Prefix.Length);
    }
}
