using System.Globalization;
using AkkaKv.Api;
using AkkaKv.Core.Buckets;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Watching;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Two consumers keep copies of an ordinary and a strong bucket. They change nodes, repeat pages, and stop for a while.</summary>
internal sealed class HistoryWorkload : IWorkload
{
    private const string ClocksSetBack = "the clocks were set back";
    private const int Writes = 120;
    private const long SettlingTicksMax = 90 * TimeSpan.TicksPerSecond;

    private readonly SimWorld _world;
    private readonly long _durationTicks;
    private readonly RandomSource _random;
    private readonly OpenSteps _steps;
    private readonly HistoryWriters _writers;
    private readonly TimeSpan _history;
    private readonly Consumer[] _consumers;
    private bool _isChecking;
    private bool _isChecked;

    public HistoryWorkload(SimWorld world, long durationTicks)
    {
        (_world, _durationTicks, _random, _steps) = (world, durationTicks, world.Streams.Of("history"), new OpenSteps(world));
        _writers = new HistoryWriters(world, _steps);

        // Within a run, deleted keys outlast the second history only because of it, and are reaped despite the first.
        _history = _random.Of(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(60), BucketSettings.HistoryMax, BucketSettings.HistoryMax);
        _consumers = [ConsumerOf(HistoryKeys.Ordinary), ConsumerOf(HistoryKeys.Strong)];
    }

    public bool IsOver => _steps.AreOver;

    public void Start()
    {
        for (int round = 0; round < 3; round++)
            _steps.Later(round * _durationTicks / 3, Configure);
        for (int write = 0; write < Writes; write++)
            _steps.Later(AnyTime(), _writers.WriteAny);
        if (_random.Chance(0.25))
            _steps.Later(AnyTime(), () => Edit(new BucketEdit([HistoryKeys.Ordinary], Empties: true)));
        foreach (Consumer consumer in _consumers)
        {
            consumer.StopsAt = _random.Chance(0.5) ? _world.Now + AnyTime() : long.MaxValue;
            _world.After(AnyTime() / 4, () => Poll(consumer));
        }
    }

    public void Check()
    {
        // A stopped consumer stays away while deleted keys could be reaped, and their records compacted.
        if (_world.Shape.WaitsForReaping && Array.Exists(_consumers, static one => one.IsStopped))
            _world.Wait(_world.Shape.Grace + (12 * Second));
        _isChecking = true;
        foreach (Consumer consumer in _consumers.Where(static one => one.IsStopped))
            Poll(consumer);
        bool isKnown = _world.Members.All(node => _world.Line.EnteredBy(node)?.Buckets.HasHistories is true);
        if (_world.Excuses.Checks("runs with histories", isKnown ? null : Excuses.NoOrder))
            Array.ForEach(_consumers, CheckCopy);
        _isChecked = true;
    }

    // A read removes expired keys and repairs replicas. So the copy must first lose the expired ones without any.
    private void CheckCopy(Consumer consumer)
    {
        if (!_world.Excuses.Checks("copies of buckets", consumer.Excuse ?? (consumer.HasAllKeys ? null : Excuses.LostMajority)))
            return;
        string? difference = null;
        if (_world.Persists(() => (difference = Expired(consumer)) is not null, SettlingTicksMax, Second / 2)
            || _world.Persists(() => (difference = Difference(consumer)) is not null, SettlingTicksMax, Second / 2))
            _world.Fail(CopyChecker.Equal, $"{difference}; the last poll: {consumer.LastPoll}");
    }

    private string? Expired(Consumer consumer) => consumer.Copy.ExpiredBy(_world.Members.Min(static node => node.Clock.GetUtcNow()));

    private string? Difference(Consumer consumer)
    {
        string? difference = null;
        foreach (EntryKey key in consumer.Copy.Keys)
        {
            var all = new RequestOptions(R: _world.Ring.OwnersPerPartition, Mode: QuorumMode.Strict);
            Func<Address, Message> read = key.Bucket == HistoryKeys.Strong
                ? to => new GatewayStrongRequest(new StrongRequest(key.Bucket, [new StrongStep(StepKind.Get, key.Name)]), to)
                : to => new GatewayGetRequest(key, all, to);
            _world.Calls.Ask(AnyMember(), StoreKey.Holding(key.Bucket, key.Name.Span), read, 4 * Second, _steps.Awaiting(reply =>
                difference ??= ValuesOf(reply) is { } found ? consumer.Copy.DifferenceFrom(key, found) : $"{key} is unreadable: {reply}"));

            // Some worlds refuse a third request at a time.
            _world.RunUntil(() => IsOver, long.MaxValue);
        }

        return consumer.Excuse is null ? difference : null;
    }

    private static IReadOnlyList<Sibling>? ValuesOf(Message? reply) => reply switch
    {
        RegisterResponse { Result.ValueOrDefault.Steps: [{ Version: 0 }] } => [],
        RegisterResponse { Result.ValueOrDefault.Steps: [var found] } =>
            [new Sibling(found.Version.ToString(CultureInfo.InvariantCulture), found.Value, null, null, null)],
        _ => (reply as GetResponse)?.Result.ValueOrDefault?.Siblings,
    };

    private Consumer ConsumerOf(string bucket)
    {
        var query = new WatchQuery(bucket) { WithValues = true, FromStart = true, Prefix = _random.Chance(0.3) ? "a/"u8.ToArray() : [] };
        return new Consumer(query, new CopyChecker(_world, query));
    }

    // The change may fail under faults.
    private void Configure() =>
        Edit(new BucketEdit([HistoryKeys.Ordinary, HistoryKeys.Strong], Empties: false, new BucketSettings { History = _history }));

    private void Edit(BucketEdit edit)
    {
        SimNode node = AnyMember();
        Action<Message?> answered = _steps.Awaiting(static _ => { });
        var actor = new Address(node.Id, ActorRole.Buckets, 0);
        _world.Calls.Ask(node, actor, to => new BucketEditRequest(edit, RequestOptions.Default, to), 5 * Second, answered);
    }

    private void Poll(Consumer consumer)
    {
        consumer.IsStopped = !_isChecking && _world.Now >= consumer.StopsAt;
        if (consumer.IsStopped || _isChecked)
            return;
        if (_world.AwaitsQuiet)
        {
            _world.After(Second / 10, () => Poll(consumer));
            return;
        }

        if (consumer.Node is null || !_world.Members.Contains(consumer.Node) || _random.Chance(0.15))
            consumer.Node = AnyMember();
        (SimNode node, long began) = (consumer.Node, _world.Now);
        WatchQuery query = consumer.Query with { Cursor = consumer.Cursor, Wait = TimeSpan.FromSeconds(_random.Of(0, 0, 0, 1)) };
        var feed = new Address(node.Id, ActorRole.EventFeed, 0);
        _world.Calls.Ask(node, feed, to => new WatchRequest(query, null, to.Number, to), 10 * Second, OnResponse);

        void OnResponse(Message? response)
        {
            KvResult<KeyEventPage>? result = (response as WatchResponse)?.OfHistory;
            consumer.LastPoll = $"{node.Id} at {_world.Now / 1e4:0} ms: {result?.Error?.Detail ?? $"behind: {result?.Value.IsBehind}"}";
            if (result?.ValueOrDefault is { } page)
                OnPage(consumer, page, began);
            else
                consumer.Node = null;
            bool hasMore = result?.ValueOrDefault is { Events.Count: > 0 };
            _world.After(hasMore ? _random.Micros(100, 30_000) : _random.Micros(50_000, 500_000), () => Poll(consumer));
        }
    }

    private void OnPage(Consumer consumer, KeyEventPage page, long began)
    {
        bool isLost = page.Events is [{ Kind: KeyEventKind.Lost }];
        if (isLost && _history == BucketSettings.HistoryMax && _world.Excuses.Checks("losses of cursors", ExcuseOfLoss(consumer)))
            _world.Fail(CopyChecker.Resumes, $"the cursor of {consumer.Query.Bucket} was lost at {consumer.LastPoll}");

        // The age of a cursor is that by the cluster's clock, so a clock that is set back hides it.
        if (!isLost && consumer.Cursor is not null && began - consumer.PolledAt > 2 * _history.Ticks
            && (consumer.Node!.ClusterNow - consumer.PolledAtClock).Duration() < 2 * _history)
            consumer.Excuse = ClocksSetBack;
        foreach (KeyEvent one in page.Events)
            consumer.Copy.Take(one);

        // A consumer may stop after it has applied a page, and before it has stored the cursor.
        if (consumer.Cursor is null || isLost || !_random.Chance(0.05))
            (consumer.Cursor, consumer.PolledAt, consumer.PolledAtClock) = (page.Cursor, _world.Now, consumer.Node!.ClusterNow);
    }

    private string? ExcuseOfLoss(Consumer consumer)
    {
        if (_world.Nodes.Max(static node => node.Clock.Latest) - consumer.Node!.ClusterNow > TimeSpan.FromSeconds(10))
            return ClocksSetBack;
        int majority = _world.Line.Rings.Min(static ring => (ring.OwnersPerPartition / 2) + 1);
        int losses = _world.Disks.Losses.Count + _world.Nodes.Count(_world.Line.WasDeclaredDead);
        return losses >= majority || majority == 1 || !consumer.HasAllKeys ? Excuses.LostCopies : null;
    }

    private long AnyTime() => (long)(_random.NextDouble() * _durationTicks);

    private SimNode AnyMember() => _random.Of<SimNode>([.. _world.Members]);

    private sealed record Consumer(WatchQuery Query, CopyChecker Copy)
    {
        public string? Cursor { get; set; }

        public SimNode? Node { get; set; }

        public long PolledAt { get; set; }

        public DateTimeOffset PolledAtClock { get; set; }

        /// <summary>From this time on it makes no poll until the cluster has healed.</summary>
        public long StopsAt { get; set; }

        public bool IsStopped { get; set; }

        public string? Excuse { get; set; }

        public string LastPoll { get; set; } = "none";

        // A key that cannot be read holds back the keys after it.
        public bool HasAllKeys => Copy.AreAllIntact;
    }
}
