using AkkaKv.Core.Raft;
using AkkaKv.Simulation.Raft;
using AkkaKv.Simulation.Seeds;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>One broken rule of the replicated log.</summary>
/// <param name="Breaks">The promise whose checker must detect it.</param>
/// <param name="Seed">One that detects it, and is tried first. When the traces change, the search finds another.</param>
internal sealed record LogMutant(string Name, LogPromise Breaks, ulong Seed, LogMutation Mutation)
{
    /// <summary>The only faults of its runs, for a rule that needs a rare sequence of them; null for those that a seed draws.</summary>
    public LogFault[]? Faults { get; init; }

    /// <summary>Takes the place of random faults, for a rule that needs one exact sequence.</summary>
    public Action<LogDrill>? Drill { get; init; }

    public LogViolationException? Run(ulong seed)
    {
        if (Drill is { } drill)
            return LogWorld.Judge(() => drill(new LogDrill(seed, mutation: Mutation)));
        var drawn = LogScenario.Draw(seed);
        LogScenario scenario = Faults is null ? drawn : drawn with
        {
            Limits = drawn.Limits with { Timeout = TimeSpan.FromMilliseconds(20), AppendBytesMax = 1, InFlightBytesMax = 1 },
            Faults = Faults,
            FaultMicrosMax = 300_000,
            TriggerChance = 0.4,
            IsLossy = false,
        };
        return new LogWorld(scenario, Mutation).Run();
    }
}

internal static class LogMutants
{
    public static LogMutant[] All => [.. OfElections, .. OfReplication, .. OfLostDisks, .. OfRequests, .. OfSeals, .. LogLossMutants.All];

    private static LogMutant[] OfElections =>
    [
        new("forgets its vote at a restart", LogPromise.OneLeader, 1, new()
        {
            Opens = static stored => stored with
            {
                State = stored.State with { Term = stored.Tail is [.., var last] ? last.Id.Term : stored.Applied.Last.Term },
            },
        }),
        new("votes twice in a term", LogPromise.OneLeader, 8, Receiving(static (host, message) =>
            message is VoteResponse vote && vote.Term == host.Member.Term ? vote with { IsGranted = true } : message)),
        new("votes for a shorter log", LogPromise.SameEntries, 1, Receiving(static (_, message) =>
            message is VoteRequest vote ? vote with { Last = new EntryId(ulong.MaxValue, long.MaxValue) } : message)),
        new("compares logs by their length", LogPromise.SameEntries, 48, Receiving(static (host, message) =>
            message is VoteRequest vote ? vote with { Last = vote.Last with { Term = host.Member.Log.Last.Term } } : message)),
        new("lets a late start outrank entries", LogPromise.SameEntries, 297, Receiving(static (_, message) =>
            message is VoteRequest { Last.Index: EntryId.StartIndex } vote ? vote with { Last = vote.Last with { Index = 2 } } : message)),
        new("never rests", LogPromise.Silence, 1, new() { AfterPass = static (_, host) => host.Node.After(Ticks.Second, () => host.Post(host.Member.SuspectLeader)) }),
    ];

    private static LogMutant[] OfReplication =>
    [
        new("commits before the sync", LogPromise.SameEntries, 8, new() { SkipsSyncs = true }),
        new("applies entries before their commit", LogPromise.SameEntries, 4, Receiving(static (_, message) =>
            message is AppendRequest append ? append with { Commit = append.Previous.Index + append.Entries.Length } : message)),
        new("does not check the previous entry", LogPromise.SameEntries, 1, Receiving(static (host, message) =>
            message is AppendRequest append && host.Member.Log.IdAt(append.Previous.Index) is { } own ? append with { Previous = own } : message)),
        new("counts a follower of a later term", LogPromise.SameEntries, 1, Receiving(static (host, message) =>
            message is AppendResponse { Round: 0 } && host.Member.Leader is not null
                ? new AppendResponse(host.Member.Term, 1, new Responder(1, false), host.Member.Log.Last.Index, host.Member.Log.Last.Index)
                : message)),
        new("commits an entry of an earlier term by its copies", LogPromise.SameEntries, 8, new() { AfterPass = CommitByCopies })
        {
            Faults = [LogFault.Kill, LogFault.Isolation],
        },
        new("counts a learner as a voter", LogPromise.NothingLost, 796, new()
        {
            Releases = static (host, reply, isStored, isConfirmed) => isConfirmed
                && (isStored || (host.Plan.Members.Length > host.Plan.Voters
                    && uint.PopCount(host.Member.Leader!.HoldersOf(reply.Index, isSynced: true)) > host.Plan.Voters / 2)),
        }),
        new("installs a snapshot without its keys", LogPromise.OneOrder, 9, new() { SkipsCopies = true }),
    ];

    private static LogMutant[] OfLostDisks =>
    [
        new("votes after losing its disk", LogPromise.SameEntries, 4, Receiving(static (_, message) =>
            message is VoteResponse vote ? vote with { Responder = vote.Responder with { IsRecovering = false } } : message)),
        new("admits a member before it has the log", LogPromise.SameEntries, 438, Receiving(static (_, message) =>
            message is Heartbeat { Admission: { } admission } beat ? beat with { Admission = admission with { Index = 0 } } : message)),
        new("counts a member that has forgotten its term", LogPromise.SameEntries, 1, Receiving(static (_, message) =>
            message is AppendResponse response ? response with { Responder = response.Responder with { IsRecovering = false } } : message))
        {
            Drill = WriteThroughOldLeaderAndNewDisk,
        },
        new("admits a member without a commit", LogPromise.OneLeader, 369, Receiving(static (host, message) =>
            message is Heartbeat beat ? beat with { Admission = new Admission(host.Member.Incarnation, beat.Commit) } : message))
        {
            Drill = WriteThroughOldLeaderAndNewDisk,
        },
        new("never admits a member", LogPromise.Convergence, 7, Receiving(static (_, message) =>
            message is Heartbeat beat ? beat with { Admission = null } : message)),
        new("takes a lost start for the real one", LogPromise.OneOrder, 61, new() { StartsAt = static (_, term) => term == 0 ? 1 : term }),
    ];

    private static LogMutant[] OfRequests =>
    [
        new("replies before a majority has the entry", LogPromise.NothingLost, 2, new()
        {
            Releases = static (host, reply, _, isConfirmed) => isConfirmed && host.Member.Log.Synced >= reply.Index,
        }),
        new("reads uncommitted entries", LogPromise.NothingLost, 9, new()
        {
            Releases = static (_, reply, isStored, isConfirmed) => isConfirmed && (isStored || !reply.Request.Call.Writes),
        }),
        new("reads without confirming its term", LogPromise.FreshReads, 13, new() { Releases = static (_, _, isStored, _) => isStored }),
        new("takes any sender as a witness", LogPromise.FreshReads, 1, new() { TrustsAnyWitness = true })
        {
            Drill = ReadThroughOldRoute,
        },
        new("runs a repeated request again", LogPromise.ExactlyOnce, 1, Judging(RequestVerdict.Repeated)),
        new("runs a request that it may have forgotten", LogPromise.ExactlyOnce, 2, Judging(RequestVerdict.Unknown)),
        new("runs a request that its origin has abandoned", LogPromise.ExactlyOnce, 1, Judging(RequestVerdict.Abandoned)),
        new("forgets a request that has changed nothing", LogPromise.ExactlyOnce, 1, new() { ForgetsIdleRequests = true }),
        new("runs a request that was sent for an earlier term", LogPromise.ExactlyOnce, 77, new() { RunsOldRequests = true }),
        new("replies before its term's first entry is stored", LogPromise.NothingLost, 11, new()
        {
            Releases = static (host, reply, isStored, isConfirmed) => isConfirmed && (isStored || reply.Index == host.Member.Leader!.FirstIndex),
        }),
        new("repeats a reply without a round", LogPromise.FreshReads, 12, new() { RepeatsWithoutRound = true })
        {
            Drill = FailConditionAtOldLeader,
        },
        new("takes a reply from an earlier term", LogPromise.ExactlyOnce, 1, new() { TakesOldReplies = true })
        {
            Drill = DelayReplyOfFailedCondition,
        },
    ];

    private static LogMutant[] OfSeals =>
    [
        new("begins a successor before the seal", LogPromise.OneOrder, 1, new() { StartsAt = static (host, term) => term ?? (ulong)(1000 * host.Plan.Ring) }),
        new("begins a successor below the seal's term", LogPromise.OneOrder, 1, new() { StartsAt = static (_, term) => term > 0 ? 1 : term }),
        new("reads after the seal", LogPromise.FreshReads, 20, new() { ReadsPastSeal = true }),
        new("denies a request before the seal is committed", LogPromise.ExactlyOnce, 1, new()
        {
            Releases = static (_, reply, isStored, isConfirmed) => (isStored && isConfirmed) || reply.Outcome == LogOutcome.Sealed,
        })
        {
            Faults = [LogFault.Isolation, LogFault.WrongSuspicion],
        },
    ];

    /// <summary>A follower has voted for a new leader, loses its disk, and then hears only the old one.</summary>
    private static void WriteThroughOldLeaderAndNewDisk(LogDrill drill)
    {
        LogNode old = drill.DeposeUnnoticed(), next = drill.Leader, voter = drill.Followers.Single(node => node != old);
        drill.Cut(next, old);
        drill.Cut(next, voter);
        drill.World.Faults.LoseDisk(voter, keptRecords: 0);
        voter.Start();
        drill.World.Clients[old.Number].Begin(ring: 0, key: 0, writes: true);
        drill.World.RunFor(5 * Ticks.Second);
    }

    /// <summary>A follower has voted for a new leader, and its client still has the route to the old one.</summary>
    private static void ReadThroughOldRoute(LogDrill drill)
    {
        Array.ForEach(drill.Followers, origin => drill.Write(origin));
        drill.World.RunFor(Ticks.Second);
        LogNode old = drill.DeposeUnnoticed();
        drill.Try(drill.Followers.Single(node => node != old), writes: false);
    }

    /// <summary>A condition fails on the outdated value of a deposed leader, and its origin asks again.</summary>
    private static void FailConditionAtOldLeader(LogDrill drill)
    {
        drill.Write(drill.Leader);
        drill.World.RunFor(Ticks.Second);
        LogNode old = drill.DeposeUnnoticed();
        Array.ForEach([.. drill.World.Nodes.Where(node => node != old)], other => drill.Cut(old, other));
        drill.World.Clients[old.Number].Begin(ring: 0, key: 0, writes: true, onlyIfEven: true);
        drill.World.RunFor(5 * Ticks.Second);
    }

    // A condition fails in one term, and holds in the next. Both replies are still on their way then.
    private static void DelayReplyOfFailedCondition(LogDrill drill)
    {
        (LogNode leader, LogNode next, LogNode far) = (drill.Leader, drill.Followers[0], drill.Followers[1]);
        drill.Write(far);
        drill.World.Network.Latency = (from, to) => to == far.Number && from != to ? 5 * Ticks.Second : Ticks.Second / 1000;
        drill.World.Clients[far.Number].Begin(ring: 0, key: 0, writes: true, onlyIfEven: true);
        drill.World.RunFor(Ticks.Second / 10);
        drill.Write(leader);
        LogHost host = leader.HostOf(drill.Log)!;
        host.Post(() => host.Member.Leader!.TransferTo(next.HostOf(drill.Log)!.Rank));
        drill.World.RunFor(60 * Ticks.Second);
        drill.World.Checker.CheckEnd();
    }

    private static LogMutation Receiving(Func<LogHost, RaftMessage, RaftMessage> change) =>
        new() { Receives = (host, from, message) => (from, change(host, message)) };

    private static LogMutation Judging(RequestVerdict ignored) => new() { Judges = verdict => verdict == ignored ? RequestVerdict.New : verdict };

    // Figure 8 of the paper.
    private static void CommitByCopies(LogWorld world, LogHost host)
    {
        if (host.Member.Leader is not { } leader)
            return;
        var voters = new RaftOptions(Self: 0, host.Plan.Voters);
        foreach (LogEntry entry in host.Member.Log.Tail.TakeWhile(entry => voters.IsMajority(leader.HoldersOf(entry.Id.Index, isSynced: true))))
            world.Checker.OnApplied(host, entry);
    }
}
