using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;
using static AkkaKv.Simulation.Workload.StepVerb;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>The races between the log and the copies and writes that do not pass it.</summary>
internal static class PlainWriteDrills
{
    private const int ShortStringBytesMax = 100;

    // The plain writes of its bucket do not tell the leader.
    private static readonly Account Ordinary = RacingCluster.Accounts(index: 2, Bank.Bucket).First();

    public static void AppendAtLeaderThatMissedWrite(RacingCluster cluster) => AppendAfterPlainWrite(cluster, cluster.LeaderOf(Ordinary));

    public static void AppendAtFollowerThatHasWrite(RacingCluster cluster) =>
        AppendAfterPlainWrite(cluster, cluster.FollowersOf(Ordinary)[0]);

    /// <summary>A read returns a failed plain write that only the leader has. The next leader must return it too.</summary>
    public static void KillOnlyHolderAfterRead(RacingCluster cluster)
    {
        (SimNode leader, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        cluster.Network.Loses = (from, to, _) => from == leader.Id && to.Role is ActorRole.Replica or ActorRole.Hints;
        Booking write = cluster.PlainWrite(leader, cluster.A);
        cluster.Wait();
        cluster.Succeed(cluster.Command(leader, cluster.A, Read)).Steps[0].Found.ShouldBe([write.Number]);
        cluster.Kill(leader);
        cluster.Pass(seconds: 2);
        cluster.Succeed(cluster.Command(follower, cluster.A, Read));
    }

    /// <summary>All five members own the keys of the ordinary bucket, and three of them vote.</summary>
    public static WorldSeams WithLargerN(WorldSeams seams) => seams with
    {
        ActorPlans = options => seams.ActorPlans(options with
        {
            Gateway = options.Gateway with { Buckets = new Dictionary<string, BucketDefaults> { [Bank.Bucket] = new(N: 5, R: 3, W: 3) } },
        }),
    };

    public static void ReadAtFurtherOwner(RacingCluster cluster) => ReadAtFurtherOwner(cluster, losesCopy: false);

    public static void ReadAtFurtherOwnerThatMissedCopy(RacingCluster cluster) => ReadAtFurtherOwner(cluster, losesCopy: true);

    /// <summary>A few appends make a long string, whose entries have only its edits.</summary>
    public static WorldSeams WithEarlyEdits(WorldSeams seams) => seams with
    {
        ActorPlans = options => seams.ActorPlans(options with
        {
            Replica = options.Replica with
            {
                Pages = options.Replica.Pages with { Shape = options.Replica.Pages.Shape with { InlineBytesMax = ShortStringBytesMax } },
            },
        }),
    };

    /// <summary>A plain write replaces a string on the followers. The leader misses it, commits an edit of that string, and dies.</summary>
    public static void KillLeaderAfterEditOfReplacedString(RacingCluster cluster)
    {
        (SimNode leader, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        Action replace = WriteLongString(cluster, follower);
        cluster.Network.Loses = (from, to, part) => (from == leader.Id || to.Node == leader.Id) && part is not RaftMessage;
        replace();
        Booking edit = cluster.Succeed(cluster.Command(leader, cluster.A, Append));
        cluster.Kill(leader);
        ExpectSibling(cluster, follower, edit);
    }

    /// <summary>A plain write replaces a string on all owners, while the entry with its edit waits for a majority.</summary>
    public static void ReplaceStringBeforeEditCommits(RacingCluster cluster)
    {
        (SimNode leader, SimNode follower) = (cluster.LeaderOf(cluster.A), cluster.FollowersOf(cluster.A)[0]);
        Action replace = WriteLongString(cluster, follower);
        cluster.Network.Loses = static (_, _, part) => part is AppendRequest;
        Booking edit = cluster.Command(leader, cluster.A, Append);
        cluster.Pass(seconds: 0.01);
        replace();
        cluster.Network.Loses = null;
        ExpectSibling(cluster, follower, cluster.Succeed(edit));
    }

    // Both followers have the plain write, and the leader lacks it. The reply of the append has the length that it has found.
    private static void AppendAfterPlainWrite(RacingCluster cluster, SimNode origin)
    {
        (SimNode leader, SimNode follower) = (cluster.LeaderOf(Ordinary), cluster.FollowersOf(Ordinary)[0]);
        cluster.Network.Loses = (_, to, _) => to.Node == leader.Id && to.Role is not (ActorRole.Groups or ActorRole.Request);
        cluster.Succeed(cluster.PlainWrite(follower, Ordinary));
        cluster.Succeed(cluster.Command(origin, Ordinary, Append));
    }

    // The cluster has long been quiet when the voters die, so each owner must have the last write. The read asks all living owners.
    private static void ReadAtFurtherOwner(RacingCluster cluster, bool losesCopy)
    {
        SimNode leader = cluster.LeaderOf(Ordinary);
        SimNode[] voters = [leader, .. cluster.FollowersOf(Ordinary)];
        SimNode further = cluster.World.Members.Except(voters).First();
        cluster.Succeed(cluster.PlainWrite(leader, Ordinary));
        cluster.Pass(seconds: 1);
        cluster.Network.Loses = (_, _, part) => losesCopy && part is ReplicaMergeRequest;
        cluster.Succeed(cluster.Command(leader, Ordinary, Append));
        cluster.Pass(seconds: 1);
        cluster.Network.Loses = null;
        cluster.Pass(seconds: 30);
        cluster.Kill(voters);
        cluster.Pass(seconds: 1);
        cluster.Succeed(cluster.PlainRead(further, Ordinary, r: 1));
    }

    /// <returns>Begins a plain write that has read the string, and gives it time to reach the replicas.</returns>
    private static Action WriteLongString(RacingCluster cluster, SimNode node)
    {
        for (int append = 0; append * cluster.A.EntryLength <= ShortStringBytesMax; append++)
            cluster.Succeed(cluster.Command(node, cluster.A, Append));
        cluster.Pass(seconds: 1);
        Message? read = null;
        Send(to => new GatewayGetRequest(cluster.A.Key, RequestOptions.Default, to), reply => read = reply);
        var put = new PutRequest("plain"u8.ToArray(), Context: read.ShouldBeOfType<GetResponse>().Result.Value.Context);
        return () => Send(to => new GatewayPutRequest(cluster.A.Key, put, new() { KeepsSiblings = true }, to), static _ => { });

        void Send(Func<Address, Message> request, Action<Message?> answered)
        {
            cluster.World.Calls.Ask(node, new Address(node.Id, ActorRole.Gateway, 0), request, TimeSpan.TicksPerMinute, answered);
            cluster.Pass(seconds: 0.05);
        }
    }

    // The plain write has not seen the edit, so it must not replace it.
    private static void ExpectSibling(RacingCluster cluster, SimNode node, Booking edit)
    {
        cluster.Network.Loses = null;
        cluster.Pass(seconds: 5);
        Booking read = cluster.Succeed(cluster.PlainRead(node, cluster.A, r: 2));
        if (!read.Steps[0].Found!.Contains(edit.Number))
            cluster.World.Fail(new AcknowledgedWriteChecker().Promise, $"{read} lacks {edit}");
    }
}
