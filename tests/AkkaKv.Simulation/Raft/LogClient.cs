using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>A read of some keys of one log, or an increment of all of them.</summary>
internal sealed class LogCall(LogClient client, LogPlan log, int[] keys, ulong number)
{
    public LogClient Client => client;

    public LogPlan Log => log;

    public int[] Keys => keys;

    public ulong Number => number;

    public bool Writes { get; init; }

    /// <summary>A write that changes nothing if its first key is odd.</summary>
    public bool OnlyIfEven { get; init; }

    public bool NeedsSync { get; init; }

    /// <summary>For each key, the latest ballot that clients had seen before the call: in any reply, and in one after a sync.</summary>
    public (ulong Any, ulong Synced)[] Floors { get; set; } = [];

    /// <summary>Null until it is sent.</summary>
    public FirstSending? First { get; set; }

    /// <summary>The highest term for which it was sent; 0 before that. Only a reply from that term counts.</summary>
    public ulong Term { get; set; }

    public override string ToString() => $"call {client.Origin}:{number} in {log}";
}

/// <summary>The origin of calls on one node. It repeats a call until it has a reply, and outlives the node's processes.</summary>
internal sealed class LogClient(LogWorld world, int origin, int node)
{
    private readonly long _patienceTicks = world.Scenario.Limits.Timeout.Ticks * 4 / 5;
    private readonly RandomSource _random = new SeedStreams(world.Scenario.Seed).Of("client", origin);
    private readonly List<LogCall> _pending = [];
    private readonly Dictionary<LogPlan, long> _knownCommits = [];

    // The node and the term of the last reply from each log. The next call goes there first.
    private readonly Dictionary<LogPlan, (int Leader, ulong Term)> _routes = [];
    private ulong _lastNumber;

    public int Origin => origin;

    public int Node => node;

    public bool IsIdle => _pending.Count == 0;

    /// <summary>The writes that have changed their keys.</summary>
    public int Succeeded { get; private set; }

    /// <summary>Begins a call from time to time, with up to three at once. It may give one up for that.</summary>
    public void WorkUntil(long end) => world.After(_random.Micros(2000, 100_000), () =>
    {
        if (_pending.Count >= 3 && _random.Chance(0.5))
            _pending.RemoveAt(_random.Chance(0.3) ? 0 : _pending.Count - 1);
        if (_pending.Count < 3)
            Begin(world.Nodes[node].Ring, _random.Next(LogScenario.Keys), writes: _random.Chance(0.6), onlyIfEven: _random.Chance(0.2));
        if (world.Now < end)
            WorkUntil(end);
    });

    public void Begin(int ring, int key, bool writes, bool onlyIfEven = false)
    {
        LogPlan log = Array.Find(world.Scenario.Logs, one => one.Ring == ring && one.Has(key))!;
        int other = _random.Next(LogScenario.Keys);
        var call = new LogCall(this, log, other != key && log.Has(other) ? [key, other] : [key], ++_lastNumber)
        {
            Writes = writes,
            OnlyIfEven = onlyIfEven,
            NeedsSync = !world.Scenario.IsRelaxed || _random.Chance(0.5),
        };
        world.Checker.OnBegun(call);
        _pending.Add(call);
        if (_routes.TryGetValue(log, out (int Leader, ulong Term) route))
            Send(call, route.Leader, route.Term);
        world.After(call.Term == 0 ? 0 : _random.Micros(2000, 30_000), () => Poll(call, sentAt: world.Now));
    }

    public void OnReply(int leader, HeldReply reply)
    {
        LogCall call = reply.Request.Call;
        if (reply.Request.Term < call.Term && !world.Mutation.TakesOldReplies)
            return;
        if (!_pending.Remove(call))
            return;
        _routes[call.Log] = (leader, reply.Request.Term);
        world.Checker.OnReply(reply);
        Succeeded += reply.HasChanged ? 1 : 0;
        if (call.NeedsSync)
            _knownCommits[call.Log] = Math.Max(_knownCommits.GetValueOrDefault(call.Log), reply.Index);
        if (reply.Outcome == LogOutcome.Sealed)
            Begin(call.Log.Ring + 1, call.Keys[0], call.Writes, call.OnlyIfEven);
    }

    // It asks the member on its own node for the leader, and else any member. That member's answer may be outdated.
    private void Poll(LogCall call, long sentAt)
    {
        if (!_pending.Contains(call))
            return;
        LogHost? own = world.Nodes[node].HostOf(call.Log);
        LogHost? asked = own is not null && _random.Chance(0.8) ? own : world.Nodes[_random.Of(call.Log.Members)].HostOf(call.Log);
        bool isLate = call.Term > 0 && world.Now - sentAt >= _patienceTicks;
        if (isLate && (own ?? asked) is { } witness)
            witness.Post(witness.Member.SuspectLeader);
        if (asked?.Member is { LeaderRank: { } leader, Term: var term } && (term > call.Term || (isLate && term == call.Term)))
        {
            Send(call, call.Log.Members[leader], term);
            sentAt = world.Now;
        }

        world.After(_random.Micros(2000, 30_000), () => Poll(call, sentAt));
    }

    private void Send(LogCall call, int leader, ulong term)
    {
        LogHost? own = world.Nodes[node].HostOf(call.Log);
        bool isWitness = own is not null && ((own.Member.Term == term && !own.Member.IsRecovering) || world.Mutation.TrustsAnyWitness);
        var id = new LogRequestId((ulong)origin, call.Number, DoneBelow: _pending.Min(static one => one.Number));
        var request = new LogRequest(call, id, term, call.First, isWitness ? 1u << own!.Rank : 0);
        (call.Term, call.First) = (term, call.First ?? new FirstSending(term, _knownCommits.GetValueOrDefault(call.Log)));
        world.Network.Send(node, leader, () => world.Nodes[leader].HostOf(call.Log)?.OnRequest(request));
    }
}
