using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;
using AkkaKv.Core.Transactions;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class LeaderTests
{
    private static readonly StoreKey Stored = StoreKey.Of("db0", "k"u8);

    private readonly OriginWorld _cluster = new(nodes: 3);

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf("k");

    private NodeId[] Followers => [.. World.Nodes.Except([Leader])];

    private LogEntry[] Entries => [.. World.Trace.Where(sent => sent.To.Node == Followers[0]).Select(sent => sent.Message)
        .SelectMany(RaftMessagesOf).OfType<AppendRequest>().SelectMany(append => append.Entries).DistinctBy(entry => entry.Id)];

    [Fact]
    public void A_transaction_of_one_group_is_one_entry_with_each_key_once()
    {
        _cluster.Begin(Leader).Execute("set a 1", "incr a", "rpush b x", "rpush b y").ShouldBe("OK,2,1,2");

        EntryBody.Decode(Entries.ShouldHaveSingleItem().Body)!.Writes.Select(write => write.Key.ToString()).ShouldBe(["db0/a", "db0/b"]);
    }

    [Fact]
    public void Reads_change_no_key_while_a_node_is_down()
    {
        World.RunAll(Leader, "set k 1", "hset h f v");
        _cluster.Kill(Followers[1]);
        World.Advance(TimeSpan.FromSeconds(2));
        World.Trace.Clear();
        int writes = World.Stores[Leader].Writes;

        World.RunAll(Followers[0], "get k", "hget h f", "get absent").ShouldBe(["1", "v", ""]);
        World.RunAll(Leader, "get k").ShouldBe(["1"]);

        Entries.ShouldBeEmpty();
        World.Stores[Leader].Writes.ShouldBe(writes);
    }

    [Fact]
    public void A_read_at_a_cut_off_leader_returns_no_old_value()
    {
        World.RunAll(Leader, "set k old");
        World.Loses = (from, to, _) => from.Node != to.Node && (from.Node == Leader || to.Node == Leader);
        World.RunAll(Followers[0], "set k new").ShouldBe(["OK"]);

        World.RunAll(Leader, "get k").ShouldNotContain("old");
    }

    [Fact]
    public void A_replica_answers_a_plain_read_only_after_it_has_applied_the_entry_of_its_key()
    {
        World.Loses = (_, to, message) => to.Node == Followers[0] && RaftMessagesOf(message).Any(one => one is Heartbeat);
        World.RunAll(Leader, "set k 1").ShouldBe(["OK"]);

        ulong read = World.Ask(ReplicaAt(Followers[0]), replyTo => new ReplicaReadRequest(Stored, Ticket: 0, replyTo));
        World.Run();
        World.Reply<ReplicaReadResponse>(read).ShouldBeNull();
        World.Loses = (_, _, _) => false;

        World.Wait<ReplicaReadResponse>(read).Object.ToArray().ShouldBe(World.Stores[Leader].Object(Stored).ToArray());
    }

    [Fact]
    public void A_follower_that_has_long_lost_its_leader_delays_no_scan_and_no_plain_write()
    {
        (NodeId leader, NodeId cut) = (Leader, Followers[0]);
        World.Loses = (_, to, message) => to.Node == cut && RaftMessagesOf(message).Any(one => one is Heartbeat);
        World.RunAll(leader, "set k 1").ShouldBe(["OK"]);
        World.Loses = (from, to, _) => (from.Node, to.Node) == (leader, cut) || (from.Node, to.Node) == (cut, leader);
        World.Disconnect(leader, cut);
        World.Advance(TimeSpan.FromSeconds(3));
        ulong first = Core.Ring.Token.FirstOf(World.Ring.PartitionOf(Stored), World.Ring.Partitions).Value;
        var content = new ValueContent("2"u8.ToArray(), null, WrittenAtMillis: 1);

        ulong scan = World.Ask(ReplicaAt(cut), to => new ReplicaScanRequest("db0", first, 0, to, World.Ring.Epoch));
        ulong put = World.Ask(ReplicaAt(cut), to => new ReplicaPutRequest(Stored, VersionVector.Empty, content, true, 0, to));
        World.Advance(TimeSpan.FromMilliseconds(100));

        World.Reply<ReplicaScanResponse>(scan).ShouldNotBeNull();
        World.Reply<ReplicaPutResponse>(put).ShouldNotBeNull();
    }

    [Fact]
    public void A_replica_that_never_learns_the_fate_of_an_entry_answers_as_doubtful()
    {
        World.Loses = (from, to, message) => from.Node != to.Node && !RaftMessagesOf(message).Any(one => one is AppendRequest);
        World.StartAll(Leader, "set k 1");
        World.Run();

        ulong read = World.Ask(ReplicaAt(Followers[0]), replyTo => new ReplicaReadRequest(Stored, Ticket: 0, replyTo));
        World.Advance(2 * LogTails.Patience);

        ReplicaReadResponse response = World.TakeReply<ReplicaReadResponse>(read);
        (response.Object.IsEmpty, response.Completeness).ShouldBe((true, Completeness.Doubtful));
    }

    [Fact]
    public void A_change_of_a_paged_value_is_applied_although_a_plain_write_has_replaced_its_base_everywhere()
    {
        World.RunAll(Leader, $"hset k {string.Join(' ', Enumerable.Range(0, 300).Select(at => $"f{at} {new string('v', 100)}"))}");
        World.Advance(TimeSpan.FromSeconds(2));
        ObjectHead.NeedsPages(World.Stores[Leader].Object(Stored)).ShouldBeTrue();
        World.Loses = (_, _, message) => message is RaftEnvelopes;
        ulong change = World.StartAll(Leader, "hset k new 1");
        World.Run();

        foreach (NodeId node in World.Nodes)
        {
            var content = new ValueContent("plain"u8.ToArray(), null, WrittenAtMillis: 1);
            ulong put = World.Ask(ReplicaAt(node), to => new ReplicaPutRequest(Stored, VersionVector.Empty, content, true, 0, to));
            World.Wait<ReplicaPutResponse>(put).Outcome.ShouldBe(ReplicaOutcome.Done);
        }

        World.Loses = (_, _, _) => false;
        World.FinishAll(change).ShouldBe(["1"]);
        World.Advance(TimeSpan.FromSeconds(1));

        World.Trace.Select(sent => sent.Message).OfType<WriteRefused>().ShouldBeEmpty();
        World.Nodes.Select(BallotAt).Distinct().ShouldHaveSingleItem().ShouldBe(EntryBody.Decode(Entries[^1].Body)!.LastBallot);
    }

    [Fact]
    public void A_transaction_hides_its_changes_and_keeps_writers_waiting()
    {
        World.RunAll(Leader, "set k 1");
        TestTransaction open = _cluster.Begin(Followers[0]);
        open.Run("incrby k 10").ShouldBe("11");

        World.RunAll(Followers[1], "get k").ShouldBe(["1"]);
        ulong write = World.StartAll(Followers[1], "incr k");
        World.Advance(TimeSpan.FromMilliseconds(100));
        World.Reply<GatewayRunResponse>(write).ShouldBeNull();
        open.Commit();

        World.FinishAll(write).ShouldBe(["12"]);
    }

    [Fact]
    public void A_key_counts_once_against_the_limit_of_a_transaction()
    {
        var cluster = new OriginWorld(nodes: 3, limits: TransactionLimits.Largest with { Keys = 1 });
        TestTransaction open = cluster.Begin(cluster.LeaderOf("k"));

        open.Run("incr k").ShouldBe("1");
        open.Run("incr k").ShouldBe("2");
        open.Commit();

        cluster.World.RunAll(cluster.LeaderOf("k"), "get k").ShouldBe(["2"]);
    }

    [Fact]
    public void Of_two_transactions_that_wait_for_each_other_one_commits()
    {
        (TestTransaction older, TestTransaction younger) = (_cluster.Begin(Followers[0]), _cluster.Begin(Followers[1]));
        older.Run("set a old");
        younger.Run("set b young");

        younger.Start(TransactionAction.Run, "set a young");
        older.Run("set b old").ShouldBe("OK");
        older.Commit();

        younger.Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.PreconditionFailed);
        World.RunAll(Leader, "get a", "get b").ShouldBe(["old", "old"]);
    }

    [Fact]
    public void The_holds_of_an_unreachable_coordinator_end()
    {
        _cluster.Begin(Followers[0]).Run("set k lost");
        _cluster.Kill(Followers[0]);

        World.RunAll(Leader, "incr k").ShouldBe(["1"]);
    }

    private static IEnumerable<RaftMessage> RaftMessagesOf(Message message) =>
        (message as RaftEnvelopes)?.Envelopes.Select(envelope => envelope.Message) ?? [];

    private Address ReplicaAt(NodeId node) => new(node, ActorRole.Replica, (ulong)World.Ring.PartitionOf(Stored));

    private ulong BallotAt(NodeId node) => ObjectHead.TryDecode(World.Stores[node].Object(Stored), out ObjectHead head) ? head.Set.Ballot : 0;
}
