using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>Scripts on keys with different leaders: they share their commits, and use copies of small values.</summary>
public sealed class SharedCommitTests
{
    private OriginWorld _cluster = null!;
    private TestPrograms _programs = null!;
    private string _a = "";
    private string _b = "";
    private string _c = "";

    public SharedCommitTests() => Found();

    private TestWorld World => _cluster.World;

    private NodeId Leader => _cluster.LeaderOf(_a);

    private NodeId Client => _cluster.OtherThanLeadersOf(_a, _b, _c);

    private string Both => $"incr {_a};incr {_b}";

    private int Prepares => _cluster.Sent.Count(task => task is CommitTask { Participants.Length: > 0 });

    [Fact]
    public void The_scripts_that_arrive_during_one_commit_share_the_next()
    {
        List<string>[] results = StartBehindOne([.. Enumerable.Repeat(Both, 30)]);

        Resume();

        results.Select(_programs.Finish).ShouldBe(Enumerable.Range(2, 30).Select(count => $"{count},{count}"));
        (Prepares, _programs.Changes.Count).ShouldBe((2, 2 * 31));
    }

    [Fact]
    public void The_dropped_replies_of_all_sharers_cost_one_round()
    {
        List<string>[] results = StartBehindOne([.. Enumerable.Range(0, 20).Select(at => $"incr {_a};!set new{at} x")]);

        Resume();

        results.Select(_programs.Finish).ShouldBe(Enumerable.Range(2, 20).Select(count => $"{count}"));
        _cluster.Sent.OfType<HoldTask>().Count().ShouldBeLessThanOrEqualTo(11);
        World.RunToEnd(Client, "get new0", "get new19").ShouldBe(["x", "x"]);
    }

    [Fact]
    public void No_sharer_has_a_reply_before_the_commit()
    {
        List<string>[] results = StartBehindOne(Both, Both, Both);
        int prepares = 0;
        _programs.Delays = (from, to, message) =>
            from.Node != to.Node && OriginWorld.TasksOf(message).Any(task => task is CommitTask) && ++prepares > 0;

        _programs.Release();
        World.Advance(TimeSpan.FromMilliseconds(30));

        prepares.ShouldBe(1);
        results.ShouldAllBe(result => result.Count == 0);
    }

    [Fact]
    public void Each_sharer_has_one_effect_whenever_their_leader_dies()
    {
        for (int last = 0, sent = 1; last < sent; last++)
        {
            Found();
            List<string>[] results = StartBehindOne(Both, Both, Both);
            (sent, NodeId dying) = (0, Leader);
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying) && sent++ >= last;
            _programs.Release();
            World.Advance(TimeSpan.FromMilliseconds(10));
            _programs.Delays = (from, to, _) => from.Node == dying != (to.Node == dying);
            Array.ForEach([.. World.Nodes.Where(node => node != dying)], node => World.Disconnect(node, dying));

            results.Select(_programs.Finish).Distinct().Count().ShouldBe(3, $"after {last} messages");
            World.Advance(TimeSpan.FromSeconds(2));
            _programs.Run(Client, $"get {_a};get {_b}").ShouldBe("4,4", $"after {last} messages");
        }
    }

    [Fact]
    public void A_sharer_that_does_not_continue_aborts_the_commit_and_the_others_run_again()
    {
        List<string>[] results = StartBehindOne(Both, Both, Both);

        // Each sharer gets the workspace twice, so this stops the second.
        int turns = 0;
        _programs.Delays = (_, _, message) => message is TransactionResponse { Workspace: not null } && ++turns == 3;
        _programs.Release();

        new[] { results[0], results[2] }.Select(_programs.Finish).ShouldBe(["2,2", "3,3"], ignoreOrder: true);
        Resume();

        _programs.Finish(results[1]).ShouldBe("4,4");
    }

    [Fact]
    public void A_blocked_client_comes_before_the_next_sharer()
    {
        TestTransaction blocked = _cluster.Begin(Client).Block($"lpop {_c}");
        List<string>[] results = StartBehindOne($"incr {_a};!rpush {_c} x", $"incr {_a};lpop {_c}");

        Resume();

        (blocked.Finish(), blocked.Execute($"lpop {_c}")).ShouldBe(("", "x"));
        results.Select(_programs.Finish).ShouldBe(["2", "3,"]);
    }

    [Fact]
    public void An_attempt_waits_no_longer_than_its_timeout_for_a_script_that_keeps_its_keys()
    {
        _programs.Delays = (_, _, message) => message is TransactionResponse { Workspace: not null };
        _programs.Start(Leader, Both);
        List<string?> ends = [];
        _programs.Attempt(Leader, Both, isRepeated: false, ends.Add);

        World.Advance(new KvLimits().RequestTimeout + TimeSpan.FromMilliseconds(100));

        ends.ShouldBe([null]);
    }

    [Fact]
    public void A_script_takes_no_round_trip_for_the_commands_on_a_small_value()
    {
        string script = $"get {_a};hset {_b} f 1;hincrby {_b} f 2;hget {_b} f;hdel {_b} other";

        _programs.Run(Leader, script).ShouldBe(",1,3,3,0");

        _cluster.Sent.OfType<HoldTask>().Count().ShouldBe(2);
        World.RunAll(Client, $"hget {_b} f").ShouldBe(["3"]);
    }

    [Fact]
    public void A_command_that_must_run_at_the_leader_sees_the_writes_on_the_copy_and_outdates_it()
    {
        _programs.Run(Leader, $"get {_a};sadd {_b} x;spop {_b};scard {_b}").ShouldBe(",1,x,0");
    }

    [Fact]
    public void A_leader_that_misses_an_owner_stores_the_addition_of_a_member_that_it_has()
    {
        World.RunAll(Client, $"sadd {_b} x");
        NodeId missed = _cluster.GroupOf(_b).Address.Voters.Skip(1).First(node => node != Leader);
        World.Disconnect(_cluster.LeaderOf(_b), missed);

        _programs.Run(Leader, $"get {_a};sadd {_b} x").ShouldBe(",0");

        _programs.Changes.ShouldHaveSingleItem().Key.ShouldBe(EntryKey.FromText("db0", _b));
    }

    [Fact]
    public void A_large_value_has_no_copy()
    {
        World.RunAll(Client, $"set {_b} {new string('x', 2000)}");

        _programs.Run(Leader, $"get {_a};append {_b} y;strlen {_b}").ShouldBe(",2001,2001");
    }

    [Theory]
    [InlineData("get", 1)]
    [InlineData("-", 0)]
    public void Only_a_group_with_a_used_key_confirms_its_holds(string command, int confirmations)
    {
        _programs.Run(Leader, $"incr {_a};{command} {_b}").ShouldStartWith("1");

        _cluster.Sent.Count(task => task is CommitTask).ShouldBe(confirmations);
        World.RunAll(Client, $"incr {_b}").ShouldBe(["1"]);
    }

    [Fact]
    public void Under_load_a_decision_shares_the_entry_of_the_next_prepare()
    {
        List<string>[] results = StartBehindOne([.. Enumerable.Repeat(Both, 2)]);
        Resume();
        Array.ForEach(results, result => _programs.Finish(result));
        int entries = EntriesOfB();

        World.Advance(TimeSpan.FromMilliseconds(100));

        // The prepare, and then the decision with the next prepare. Two ticks bring the last decision and its forgetting.
        (entries, EntriesOfB()).ShouldBe((2, 4));
        World.Get(Client, EntryKey.FromText("db0", _b)).IsSuccess.ShouldBeTrue();

        int EntriesOfB() => World.Trace.Where(sent => sent.From.Node == _cluster.LeaderOf(_b))
            .SelectMany(sent => (sent.Message as Core.Replication.RaftEnvelopes)?.Envelopes ?? [])
            .Where(envelope => envelope.Log == _cluster.GroupOf(_b).Name).Select(envelope => envelope.Message).OfType<AppendRequest>()
            .SelectMany(append => append.Entries).DistinctBy(entry => entry.Id).Count();
    }

    private void Found()
    {
        _cluster = new OriginWorld(nodes: 5);
        string[] keys = [.. _cluster.KeysOfGroups(10).DistinctBy(_cluster.LeaderOf)];
        (_a, _b, _c, _programs) = (keys[0], keys[1], keys[2], new TestPrograms(World));
    }

    // One script waits for its syncs, and these arrive meanwhile.
    private List<string>[] StartBehindOne(params string[] scripts)
    {
        _programs.Delays = (_, _, message) => message is StoreWriteRequest;
        _programs.Start(Client, Both);
        return Array.ConvertAll(scripts, script => _programs.Start(Client, script));
    }

    private void Resume()
    {
        _programs.Delays = (_, _, _) => false;
        _programs.Release();
    }
}
