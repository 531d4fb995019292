using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Transactions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Drills of <see cref="LeaderMutants"/>. Bookings have no expiries, locks or errors, so each checks by itself.</summary>
internal static class SuccessionDrills
{
    public const string StaysGone = "a value that a command has seen expire stays gone";
    public const string Refounded = "after a refounding, the keys of an undecided transaction can be written";
    public const string DeletesPass = "full stores refuse new data, and take deletes";

    private const long PatienceTicks = 20 * TimeSpan.TicksPerSecond;

    /// <summary>A read sees a value expire. The leader dies, and the clock of its successor has not reached that expiry.</summary>
    public static Violation? ReadExpiredValueUnderSlowerClock(WorldSeams seams)
    {
        var cluster = new RacingCluster(seams);
        (SimNode leader, SimNode follower) = SkewClocks(cluster, cluster.A, leaderAheadMillis: 800);
        Run(cluster, leader, cluster.A, "set v px 1000").ShouldBe("+OK");
        cluster.Pass(seconds: 1.01);
        Run(cluster, leader, cluster.A, "exists").ShouldBe(":0");
        DateTimeOffset seenAt = leader.ClusterNow;
        cluster.Kill(leader);

        string found = Run(cluster, follower, cluster.A, "exists");
        follower.ClusterNow.ShouldBeLessThan(seenAt.AddMilliseconds(-100), "the read must come before the expiry by the slower clock");
        return Check(cluster.World, StaysGone, found == ":0", $"EXISTS at the new leader: {found}");
    }

    /// <summary>The leader dies halfway through a lease of 4 s. Another client asks for the lock just before and after its end.</summary>
    public static Violation? AcquireUnderFasterClock(WorldSeams seams)
    {
        var cluster = new RacingCluster(seams);
        EntryKey key = RacingCluster.Accounts(index: 2, StrongNames.Prefix + Bank.Bucket).First().Key;
        (SimNode leader, SimNode follower) = SkewClocks(cluster, new Account(2, key, AccountKind.Text), leaderAheadMillis: -800);
        HolderAfterAcquire("first").ShouldBe("first");
        cluster.Pass(seconds: 2);
        cluster.Kill(leader);
        cluster.Pass(seconds: 1.6);
        string? early = HolderAfterAcquire("second");
        cluster.Pass(seconds: 0.8);
        string? late = HolderAfterAcquire("second");

        return Check(cluster.World, StrongChecker.Exclusive, early == "first", $"the holder after 3.6 s: {early}")
            ?? Check(cluster.World, StrongWorkload.Expires, late == "second", $"the holder after 4.4 s: {late}");

        string? HolderAfterAcquire(string owner)
        {
            var step = new StrongStep(StepKind.Acquire, key.Name) { Owner = owner, Lease = TimeSpan.FromSeconds(4) };
            return Ask<RegisterResponse>(cluster.World, follower, to => new GatewayStrongRequest(new StrongRequest(key.Bucket, [step]), to))
                .Result.Value.Steps[0].Holder;
        }
    }

    /// <summary>A new leader has deleted a list. A transaction then appends to that key at the old leader, which still has it.</summary>
    public static Violation? MeetWrongTypeAtDeposedLeader(WorldSeams seams)
    {
        var cluster = new RacingCluster(seams);
        (SimNode old, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        Run(cluster, old, cluster.A, "rpush v").ShouldBe(":1");
        cluster.Network.Loses = (from, to, part) =>
            to.Node == old.Id ? part is RaftMessage or LeaderTask : from == old.Id && part is RaftMessage;

        // An idle group has no election timer. Only a request without a response begins the election.
        Run(cluster, follower, cluster.A, "exists");
        Run(cluster, follower, cluster.A, "del").ShouldBe(":1");
        cluster.World.After(TimeSpan.TicksPerSecond / 20, () => cluster.Network.Loses = null);

        var attempt = new TransactionAttempt(Number: 1, cluster.World.Now, RequestOptions.Default);
        TransactionStep[] steps = [new(cluster.A.Key, cluster.A.CommandOf("append v")), new(cluster.B.Key, cluster.B.CommandOf("set v"))];
        KvError? error = Ask<TransactionResponse>(
            cluster.World, old, to => new TransactionRequest(attempt, TransactionAction.Commit, steps, true, to), ActorRole.Origin).Error;
        bool isTrue = error?.Detail.Contains("WRONGTYPE", StringComparison.Ordinal) is not true;
        return Check(cluster.World, TransactionChecker.Serial, isTrue, $"APPEND to a deleted key: {error}");
    }

    /// <summary>Three of five members are lost while all groups have a prepare, and the other two found the cluster again.</summary>
    /// <remarks>That happens during a change of the members. Otherwise the survivors would settle the prepares and seal the logs.</remarks>
    public static Violation? RefoundDuringPrepare(WorldSeams seams)
    {
        var cluster = new DistantCluster(layout: null, nodes: 5, seams: seams);
        var network = LossyNetwork.Of(cluster.World);

        // Both survivors own partition 0, so they have a prepare. Without transfers the change stays in its joint logs.
        int[] survivors = [.. cluster.World.Ring.OwnersOf(0).Take(2).Select(SimNode.IndexOf)];
        int[] lost = [.. Enumerable.Range(0, 5).Except(survivors)];
        string[] writes = [.. Enumerable.Range(0, 16).Select(static number => $"set key-{number} v")];
        network.Loses = static (_, to, part) =>
            part is DecideTask or InquireTask || to.Role is ActorRole.TransferSource or ActorRole.AntiEntropy;
        var leave = new StagedChange(ChangeKind.Leave, SimNode.NameOf(lost[^1]), null);
        cluster.Decide(to => new TopologyStageRequest(leave, IsTakenBack: false, to));
        cluster.Decide(to => new TopologyCommitRequest(cluster.World.Line.Newest.Epoch, to));
        cluster.Pass(seconds: 3);
        cluster.World.Line.Newest.Phase.ShouldBe(TopologyPhase.WriteBothReadOld);
        cluster.Transact(lost[0], RequestOptions.Default, writes).ShouldBeNull();
        cluster.Pass(seconds: 0.3);
        cluster.Kill(lost);
        cluster.Pass(seconds: 3);
        network.Loses = null;
        cluster.Refound(survivors);

        KvError? error = cluster.Transact(survivors[0], RequestOptions.Default, writes);
        return Check(cluster.World, Refounded, error is null, $"the next transaction: {error}");
    }

    /// <summary>Both followers have small disks. A client writes until a write fails, and then deletes a key.</summary>
    public static Violation? FillBothFollowers(WorldSeams seams)
    {
        var cluster = new RacingCluster(seams);
        (SimNode leader, LogName log) = (cluster.LeaderOf(cluster.A), cluster.GroupOf(cluster.A).Name);
        Run(cluster, leader, cluster.A, "set v").ShouldBe("+OK");
        foreach (SimNode follower in cluster.FollowersOf(cluster.A))
            follower.Disk.CapacityBytes = follower.Disk.UsedBytes + (2 * cluster.World.Shape.SegmentBytes);

        string write = $"set {new string('v', 30_000)}";
        string failure = Enumerable.Range(2, 4).SelectMany(static index => RacingCluster.Accounts(index))
            .Where(account => cluster.GroupOf(account).Name == log)
            .Select(account => Run(cluster, leader, account, write)).First(static reply => reply != "+OK");
        string deleted = Run(cluster, leader, cluster.A, "del");

        bool isKept = failure == $"{KvErrorCode.InsufficientStorage}, {KvOutcome.NotAttempted}" && deleted == ":1";
        return Check(cluster.World, DeletesPass, isKept, $"the last SET: {failure}; DEL: {deleted}");
    }

    // The nodes outside the group have the median, and each voter is near enough to it to use its own clock.
    private static (SimNode Leader, SimNode Follower) SkewClocks(RacingCluster cluster, Account account, int leaderAheadMillis)
    {
        (SimNode leader, SimNode[] followers) = (cluster.LeaderOf(account), cluster.FollowersOf(account));
        DateTimeOffset median = leader.ClusterNow;
        foreach (SimNode node in cluster.World.Nodes)
        {
            int sign = node == leader ? 1 : followers.Contains(node) ? -1 : 0;
            node.Clock.Jump((median.AddMilliseconds(sign * leaderAheadMillis / 2) - node.Clock.GetUtcNow()).Ticks);
        }

        cluster.Pass(seconds: 5);
        return (leader, followers[0]);
    }

    private static Violation? Check(SimWorld world, string promise, bool isKept, string story) =>
        world.Violation ?? (isKept ? null : new Violation(promise, story));

    /// <returns>The reply, or the code and the outcome of an error.</returns>
    private static string Run(RacingCluster cluster, SimNode node, Account account, string line)
    {
        KvResult<OperationResult> result = Ask<GatewayOperationResponse>(
            cluster.World, node, to => new GatewayOperationRequest(account.Key, account.CommandOf(line), new(), to)).Result;
        return result.Error is { } error ? $"{error.Code}, {error.Outcome}" : Encoding.ASCII.GetString(result.Value.Reply.Span).TrimEnd();
    }

    private static T Ask<T>(SimWorld world, SimNode node, Func<Address, Message> request, ActorRole role = ActorRole.Gateway)
    {
        Message? reply = null;
        world.Calls.Ask(node, new Address(node.Id, role, 0), request, PatienceTicks, message => reply = message);
        world.RunUntil(() => reply is not null, world.Now + PatienceTicks);
        return reply.ShouldBeOfType<T>($"{world.Violation}");
    }
}
