using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

public sealed class TransactionTests
{
    private readonly TestWorld _world = OrderWorld.Of(3);
    private string _bucket = "db0";
    private ulong _attempts;

    public static TheoryData<string> Buckets => ["db0", "strong:db16"];

    private NodeId Leader => _world.CandidatesOf(OrderWorld.Key)[0];

    private NodeId Other => _world.CandidatesOf(OrderWorld.Key)[2];

    [Fact]
    public void Commands_wait_for_a_holder_and_reads_do_not_see_its_changes()
    {
        TestTransaction holder = Begin();
        holder.Run("set k 10", "set b 1");
        ulong[] calls = [.. Enumerable.Range(0, 3).Select(_ => _world.Start(Other, OrderWorld.CommandOf("incr k")))];
        _world.Get(Other, OrderWorld.Key).Value.Found.ShouldBeFalse();

        holder.Commit();

        calls.Select(_world.Finish).ToArray().ShouldBe(["11", "12", "13"]);
    }

    [Theory, MemberData(nameof(Buckets))]
    public void The_younger_of_two_transactions_that_wait_for_each_other_aborts(string bucket)
    {
        _bucket = bucket;
        (TestTransaction older, TestTransaction younger) = (Begin(), Begin(Leader));
        older.Run("incr a");
        younger.Run("incr b");

        older.Start(TransactionAction.Run, "incr b");

        younger.Run("incr a").ShouldBe("PreconditionFailed");
        older.Finish().ShouldBe("1");
    }

    [Theory, MemberData(nameof(Buckets))]
    public void A_transaction_that_still_waits_for_its_keys_lets_an_older_one_pass_without_a_restart(string bucket)
    {
        _bucket = bucket;
        TestTransaction older = Begin();
        older.Run("incr a");
        TestTransaction younger = Begin(Leader).Start(TransactionAction.Run, "incr a", "incr b");

        older.Commit("incr b").ShouldBe("1");

        younger.Finish().ShouldBe("2,2");
    }

    [Theory, MemberData(nameof(Buckets))]
    public void A_random_pop_removes_the_members_that_its_client_got(string bucket)
    {
        _bucket = bucket;
        Begin().Execute($"sadd s {string.Join(' ', Enumerable.Range(0, 50))}");

        string popped = Begin().Commit("srandmember s 3", "spop s 5", "incr b").Split(',')[1];

        Begin().Execute($"srem s {popped}", "scard s").ShouldBe("0,45");
    }

    [Theory, MemberData(nameof(Buckets))]
    public void A_slow_transaction_keeps_its_keys_while_its_node_lives(string bucket)
    {
        _bucket = bucket;
        TestTransaction slow = Begin();
        slow.Run("incr a");
        Begin(Leader).Start(TransactionAction.Run, "incr a");

        _world.Advance(TimeSpan.FromSeconds(8));

        slow.Commit("incr a", "incr b").ShouldBe("2,1");
    }

    [Theory, MemberData(nameof(Buckets))]
    public void Blocked_clients_of_all_nodes_are_served_in_their_order_before_a_later_command(string bucket)
    {
        _bucket = bucket;
        Array.ForEach(_world.Nodes, node => Begin(node).Execute("lpop q"));
        List<TestTransaction> blocked = [];
        for (int at = 0; at < 6; at++, _world.Advance(TimeSpan.FromMilliseconds(1)))
            blocked.Add(Begin(_world.Nodes[at % 3]).Block("lpop q"));
        _world.Advance(TimeSpan.FromSeconds(5));
        blocked[1].Abort();

        TestTransaction writer = Begin().Start(TransactionAction.Execute, "rpush q 0 2 3"), later = Begin().Start(TransactionAction.Execute, "lpop q");

        foreach (int next in new[] { 0, 2, 3 })
        {
            blocked[next].Finish().ShouldBe("");
            later.HasResponse.ShouldBeFalse();
            blocked[next].Execute("lpop q").ShouldBe($"{next}");
        }

        (writer.Finish(), later.Finish(), blocked[4].HasResponse).ShouldBe(("3", "", false));
    }

    [Fact]
    public void An_element_is_not_lost_to_the_blocked_client_of_a_dead_node()
    {
        Begin().Block("lpop q");
        TestTransaction alive = Begin(Leader).Block("lpop q");
        _world.Split(Other);

        Begin(Leader).Execute("rpush q x").ShouldBe("1");

        (alive.Finish(), alive.Execute("lpop q")).ShouldBe(("", "x"));
    }

    [Fact]
    public void A_PERSIST_in_a_transaction_of_two_keys_overrides_the_default_lifetime()
    {
        AdoptDefaultLifetime();
        Begin().Execute("set a 1");

        Begin().Commit("persist a", "incr b").ShouldBe("1,1");

        Begin().Commit("get a", "ttl a").ShouldBe("1,-1");
    }

    [Fact]
    public void A_bucket_with_a_default_lifetime_hands_out_no_copy()
    {
        AdoptDefaultLifetime();
        Begin().Execute("set a small");

        // Only a dump with the bound of 1024 bytes is a copy.
        Begin().Commit("kv.dump a 1024").ShouldBe("");
        Begin().Commit("kv.dump a 2048").ShouldContain("small");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_node_that_was_removed_or_has_an_old_directory_refuses_transactions(bool isRemoved)
    {
        new TestTransaction(_world, Leader, "db0", number: 1).Execute("incr k").ShouldBe("1");
        _world.Post(new Address(Leader, ActorRole.Gateway, 0), isRemoved ? new RemovalChanged(true) : new DirectoryOutdated());

        KvError? error = new TestTransaction(_world, Leader, "db0", number: 2).Start(TransactionAction.Execute, "incr k").Error;

        (error?.Detail).ShouldBe((isRemoved ? NodeErrors.HasLeft() : NodeErrors.OutdatedDirectory()).Detail);
        _world.Run(Other, "get k").ShouldBe("1");
    }

    [Fact]
    public void Commands_that_would_keep_a_leader_too_long_run_in_several_steps()
    {
        Begin().Execute($"set a {new string('@', 900_000)}");

        string[] replies = Begin().Run([.. Enumerable.Repeat("bitcount a", 400)]).Split(',');

        replies.ShouldBe(Enumerable.Repeat("900000", 400));
    }

    [Fact]
    public void A_node_that_has_run_for_long_does_not_take_a_new_transaction_for_an_idle_one()
    {
        _world.Advance(TimeSpan.FromSeconds(80));
        TestTransaction transaction = Begin();

        transaction.Start(TransactionAction.Begin).Finish().ShouldBe("");
        _world.Advance(TimeSpan.FromMilliseconds(100));

        transaction.Commit("incr k", "incr b").ShouldBe("1,1");
    }

    [Fact]
    public void One_renewal_keeps_all_holds_of_a_transaction()
    {
        TestTransaction holder = Begin();
        holder.Run([.. Enumerable.Range(0, 1000).Select(at => $"incr k{at}")]);
        _world.Trace.Clear();

        _world.Advance(TimeSpan.FromSeconds(10));

        _world.Trace.SelectMany(sent => OriginWorld.TasksOf(sent.Message)).Count(task => task is RenewTask).ShouldBeInRange(4, 10);
        holder.Commit();
    }

    [Fact]
    public void The_holds_of_a_transaction_lapse_when_its_release_is_lost()
    {
        TestTransaction holder = Begin();
        holder.Run("incr a", "incr b");
        _world.Loses = (_, _, message) => OriginWorld.TasksOf(message).Any(task => task is ReleaseTask);

        holder.Abort();
        _world.Advance(2 * RenewTask.Lease);

        _world.RunAll(Leader, "incr a", "incr b").ShouldBe(["1", "1"]);
    }

    private void AdoptDefaultLifetime()
    {
        var entry = new BucketEntry(_bucket, Settings: new BucketSettings { DefaultTtl = TimeSpan.FromHours(1) });
        _world.Adopt(_world.Topology with { Epoch = 3, Buckets = new BucketCatalog(3, 1, [entry]) });
        _world.Advance(TimeSpan.FromSeconds(1));
    }

    private TestTransaction Begin(NodeId? node = null) => new(_world, node ?? Other, _bucket, ++_attempts);
}
