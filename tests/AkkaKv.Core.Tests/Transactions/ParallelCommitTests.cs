using AkkaKv.Api;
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

public sealed class ParallelCommitTests
{
    private const string Both = "incr k;incr b";
    private const string TenSets = "!set k 1;!set a# 1;!set b# 1;!set c# 1;!set d# 1;!set e# 1;!set f# 1;!set g# 1;!set h# 1;!set i# 1";

    private TestWorld _world = null!;
    private TestPrograms _programs = null!;

    public ParallelCommitTests() => Found(nodes: 3);

    private NodeId Primary => _world.CandidatesOf(OrderWorld.Key)[0];

    private NodeId Other => _world.CandidatesOf(OrderWorld.Key)[2];

    [Theory]
    [InlineData(TenSets, 3)]
    [InlineData(Both, 3)]
    [InlineData("incr k;get b;incr c", 3)]
    [InlineData("incr k;!pexpire k 60000", 2)]
    [InlineData("incr k;!hset new# data x;!lpush waiting 1;!xadd events maxlen 9 * job 1", 3)]
    public void A_transaction_through_another_node_than_the_primary_takes_few_round_trips(string script, int roundTrips)
    {
        _programs.Run(Other, script);
        _programs.Run(Other, script);
        _programs.Delays = (from, to, _) => from.Node != to.Node;

        (List<string> result, int hops) = (_programs.Start(Other, script.Replace('#', '2')), 0);
        for (; result.Count == 0 && hops < 40; hops++)
            _programs.Release();

        hops.ShouldBe(2 * roundTrips);
    }

    [Fact]
    public void An_attempt_that_is_aborted_while_another_node_has_it_takes_no_key_afterwards()
    {
        _programs.Run(Other, Both).ShouldBe("2,2");
        _programs.Delays = (_, _, message) => message is ProgramRequest;
        List<string?> ended = [];
        _programs.Attempt(Other, Both, isRepeated: false, ended.Add);
        _world.Run();
        ulong number = _world.Trace.Select(sent => sent.Message).OfType<TransactionRequest>().Last().Attempt.Number;
        var origin = new Address(Other, ActorRole.Transactions, 0);
        _world.Trace.Clear();

        _world.Post(origin, new TransactionAborted(number));
        _world.Post(origin, new ProgramResponse(number, ProgramState.Declined, Result: default, _world.Now));
        _world.Advance(TimeSpan.FromSeconds(1));

        ended.ShouldBe([null]);
        _world.Trace.Where(sent => sent.Message is StepsRequest).ShouldBeEmpty();
    }

    [Fact]
    public void Commands_on_the_keys_of_the_executor_take_no_step_whatever_their_size()
    {
        _programs.Run(Primary, $"hset h large {new string('x', 5000)}");
        _world.Trace.Clear();

        _programs.Run(Other, "hlen h;hset h f 1;hincrby h f 2;incr new1;hget h f;get new1").ShouldBe("1,1,3,1,3,1");

        _world.Trace.ShouldNotContain(sent => VerbOf(sent.Message) == TransactionVerb.Run || sent.Message is GatewayOperationRequest);
        _programs.Run(Other, "hget h f;get new1").ShouldBe("3,1");
    }

    [Theory]
    [InlineData(TransactionVerb.Hold)]
    [InlineData(TransactionVerb.Prepare)]
    [InlineData(TransactionVerb.Apply)]
    public void The_keys_of_one_primary_share_the_message_of_a_step(TransactionVerb verb)
    {
        Found(nodes: 5);
        _world.SplitsSteps = false;

        _programs.Run(Primary, string.Join(';', Enumerable.Range(0, 40).Select(at => $"!set route{at} 2")));

        var batches = _world.Trace.Where(sent => VerbOf(sent.Message) == verb).ToArray();
        batches.Length.ShouldBeInRange(2, 5);
        batches.Select(sent => sent.To).ShouldBeUnique();

        // The coordinator holds the keys of its own event loop without a message.
        int own = _world.Trace.Where(sent => sent.To.Node == sent.From.Node && VerbOf(sent.Message) == TransactionVerb.Prepare).Sum(KeysOf);
        own.ShouldBePositive();
        batches.Sum(KeysOf).ShouldBe(verb == TransactionVerb.Hold ? 40 - own : 40);

        static int KeysOf((Address, Address, Message Message) sent) => ((StepsRequest)sent.Message).Steps.Count(step => !step.Key.IsDecision);
    }

    [Theory]
    [InlineData(typeof(StepsRequest))]
    [InlineData(typeof(StepsResponse))]
    public void A_transaction_has_one_effect_whichever_batch_of_steps_is_late(Type kind)
    {
        for (int late = 0, sent = 1; late < sent; late++)
        {
            Found(nodes: 5);
            (sent, _world.SplitsSteps) = (0, false);
            _programs.Delays = (from, to, message) => from.Node != to.Node && message.GetType() == kind && sent++ == late;

            _programs.Run(Other, "incr route0;incr route1;incr route2;incr route3").ShouldBe("2,2,2,2", $"batch {late}");
            Resume();

            sent.ShouldBeGreaterThan(2);
            _programs.Run(Other, "get route0;get route1;get route2;get route3").ShouldBe("2,2,2,2", $"batch {late}");
        }
    }

    [Fact]
    public void A_node_that_has_run_for_long_does_not_take_a_new_transaction_for_an_idle_one()
    {
        _world.Advance(TimeSpan.FromSeconds(80));
        var transaction = new TestTransaction(_world, Primary, "db0", 1);
        transaction.Start(TransactionAction.Begin).Finish().ShouldBe("");

        _world.Advance(TimeSpan.FromMilliseconds(100));

        transaction.Commit("incr k", "incr b").ShouldBe("2,2");
    }

    [Fact]
    public void A_commit_waits_for_one_round_of_syncs()
    {
        _programs.Delays = (_, _, message) => message is StoreWriteRequest;
        List<string> result = _programs.Start(Other, Both);
        result.ShouldBeEmpty();

        _programs.Release();

        result.ShouldBe(["2,2"]);
    }

    [Fact]
    public void The_transactions_of_all_nodes_share_a_commit_and_each_has_its_events()
    {
        _programs.Delays = (_, _, message) => message is StoreWriteRequest;
        List<string>[] results = [.. Enumerable.Range(0, 31).Select(at => _programs.Start(_world.Nodes[at % 3], Both))];

        Resume();

        results.Select(_programs.Finish).ShouldBe(Enumerable.Range(2, 31).Select(count => $"{count},{count}"));
        _world.Trace.Count(sent => VerbOf(sent.Message) == TransactionVerb.Stage).ShouldBe(2);
        _programs.Changes.Count.ShouldBe(2 * 31);
    }

    [Fact]
    public void A_blocked_client_comes_before_the_next_member_of_a_group()
    {
        TestTransaction blocked = new TestTransaction(_world, Other, "db0", 1).Block("lpop q");
        _programs.Delays = (_, _, message) => message is StoreWriteRequest;
        List<string>[] results = [.. new[] { Both, "incr k;llen q", "incr k;rpush q x", "incr k;lpop q" }.Select(one => _programs.Start(Other, one))];

        Resume();

        (blocked.Finish(), blocked.Execute("lpop q")).ShouldBe(("", "x"));
        results.Select(_programs.Finish).ShouldBe(["2,2", "3,0", "4,1", "5,"]);
        _world.Trace.Count(sent => VerbOf(sent.Message) == TransactionVerb.Stage).ShouldBe(3);
    }

    [Theory]
    [InlineData(3, Both, "2,2")]
    [InlineData(5, Both, "2,2")]
    [InlineData(3, "incr k;get b", "2,1")]
    public void A_client_gets_its_reply_and_one_effect_whenever_the_primary_dies(int nodes, string script, string expected)
    {
        for (int last = 0, sent = 1; last < sent; last++)
        {
            Found(nodes);
            (sent, NodeId dying) = (0, Primary);
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying) && sent++ >= last;
            List<string> result = _programs.Start(Other, script);
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying);
            Array.ForEach([.. _world.Nodes.Where(node => node != dying)], node => _world.Disconnect(node, dying));

            _programs.Finish(result).ShouldBe(expected, $"after {last} messages");
            _programs.Run(Other, "get k;get b").ShouldBe(expected, $"after {last} messages");
        }
    }

    [Fact]
    public void An_origin_learns_of_its_commit_from_a_record_that_was_used_again()
    {
        _programs.Delays = (_, _, message) => message is ProgramResponse;
        List<string> result = _programs.Start(Other, Both);

        _programs.Run(Primary, Both).ShouldBe("3,3");

        (_programs.Finish(result), _programs.Run(Primary, Both)).ShouldBe(("2,2", "4,4"));
    }

    [Theory]
    [InlineData(Both, "2,2", "2")]
    [InlineData("incr k", "Indeterminate", "1")]
    public void A_program_that_arrives_after_its_origin_has_given_up_has_no_effect(string script, string reply, string count)
    {
        _programs.Delays = (_, _, message) => message is ProgramRequest;
        _programs.Run(Other, script).ShouldBe(reply);

        Resume();

        _programs.Run(Other, "get k").ShouldBe(count);
    }

    [Fact]
    public void An_intent_that_recovery_has_found_missing_never_arrives()
    {
        var late = new TestTransaction(_world, Other, "db0", 1);
        late.Run("incr k", "incr b");
        _programs.Delays = (_, _, message) => VerbOf(message) == TransactionVerb.Prepare && $"{StepOf(message)!.Key}" == "db0/b";
        late.Start(TransactionAction.Commit);
        var staged = (TransactionOperation)StepOf(_world.Trace.Single(sent => VerbOf(sent.Message) == TransactionVerb.Stage).Message)!.Operation;
        _world.Post(new Address(Primary, ActorRole.Transactions, 0), new IntentAbandoned(staged.Keys[0], staged.Decision));
        _world.Advance(TimeSpan.FromMilliseconds(100));

        Resume();

        (late.Finish(), _programs.Run(Other, "get k;get b")).ShouldBe(("PreconditionFailed", "1,1"));
    }

    [Fact]
    public void Reads_and_unordered_writes_follow_an_acknowledged_transaction_that_is_not_applied_yet()
    {
        _programs.Delays = (_, _, message) => VerbOf(message) == TransactionVerb.DecideCommit;
        _programs.Run(Other, "set k 2;set b 2").ShouldBe("OK,OK");
        ulong command = _world.StartAll(Other, "get k");
        ulong read = _world.Ask(Other, to => new GatewayGetRequest(OrderWorld.Key, RequestOptions.Default, to));
        ulong delete = _world.Ask(Other, to => new GatewayDeleteRequest(EntryKey.FromText("db0", "b"), null, RequestOptions.Default, to));

        Resume();

        _world.FinishAll(command).ShouldBe(["2"]);
        _world.Wait<GetResponse>(read).Result.Value.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe([.. "2"u8]);
        _world.Wait<PutResponse>(delete).Result.Error.ShouldBeNull();
        _programs.Run(Other, "exists b").ShouldBe("0");
    }

    [Fact]
    public void A_delete_that_overtakes_the_edit_of_a_long_string_leaves_no_fragment()
    {
        _programs.Run(Primary, $"set b {new string('v', 100_000)}");
        _programs.Delays = (_, _, message) => VerbOf(message) == TransactionVerb.DecideCommit;
        _programs.Run(Other, "incr k;append b x").ShouldBe("2,100001");

        // An unordered delete passes the primary.
        ulong delete = _world.Ask(Primary, to => new GatewayDeleteRequest(EntryKey.FromText("db0", "b"), null, OrderWorld.Unordered with { W = 1 }, to));
        _world.Wait<PutResponse>(delete).Result.Error.ShouldBeNull();
        Resume();

        _programs.Run(Other, "get k;strlen b").ShouldBe("2,0");
    }

    [Fact]
    public void The_event_of_a_transaction_has_the_context_of_the_applied_value()
    {
        _programs.Run(Other, "set k new;set b new");

        _programs.Changes[0].Receipt!.Context.ShouldBe(_world.Get(Other, OrderWorld.Key).Value.Context);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(63)]
    public void A_WATCH_sees_the_unsent_writes_of_its_group(int writes)
    {
        string watched = _programs.Run(Primary, "kv.version k");

        string found = _programs.Run(Primary, string.Concat(Enumerable.Repeat("!incr k;", writes)) + "kv.version k");

        found.ShouldNotBe(watched);
        found.ShouldBe(_programs.Run(Primary, "kv.version k"));
    }

    [Fact]
    public void A_staged_record_keeps_its_bytes()
    {
        byte[] stored = Convert.FromHexString("0300E807020700000000000000040105036462306B");

        DecisionRecord record = DecisionRecord.Decode(stored)!;

        (record.Stages(new DecisionId(9, 2)), record.IsCommitted, record.Staged, $"{record.Keys[0]}").ShouldBe((true, false, new StagedCommit(7, 4), "db0/k"));
        record.Encode().ToArray().ShouldBe(stored);
    }

    private static OrderRequest? StepOf(Message message) => message as OrderRequest ?? (message as StepsRequest)?.Steps[0];

    private static TransactionVerb? VerbOf(Message message) => (StepOf(message)?.Operation as TransactionOperation)?.Verb;

    private void Found(int nodes)
    {
        _world = OrderWorld.Of(nodes);
        _programs = new TestPrograms(_world);
        foreach (NodeId node in _world.Nodes)
            _world.RunAll(node, [.. Enumerable.Range(0, 40).Select(at => $"set route{at} 1")]);
        _programs.Run(Primary, Both).ShouldBe("1,1");
        _programs.Changes.Clear();
        _world.Trace.Clear();
    }

    private void Resume()
    {
        _programs.Delays = (_, _, _) => false;
        _programs.Release();
    }
}
