using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>Runs one <see cref="RaftMember"/> in passes, and carries out its effects.</summary>
internal sealed class LogHost
{
    private readonly LogWorld _world;
    private readonly RandomSource _random;
    private readonly Queue<Action> _inbox = new();
    private readonly List<LogRequest> _requests = [];

    // The writes that are not synced, each with the number of the disk's records at its end.
    private readonly List<(ulong Ticket, int End)> _writes = [];
    private (ulong Written, ulong Synced) _stored;
    private LogService? _service;
    private bool _isPassDue;
    private bool _isMerging;
    private long _timerAt = long.MaxValue;

    public LogHost(LogWorld world, LogNode node, LogPlan plan, RandomSource random)
    {
        (_world, Node, Plan, _random, Rank) = (world, node, plan, random, Array.IndexOf(plan.Members, node.Number));
        int learners = plan.Members.Length - plan.Voters;
        RaftOptions options = world.Scenario.Limits with { Self = Rank, Voters = plan.Voters, Learners = learners };
        Member = new RaftMember(options, world.Mutation.Opens(node.Disk.Open(plan)), random, () => world.TermMax + 1000);
    }

    public LogNode Node { get; }

    public LogPlan Plan { get; }

    public int Rank { get; }

    public RaftMember Member { get; }

    public uint RanksOf(uint nodes) =>
        Plan.Members.Index().Aggregate(0u, (ranks, member) => ranks | (((nodes >> member.Item) & 1) << member.Index));

    /// <summary>Adds an input to the next pass.</summary>
    public void Post(Action input)
    {
        _inbox.Enqueue(input);
        if (!_isPassDue)
            Node.After(_random.Micros(10, 300), RunPass);
        _isPassDue = true;
    }

    public void OnRequest(LogRequest request) => Post(() => _requests.Add(request));

    public void OnStored()
    {
        (ulong written, ulong synced) = _stored;
        foreach ((ulong ticket, int end) in _writes)
            (written, synced) = (end <= Node.Disk.Written ? ticket : written, end <= Node.Disk.Synced ? ticket : synced);
        if ((written, synced) == _stored)
            return;
        _stored = (written, synced);
        _writes.RemoveAll(write => write.Ticket <= synced);
        Post(() => Member.OnStored(written, _world.Mutation.SkipsSyncs ? written : synced));
    }

    private LogService? Service() => _service = Member.Leader is not { } leader ? null
        : _service?.Leader == leader ? _service
        : new LogService(_world, this, leader);

    private void RunPass()
    {
        _isPassDue = false;
        Member.BeginPass(new TimeSpan(_world.Now));
        while (_inbox.TryDequeue(out Action? input))
            input();
        if (!Member.Log.HasStart && _world.Mutation.StartsAt(this, StartTerm()) is { } term)
            Member.OnStart(term);

        // The requests come last, so that no other input appends an entry between them and their own.
        Service()?.RunAll(_requests.Where(request => request.Term == Member.Term || _world.Mutation.RunsOldRequests));
        _requests.Clear();
        if (Node.Ring > Plan.Ring)
            Member.Leader?.Seal();
        foreach (RaftEffect effect in Member.EndPass())
            Run(effect);
        if (Member.Leader is not null)
            _world.Checker.OnLeader(this);
        Service()?.SendReplies();
        _world.Mutation.AfterPass(_world, this);
        Merge();
        StartTimer();
    }

    // The replicas take a moment for the entries, during which the log continues.
    private void Merge()
    {
        (long index, int resets) = (Member.Log.Applicable, Member.Log.Resets);
        if (_isMerging || index <= Member.Log.Applied.Last.Index)
            return;
        _isMerging = true;
        Node.After(_random.Micros(10, 300), () => Post(() =>
        {
            _isMerging = false;
            if (resets != Member.Log.Resets)
                return;
            foreach (LogEntry entry in Member.Log.Tail.TakeWhile(entry => entry.Id.Index <= index))
                Cell.Decode(entry.Body).ForEach(cell => Node.Store(Plan, new CopiedKey(cell)));
            Member.OnApplied(index);
        }));
    }

    // A node that has lost its disk has lost the keys from before the first log too.
    private ulong? StartTerm()
    {
        if (Plan.Ring == 0)
            return Member.IsRecovering ? 0 : _world.Now >= Node.FirstStart.At ? Node.FirstStart.Term : null;
        ulong[] seals = [.. _world.Scenario.Logs.Where(log => log.Precedes(Plan)).Select(log => Node.Disk.AppliedOf(log).SealTerm)];
        return seals.Contains(0u) ? null : seals.Max();
    }

    private void StartTimer()
    {
        if (Member.Deadline?.Ticks is not { } due || due >= _timerAt)
            return;
        _timerAt = due;
        Node.After(Math.Max(0, due - _world.Now), () =>
        {
            _timerAt = _timerAt == due ? long.MaxValue : _timerAt;
            Post(static () => { });
        });
    }

    private void Run(RaftEffect effect)
    {
        _world.Tell(this, effect);
        _world.Faults.OnEffect(this, effect);
        switch (effect)
        {
            case SendMessage send:
                Send(send);
                break;
            case StoreWrite write:
                Node.Store(Plan, write);
                _writes.Add((write.Ticket, Node.Disk.Count));
                if (write is ResetLog { Prefix.SealTerm: > 0 })
                    Node.Wake();
                break;
            case MarkApplied apply:
                _world.Checker.OnApplied(this, apply.Entry);
                Node.Store(Plan, apply);
                if (apply.Entry.Kind == EntryKind.Seal)
                    Node.Wake();
                break;
            case ReadEntries read:
                Node.After(_random.Micros(50, 5000), () => Post(() => Member.OnEntriesRead(read, Node.Disk.Read(Plan, read))));
                break;
            case CopySnapshot copy:
                CopyFrom(copy, key: 0);
                break;
            default:
                throw new InvalidOperationException($"A host has no use for {effect}.");
        }
    }

    private void Send(SendMessage send)
    {
        LogNode to = _world.Nodes[Plan.Members[send.To]];
        _world.Network.Send(Node.Number, to.Number, () =>
        {
            if (to.HostOf(Plan) is not { } host)
                return;
            host.Post(() =>
            {
                (int from, RaftMessage message) = _world.Mutation.Receives(host, Rank, send.Message);
                Invariant.Require(host.Member.Accepts(from, message), "a member accepts the messages of the others", message);
                host.Member.Receive(from, message);
            });
        });
    }

    // One key at a time, so the copy is of no single instant.
    private void CopyFrom(CopySnapshot copy, int key) => Node.After(_random.Micros(200, 50_000), () =>
    {
        LogNode source = _world.Nodes[Plan.Members[copy.From]];
        bool isServed = source.IsUp && !_world.Network.IsCut(source.Number, Node.Number)
            && !source.Disk.AppliedOf(Plan).Last.Precedes(copy.Prefix.Last);
        if (!isServed || key == LogScenario.Keys)
        {
            Post(() => Member.OnSnapshotCopied(copy, isServed));
            return;
        }

        if (Plan.Has(key) && !_world.Mutation.SkipsCopies)
            Node.Store(Plan, new CopiedKey(source.Disk.Cells[key] with { Key = key }));
        CopyFrom(copy, key + 1);
    });
}
