using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>The promises of the replicated logs.</summary>
internal enum LogPromise
{
    /// <summary>No invariant of a member fails.</summary>
    Invariants,

    /// <summary>One process leads a term of a log.</summary>
    OneLeader,

    /// <summary>All members apply the same entry at an index, and each later leader has it.</summary>
    SameEntries,

    /// <summary>Each committed write starts from the one before it, and has a later ballot, also in the next log.</summary>
    OneOrder,

    /// <summary>A request is committed at most once, and never after a reply that denies it.</summary>
    ExactlyOnce,

    /// <summary>A reply shows only committed values.</summary>
    NothingLost,

    /// <summary>A read shows every write that a client had seen before it began.</summary>
    FreshReads,

    /// <summary>After the faults, every call ends, and all members of the last ring have the committed state.</summary>
    Convergence,

    /// <summary>The members then send nothing.</summary>
    Silence,
}

internal sealed class LogViolationException(LogPromise promise, string found) : Exception(found)
{
    public LogPromise Promise => promise;
}

/// <summary>Follows a run, and throws at the first broken <see cref="LogPromise"/>.</summary>
internal sealed class LogChecker(LogWorld world)
{
    private readonly Dictionary<(LogPlan Log, ulong Term), RaftMember> _leaders = [];
    private readonly Dictionary<(LogPlan Log, long Index), LogEntry> _entries = [];

    // The last entry that any member has applied, and the term of that member.
    private readonly Dictionary<LogPlan, (EntryId Id, ulong Term)> _newest = [];
    private readonly Cell[] _state = [.. Enumerable.Range(0, LogScenario.Keys).Select(Cell.First)];
    private readonly HashSet<Cell> _committed = [.. Enumerable.Range(0, LogScenario.Keys).Select(Cell.First)];
    private readonly Dictionary<(ulong Origin, ulong Number), ReadOnlyMemory<byte>> _requests = [];
    private readonly List<HeldReply> _replies = [];

    // The latest ballots that clients have seen: in replies after a sync, and in all replies.
    private readonly ulong[] _syncedFloors = new ulong[LogScenario.Keys];
    private readonly ulong[] _floors = new ulong[LogScenario.Keys];

    /// <summary>Most disks of a log were lost at once. Only the invariants, the progress and the silence are still promised.</summary>
    public bool HasLostCopies { get; set; }

    /// <summary>Replies that have not waited for a sync are promised only without a power cut.</summary>
    public bool HasHadPowerCut { get; set; }

    public bool HasCommitted(LogPlan log) => _newest.ContainsKey(log);

    public void OnLeader(LogHost host)
    {
        (ulong term, RaftLog log) = (host.Member.Term, host.Member.Log);
        if (!_leaders.TryAdd((host.Plan, term), host.Member) && _leaders[(host.Plan, term)] != host.Member)
            Fail(LogPromise.OneLeader, $"node {host.Node.Number} is a second leader of term {term} in {host.Plan}");
        if (_newest.TryGetValue(host.Plan, out (EntryId Id, ulong Term) newest) && newest.Term < term
            && newest.Id.Index >= log.Base.Index && !log.Contains(newest.Id))
            Fail(LogPromise.SameEntries, $"node {host.Node.Number} leads term {term} in {host.Plan} without the committed {newest.Id}");
    }

    public void OnApplied(LogHost host, LogEntry entry)
    {
        if (!_entries.TryAdd((host.Plan, entry.Id.Index), entry))
        {
            if (_entries[(host.Plan, entry.Id.Index)] is var first && !ReferenceEquals(first, entry))
                Fail(LogPromise.SameEntries, $"node {host.Node.Number} applies {entry.Id} in {host.Plan} instead of {first.Id}");
            return;
        }

        _newest[host.Plan] = (entry.Id, host.Member.Term);
        foreach (RequestOutcome outcome in entry.Outcomes)
        {
            if (!_requests.TryAdd((outcome.Request.Origin, outcome.Request.Number), outcome.Reply))
                Fail(LogPromise.ExactlyOnce, $"{outcome.Request} is committed again by {entry.Id} in {host.Plan}");
        }

        foreach (Cell cell in Cell.Decode(entry.Body))
        {
            if (cell.Value != _state[cell.Key].Value + 1 || cell.Ballot <= _state[cell.Key].Ballot)
                Fail(LogPromise.OneOrder, $"{cell} follows {_state[cell.Key]} in {host.Plan}");
            _committed.Add(_state[cell.Key] = cell);
        }
    }

    public void OnBegun(LogCall call) => call.Floors = [.. call.Keys.Select(key => (_floors[key], _syncedFloors[key]))];

    public void OnReply(HeldReply reply)
    {
        (LogCall call, List<Cell> cells) = (reply.Request.Call, reply.Cells);
        _replies.Add(reply);
        foreach ((Cell cell, (ulong floor, ulong syncedFloor)) in cells.Zip(call.Floors))
        {
            if (cell.Ballot < (HasHadPowerCut ? syncedFloor : floor))
                Fail(LogPromise.FreshReads, $"{call} has got {cell}, which was outdated when it began");
            _floors[cell.Key] = Math.Max(_floors[cell.Key], cell.Ballot);
            _syncedFloors[cell.Key] = Math.Max(_syncedFloors[cell.Key], call.NeedsSync ? cell.Ballot : 0);
        }
    }

    /// <summary>For the end of a run, when all members have applied their logs.</summary>
    public void CheckEnd()
    {
        foreach (HeldReply reply in _replies)
        {
            (LogCall call, LogOutcome outcome, List<Cell> cells) = (reply.Request.Call, reply.Outcome, reply.Cells);
            if (outcome == LogOutcome.Indeterminate || (HasHadPowerCut && !call.NeedsSync && outcome == LogOutcome.Done))
                continue;
            bool hasRun = _requests.TryGetValue(((ulong)call.Client.Origin, call.Number), out ReadOnlyMemory<byte> stored);
            if (!cells.TrueForAll(_committed.Contains))
                Fail(LogPromise.NothingLost, $"{call} has got {string.Join(", ", cells)}, which was never committed");
            if (hasRun != reply.HasChanged || (hasRun && !stored.Span.SequenceEqual(reply.Bytes.Span)))
                Fail(LogPromise.ExactlyOnce, $"{call} has ended as {outcome} with [{string.Join(", ", cells)}], unlike in the log");
        }

        foreach (LogPlan log in world.Scenario.Logs.Where(log => log.Ring == world.Scenario.Rings - 1))
        {
            foreach (LogNode node in log.Members.Select(member => world.Nodes[member]))
            {
                if (Array.FindIndex(_state, cell => log.Has(cell.Key) && node.Disk.Cells[cell.Key] != cell) is >= 0 and var key)
                    Fail(LogPromise.Convergence, $"node {node.Number} has {node.Disk.Cells[key]} instead of {_state[key]}");
            }
        }
    }

    private void Fail(LogPromise promise, string found)
    {
        if (!HasLostCopies)
            throw new LogViolationException(promise, found);
    }
}
