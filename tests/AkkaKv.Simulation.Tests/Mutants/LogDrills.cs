using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;
using static AkkaKv.Simulation.Workload.StepVerb;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>The race against each rule above the log. Random faults would need thousands of seeds for most of them.</summary>
internal static class LogDrills
{
    /// <summary>One follower lacks an acknowledged entry, and the other does not know that it is committed.</summary>
    public static void ReadBothFollowers(RacingCluster cluster)
    {
        (SimNode leader, SimNode[] followers) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A));
        cluster.Network.Loses = (from, to, part) =>
            from == leader.Id && (part is Heartbeat || (part is RaftMessage && to.Node == followers[1].Id));
        cluster.Succeed(cluster.Command(leader, cluster.A, Append));
        cluster.Network.Loses = static (_, _, part) => part is RaftMessage;
        cluster.Kill(leader);
        cluster.Pass(seconds: 0.05);
        Race(cluster, cluster.PlainRead(followers[0], cluster.A, r: 2), seconds: 0.05);
    }

    /// <summary>A repair brings a follower the tombstone of a value that is still in its tail.</summary>
    public static void ApplyAfterReaping(RacingCluster cluster)
    {
        (Account account, SimNode leader, SimNode late) = (cluster.A, cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        cluster.Succeed(cluster.Command(leader, account, Set));
        cluster.Pass(seconds: 2);
        cluster.Network.Loses = (_, to, part) => to.Node == late.Id && part is Heartbeat;
        cluster.Succeed(cluster.Command(leader, account, Set));
        cluster.Network.Loses = (_, to, part) => to.Node == late.Id && part is RaftMessage;
        cluster.Succeed(cluster.Command(leader, account, Delete));
        cluster.Pass(seconds: 0.1);

        var replica = new Address(late.Id, ActorRole.Replica, (ulong)cluster.World.Ring.PartitionOf(account.Stored));
        ReadOnlyMemory<byte> tombstone = leader.Life!.Store.Look(account.Stored).Object;
        cluster.World.Calls.Ask(late, replica, to => new ReplicaMergeRequest(account.Stored, tombstone, 0, to), 0, static _ => { });
        for (int turn = 0; turn < 120 && !leader.Life.Store.Look(account.Stored).Object.IsEmpty; turn++)
            cluster.Pass(seconds: 10);

        cluster.Network.Loses = (_, to, part) => to.Node == late.Id && part is AppendRequest or SnapshotRequest;
        cluster.Pass(seconds: 2);
        cluster.Succeed(cluster.PlainRead(leader, account, r: 3));
    }

    public static void ReadAfterPlainWriteThatMissedTheLeader(RacingCluster cluster)
    {
        (SimNode leader, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        cluster.Network.Loses = (_, to, _) => to.Node == leader.Id && to.Role != ActorRole.Groups && to.Role != ActorRole.Request;
        cluster.Succeed(cluster.PlainWrite(follower, cluster.A));
        cluster.Succeed(cluster.Command(follower, cluster.A, Read));
    }

    public static void LoseResponse(RacingCluster cluster)
    {
        cluster.Succeed(cluster.Command(cluster.Origin, cluster.A, Read));
        cluster.Network.Loses = static (_, _, part) => part is LeaderResponses;
        Race(cluster, cluster.Command(cluster.Origin, cluster.A, Append), seconds: 0.1);
        cluster.Succeed(cluster.Command(cluster.Origin, cluster.A, Read));
    }

    /// <summary>The followers elect a leader and take a write, while the old leader hears nothing of its log.</summary>
    public static void ReadAtDeposedLeader(RacingCluster cluster)
    {
        (SimNode old, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        cluster.Network.Loses = (from, to, part) => (from == old.Id || to.Node == old.Id) && part is RaftMessage or LeaderTask;

        // An idle group has no election timer. Only a request without a response begins the election.
        cluster.Command(follower, cluster.A, Read);
        cluster.Wait();
        cluster.Succeed(cluster.Command(follower, cluster.A, Append));
        Race(cluster, cluster.Command(old, cluster.A, Read), seconds: 0.05);
    }

    /// <summary>An MGET finds its first key free and its second one held. The holder then commits a write of both.</summary>
    public static void ReadTwoKeysAcrossCommit(RacingCluster cluster)
    {
        Account near = AccountInGroupOfA(cluster);
        Func<Booking> commit = cluster.Hold(cluster.Origin, [(near, Append)], thenWrites: cluster.A);
        Booking read = cluster.AtomicRead(cluster.Origin, cluster.A, near);
        cluster.Pass(seconds: 0.05);
        cluster.Succeed(commit());
        cluster.Succeed(read);
    }

    /// <summary>A command writes a key that a transaction has read. A later command reads the key that the commit will write.</summary>
    public static void WriteHeldKey(RacingCluster cluster)
    {
        Account near = AccountInGroupOfA(cluster);
        Func<Booking> commit = cluster.Hold(cluster.Origin, [(cluster.A, Read)], thenWrites: near);
        cluster.Command(cluster.Origin, cluster.A, Append);
        cluster.Pass(seconds: 0.05);
        cluster.Command(cluster.Origin, near, Read);
        cluster.Pass(seconds: 0.05);
        cluster.Succeed(commit());
    }

    /// <summary>An older transaction ends the hold of a key that a younger one has only read.</summary>
    public static void WoundInReadGroup(RacingCluster cluster)
    {
        Func<Booking> commit = cluster.Hold(cluster.Origin, [(cluster.A, Read)], thenWrites: cluster.B);
        cluster.Succeed(cluster.Hold(cluster.Origin, [(cluster.A, Append), (cluster.B, Read)], isOldest: true)());
        commit();
        cluster.Wait();
    }

    /// <summary>One group has confirmed a transaction and taken a later write, before the other group gets the commit.</summary>
    public static void ReadBetweenConfirmationAndCommit(RacingCluster cluster)
    {
        SimNode written = cluster.LeaderOf(cluster.B);
        Func<Booking> commit = cluster.Hold(cluster.Origin, [(cluster.A, Read), (cluster.B, Append)]);
        cluster.Network.Loses = (_, to, part) => to.Node == written.Id && part is CommitTask;
        commit();
        Booking later = cluster.Command(cluster.Origin, cluster.A, Append);
        cluster.Pass(seconds: 0.05);
        later.CommittedAt.ShouldNotBeNull();
        Race(cluster, cluster.Command(written, cluster.B, Read), seconds: 0.05);
    }

    public static void ReadPreparedKey(RacingCluster cluster)
    {
        CommitWithoutDecision(cluster);
        Race(cluster, cluster.Command(cluster.Origin, cluster.B, Read), seconds: 0.05);
    }

    public static void ReadPreparedKeyPlainly(RacingCluster cluster)
    {
        CommitWithoutDecision(cluster);
        Race(cluster, cluster.PlainRead(cluster.Origin, cluster.B, r: 2), seconds: 0.05);
    }

    public static void ReadPreparedKeyAtNewLeader(RacingCluster cluster)
    {
        CommitWithoutDecision(cluster);
        cluster.Kill(cluster.LeaderOf(cluster.B));
        cluster.Pass(seconds: 0.5);
        Race(cluster, cluster.Command(cluster.Origin, cluster.B, Read), seconds: 0.1);
    }

    /// <summary>One group's prepare arrives after the other group's leader has settled the transaction.</summary>
    public static void PrepareAfterSettlement(RacingCluster cluster)
    {
        SimNode late = cluster.LeaderOf(cluster.B);
        Func<Booking> commit = cluster.Hold(cluster.Origin, [(cluster.A, Append), (cluster.B, Append)]);
        cluster.Network.Loses = (_, to, part) => to.Node == late.Id && part is CommitTask;
        commit();
        cluster.Pass(seconds: 1);
        cluster.Network.Loses = null;
        cluster.Wait();
        ReadBoth(cluster);
    }

    /// <summary>One group has applied a commit. The other group misses the decision, and asks for the outcome.</summary>
    public static void InquireAfterCommit(RacingCluster cluster)
    {
        SimNode late = cluster.LeaderOf(cluster.B);
        cluster.Network.Loses = (_, to, part) => to.Node == late.Id && part is DecideTask;
        cluster.Commit(cluster.Origin, (cluster.A, Append), (cluster.B, Append));
        cluster.Pass(seconds: 1);
        cluster.Network.Loses = null;
        ReadBoth(cluster);
    }

    public static void ChangeMembersDuringPrepare(RacingCluster cluster)
    {
        CommitWithoutDecision(cluster);
        cluster.BeginJoin();
        cluster.Pass(seconds: 3);
        cluster.Network.Loses = null;
        cluster.Settle();
        ReadBoth(cluster);
    }

    /// <summary>A listing begins when one group has applied a transaction, and the other has only prepared it.</summary>
    public static void ListDuringCommit(RacingCluster cluster)
    {
        (SimNode early, SimNode late) = (cluster.LeaderOf(cluster.A), cluster.LeaderOf(cluster.B));
        cluster.Network.Loses = (_, to, part) => to.Node == late.Id && part is DecideTask or InquireTask;
        cluster.Commit(cluster.Origin, (cluster.A, Append), (cluster.B, Append));
        cluster.Pass(seconds: 0.1);
        cluster.HoldRange(cluster.Origin, granted: () =>
        {
            if (early.Life!.Store.Look(cluster.A.Stored).Object.IsEmpty != late.Life!.Store.Look(cluster.B.Stored).Object.IsEmpty)
                cluster.World.Fail(TransactionChecker.Serial, "a listing would find one of a transaction's two keys");
        });
        cluster.Pass(seconds: 0.05);
        cluster.Network.Loses = null;
        cluster.Wait();
    }

    /// <summary>The leader dies when its followers have only the first part of a transaction. See <see cref="WithFirstPartsOnly"/>.</summary>
    public static void KillLeaderBetweenParts(RacingCluster cluster)
    {
        (SimNode leader, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        Account near = AccountInGroupOfA(cluster);
        cluster.Hold(leader, [(cluster.A, Append), (near, Append)])();
        cluster.Pass(seconds: 0.05);
        cluster.Kill(leader);
        cluster.Pass(seconds: 2);
        cluster.Commit(follower, (cluster.A, Read), (near, Read));
    }

    /// <summary>Each key of a transaction is a part, and a request loses its entries after the first part, as if it had been divided.</summary>
    public static WorldSeams WithFirstPartsOnly(WorldSeams seams) => seams with
    {
        ActorPlans = options => [.. seams.ActorPlans(options with { Gateway = options.Gateway with { PartWritesMax = 1 } })
            .Select(plan => plan.Role != ActorRole.Groups ? plan : plan with
            {
                Make = () => new MutantActor(plan.Make(), LeaderMutants.OfEntries(static all =>
                    Array.FindIndex(all, static entry => entry.Kind == EntryKind.Part) is >= 0 and var first ? all[..(first + 1)] : all)),
            })],
    };

    /// <summary>All nodes lose their power just after a write of a strong key, and its leader returns last.</summary>
    public static void CutPowerAfterStrongWrite(RacingCluster cluster)
    {
        Account strong = RacingCluster.Accounts(index: 2, StrongNames.Prefix + Bank.Bucket).First();
        for (int round = 0; round < 3 && cluster.Violation is null; round++)
        {
            (SimNode leader, SimNode follower) = (cluster.LeaderOf(strong), cluster.FollowersOf(strong)[0]);
            SimNode[] members = [.. cluster.World.Members];
            cluster.Commit(leader, (strong, Append));
            Array.ForEach(members, node => cluster.World.Crash(node, losesPower: true));
            Array.ForEach([.. members.Except([leader])], node => cluster.World.Boot(node));
            cluster.Pass(seconds: 8);
            cluster.Commit(follower, (strong, Read));
            cluster.World.Boot(leader);
            cluster.Pass(seconds: 8);
        }
    }

    /// <summary>The leader loses an acknowledged entry in a power cut. One follower has missed it, and the other is slow.</summary>
    public static void CutPowerBesideLaggingVoter(RacingCluster cluster)
    {
        for (int round = 0; round < 3 && cluster.Violation is null; round++)
        {
            (SimNode leader, SimNode[] followers) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A));
            (SimNode holder, SimNode lagging) = (followers[0], followers[1]);
            cluster.Network.Loses = (_, to, part) => part is AppendRequest && to.Node == lagging.Id;
            cluster.Succeed(cluster.Command(leader, cluster.A, Append));
            cluster.Network.Loses = (from, _, part) => from == holder.Id ? part is RaftMessage : from == leader.Id && part is VoteRequest;
            cluster.World.Crash(leader, losesPower: true);
            cluster.World.Boot(leader);
            cluster.Pass(seconds: 6);
            cluster.Network.Loses = null;
            cluster.Pass(seconds: 8);
            cluster.Commit(lagging, (cluster.A, Read));
        }
    }

    /// <summary>Both accounts have an acknowledged write that stays prepared, until the network loses nothing again.</summary>
    public static void CommitWithoutDecision(RacingCluster cluster)
    {
        cluster.Network.Loses = static (_, _, part) => part is DecideTask or InquireTask;
        cluster.Commit(cluster.Origin, (cluster.A, Append), (cluster.B, Append));
        cluster.Pass(seconds: 0.1);
    }

    private static Account AccountInGroupOfA(RacingCluster cluster) =>
        RacingCluster.Accounts(index: 2).First(other => cluster.GroupOf(other).Name == cluster.GroupOf(cluster.A).Name);

    private static void ReadBoth(RacingCluster cluster) => cluster.Commit(cluster.Origin, (cluster.A, Read), (cluster.B, Read));

    // The request has this time to return a wrong result, and must then succeed in a sound network.
    private static void Race(RacingCluster cluster, Booking request, double seconds)
    {
        cluster.Pass(seconds);
        cluster.Network.Loses = null;
        cluster.Succeed(request);
    }
}
