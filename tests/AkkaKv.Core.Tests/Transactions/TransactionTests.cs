using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Transactions;

public sealed class TransactionTests
{
    private readonly TestWorld _world = OrderWorld.Of(3);
    private string _bucket = "db0";
    private ulong _attempts;

    public static TheoryData<string> Buckets => ["db0", "strong:db16"];

    private NodeId Primary => _world.CandidatesOf(OrderWorld.Key)[0];

    private NodeId Other => _world.CandidatesOf(OrderWorld.Key)[2];

    [Theory]
    [InlineData("get a;get b", 0)]
    [InlineData("get a;incr b;incr b", 1)]
    [InlineData("incr a;incr b;incr a;get c", 6)]
    public void A_written_key_and_the_decision_cost_two_writes_each_but_a_single_key_only_one(string lines, int writes)
    {
        Begin().Commit("incr a", "incr b", "incr c");
        _world.Trace.Clear();

        Begin().Commit(lines.Split(';'));

        _world.Trace.Count(sent => sent.Message is StoreWriteRequest).ShouldBe(3 * writes);
    }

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
        (TestTransaction older, TestTransaction younger) = (Begin(), Begin(Primary));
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
        TestTransaction younger = Begin(Primary).Start(TransactionAction.Run, "incr a", "incr b");

        older.Commit("incr b").ShouldBe("1");

        younger.Finish().ShouldBe("2,2");
    }

    [Theory]
    [InlineData("db0", TransactionVerb.Prepare, ",")]
    [InlineData("db0", TransactionVerb.Stage, ",")]
    [InlineData("db0", TransactionVerb.DecideCommit, "1,x y")]
    [InlineData("db0", TransactionVerb.Apply, "1,x y")]
    [InlineData("strong:db16", TransactionVerb.DecideCommit, ",")]
    [InlineData("strong:db16", TransactionVerb.Apply, "1,x y")]
    public void The_next_client_settles_the_keys_of_a_dead_coordinator(string bucket, TransactionVerb lost, string values)
    {
        _bucket = bucket;
        Abandon(lost, "incr a", "rpush b x y");

        Begin(Primary).Commit("get a", "lrange b 0 -1").ShouldBe(values);
    }

    [Theory, MemberData(nameof(Buckets))]
    public void All_holds_of_an_unreachable_coordinator_lapse_together_although_no_client_waits(string bucket)
    {
        _bucket = bucket;
        Abandon(TransactionVerb.Apply, [.. "abcdefgh".Select(key => $"incr {key}")]);
        _world.Trace.Clear();

        _world.Advance(TimeSpan.FromSeconds(1.5));

        int asked = _world.Trace.Count(sent => sent.Message is IntentAbandoned);
        asked.ShouldBe("abcdefgh".Count(key => _world.CandidatesOf(EntryKey.FromText(bucket, $"{key}"))[0] != Other));
        asked.ShouldBeGreaterThan(1);
    }

    [Theory, MemberData(nameof(Buckets))]
    public void A_settlement_that_the_store_refuses_is_repeated_only_after_a_pause(string bucket)
    {
        _bucket = bucket;
        CommitUntil(TransactionVerb.Apply, "incr a", "incr b");
        Array.ForEach(_world.Nodes, node => _world.Stores[node].WriteOutcome = StoreOutcome.Busy);
        _world.Split(Other);
        int settlements = 0;
        Func<Address, Address, Message, bool> split = _world.Loses;
        _world.Loses = (from, to, message) => split(from, to, message) || (message is IntentAbandoned && ++settlements > 1_000);
        Begin(Primary).Start(TransactionAction.Execute, "incr a");
        _world.Advance(TimeSpan.FromSeconds(3));

        settlements.ShouldBeInRange(1, 400);

        Array.ForEach(_world.Nodes, node => _world.Stores[node].WriteOutcome = StoreOutcome.Done);
        Begin(Primary).Commit("get b").ShouldBe("1");
    }

    [Theory]
    [InlineData(1)]
    [InlineData(int.MaxValue)]
    public void An_acknowledged_commit_takes_effect_although_its_applications_were_lost(int losses)
    {
        _world.Loses = (_, _, message) => TestTransaction.VerbSentBy(message) == TransactionVerb.Apply && losses-- > 0;
        TestTransaction transaction = Begin();
        transaction.Run("incr a", "incr b");
        transaction.Start(TransactionAction.Commit);
        _world.Advance(TimeSpan.FromSeconds(20));

        transaction.Finish().ShouldBe("");

        losses = 0;
        Begin().Commit("get a", "get b").ShouldBe("1,1");
    }

    [Fact]
    public void A_coordinator_learns_its_outcome_after_the_decision_was_out_of_reach_for_ten_seconds()
    {
        _bucket = "strong:db16";
        TestTransaction first = CommitUntilDecision("incr a", "incr b");
        first.HasResponse.ShouldBeFalse();
        _world.Advance(TimeSpan.FromSeconds(10));

        _world.Loses = (_, _, _) => false;

        (first.Finish(), Begin().Commit("get a", "get b")).ShouldBe(("", "1,1"));
    }

    [Fact]
    public void The_next_transaction_runs_during_a_commit_and_its_intents_share_the_writes_of_that_commit()
    {
        TestTransaction first = CommitUntilDecision("incr a", "rpush b x");
        _world.Advance(TimeSpan.FromSeconds(1.5));
        TestTransaction next = Successor();
        next.Run("incr a", "rpush b y").ShouldBe("2,2");
        _world.Trace.Clear();
        next.Start(TransactionAction.Commit);
        _world.Advance(TimeSpan.FromMilliseconds(100));

        _world.Loses = (_, _, _) => false;

        (first.Finish(), next.Finish()).ShouldBe(("", ""));
        _world.Advance(TimeSpan.FromSeconds(3));
        _world.Trace.Count(sent => sent.Message is StoreWriteRequest { Key.Bucket: "db0" }).ShouldBe(3 * 2 * 2);
        Begin().Commit("get a", "lrange b 0 -1").ShouldBe("2,x y");
    }

    [Theory]
    [InlineData("get a")]
    [InlineData("incr a")]
    [InlineData("get a;incr c")]
    [InlineData("incr a;incr c")]
    public void A_transaction_that_has_seen_the_changes_of_an_aborted_one_aborts_too(string lines)
    {
        TestTransaction first = Begin(), next = Successor();
        first.Run("incrby a 10", "set b text");
        _world.Loses = (_, _, message) => StepOf(message) is { Operation: TransactionOperation { Verb: TransactionVerb.Prepare } } step
            && $"{step.Key}" == "db0/b";
        first.Start(TransactionAction.Commit);
        next.Run(lines.Split(';')).ShouldMatch("^1[01]");
        first.Finish().ShouldBe("QuorumNotReached");

        next.Start(TransactionAction.Commit).Finish().ShouldBe("PreconditionFailed");

        Begin().Commit("get a", "get c").ShouldBe(",");
    }

    [Fact]
    public void A_quorum_read_returns_a_committed_intent()
    {
        Abandon(TransactionVerb.Apply, "set k new", "set b new");

        ulong read = _world.Ask(Primary, to => new GatewayGetRequest(OrderWorld.Key, RequestOptions.Default, to));

        _world.Wait<GetResponse>(read).Result.Value.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe([.. "new"u8]);
    }

    [Fact]
    public void A_settled_pop_takes_its_own_element_and_not_one_that_was_pushed_without_an_order_since()
    {
        Begin().Execute("rpush k x y");
        Abandon(TransactionVerb.Apply, "lpop k", "set b x");
        PutRequest push = new Update().Insert("/0", "unordered").ToPut();
        _world.Wait<PutResponse>(_world.Ask(Primary, to => new GatewayPutRequest(OrderWorld.Key, push, RequestOptions.Default, to)));

        Begin(Primary).Execute("lrange k 0 -1").ShouldBe("unordered y");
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
        Begin(Primary).Start(TransactionAction.Run, "incr a");

        _world.Advance(TimeSpan.FromSeconds(8));

        slow.Commit("incr a", "incr b").ShouldBe("2,1");
    }

    [Theory, MemberData(nameof(Buckets))]
    public void Blocked_clients_of_all_nodes_are_served_in_their_order_before_the_writer_gets_its_reply(string bucket)
    {
        _bucket = bucket;
        Array.ForEach(_world.Nodes, node => Begin(node).Execute("lpop q"));
        TestTransaction[] blocked = [.. _world.Nodes.Concat(_world.Nodes).Select(node => Begin(node).Block("lpop q"))];
        _world.Advance(TimeSpan.FromSeconds(5));
        blocked[1].Abort();

        TestTransaction writer = Begin().Start(TransactionAction.Execute, "rpush q 0 2 3"), later = Begin().Start(TransactionAction.Execute, "lpop q");

        foreach (int next in new[] { 0, 2, 3 })
        {
            blocked[next].Finish().ShouldBe("");
            writer.HasResponse.ShouldBeFalse();
            blocked[next].Execute("lpop q").ShouldBe($"{next}");
        }

        (writer.Finish(), later.Finish(), blocked[4].HasResponse).ShouldBe(("3", "", false));
    }

    [Fact]
    public void An_element_is_not_lost_to_the_blocked_client_of_a_dead_node()
    {
        Begin().Block("lpop q");
        TestTransaction alive = Begin(Primary).Block("lpop q");
        _world.Split(Other);

        Begin(Primary).Execute("rpush q x").ShouldBe("1");

        (alive.Finish(), alive.Execute("lpop q")).ShouldBe(("", "x"));
    }

    [Fact]
    public void Stored_intents_and_decisions_keep_their_bytes()
    {
        const string intent = "0101E807090000000000000002010001020364656C016B0000000000000000", decision = "0201E807020105036462306B";

        (Intent one, DecisionRecord other) = (Intent.Decode(BytesOf(intent))!, DecisionRecord.Decode(BytesOf(decision))!);

        (one.Decision, one.NowMillis, one.Commands[0].Deletes).ShouldBe((new DecisionId(9, 2), 1000, true));
        (other.Commits(one.Decision), $"{other.Keys[0]}").ShouldBe((true, "db0/k"));
        one.Encode().ToArray().ShouldBe(BytesOf(intent));
        other.Encode().ToArray().ShouldBe(BytesOf(decision));

        static byte[] BytesOf(string hex) => Convert.FromHexString(hex);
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

    [Fact]
    public void A_peek_at_an_intent_whose_settlement_is_lost_ends_with_a_conflict()
    {
        Abandon(TransactionVerb.Apply, "set k new", "set b new");
        Func<Address, Address, Message, bool> isCut = _world.Loses;
        _world.Loses = (from, to, message) => isCut(from, to, message)
            || TestTransaction.VerbSentBy(message) == TransactionVerb.Apply;
        _world.Advance(TimeSpan.FromSeconds(6)); // The hold lapses.
        var attempt = new TransactionAttempt(2, 2, RequestOptions.Default) { IsOptimistic = true };
        TransactionStep[] steps = [new(OrderWorld.Key, OrderWorld.CommandOf("get k"))];

        ulong call = _world.Ask(
            new Address(Primary, ActorRole.Transactions, 0),
            to => new TransactionRequest(attempt, TransactionAction.Run, steps, IsFirst: true, to));

        _world.Wait<TransactionResponse>(call).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.PreconditionFailed);
    }

    private static OrderRequest? StepOf(Message message) => message as OrderRequest ?? (message as StepsRequest)?.Steps[0];

    private void AdoptDefaultLifetime()
    {
        var entry = new BucketEntry(_bucket, Settings: new BucketSettings { DefaultTtl = TimeSpan.FromHours(1) });
        _world.Adopt(_world.Topology with { Epoch = 3, Buckets = new BucketCatalog(3, 1, [entry]) });
        _world.Advance(TimeSpan.FromSeconds(1));
    }

    private TestTransaction Begin(NodeId? node = null) => new(_world, node ?? Other, _bucket, ++_attempts);

    private TestTransaction Successor() => new(_world, Primary, _bucket, ++_attempts, isRepeated: false);

    private TestTransaction CommitUntilDecision(params string[] lines)
    {
        _world.Loses = (_, _, message) => TestTransaction.VerbSentBy(message) == TransactionVerb.DecideCommit;
        TestTransaction transaction = Begin();
        transaction.Run(lines);
        return transaction.Start(TransactionAction.Commit);
    }

    private void Abandon(TransactionVerb lost, params string[] lines)
    {
        CommitUntil(lost, lines);
        _world.Split(Other);
    }

    private void CommitUntil(TransactionVerb lost, params string[] lines)
    {
        _world.Loses = (_, _, message) =>
            TestTransaction.VerbSentBy(message) == lost;
        TestTransaction dying = Begin();
        dying.Run(lines);
        dying.Start(TransactionAction.Commit);
        _world.Advance(TimeSpan.FromMilliseconds(100));

        // The intents and the staged record commit the transaction. Registers take no staged commit here.
        dying.HasResponse.ShouldBe(lost == TransactionVerb.Apply || (lost == TransactionVerb.DecideCommit && _bucket == "db0"));
    }
}
