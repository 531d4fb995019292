using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;

namespace AkkaKv.Core.Tests.Runs;

public sealed class RunTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 5);
    private readonly List<(Address To, Message Message)> _delayed = [];

    // A key with another primary than "a".
    private readonly string _b;

    public RunTests()
    {
        _b = Enumerable.Range(0, 100).Select(at => $"b{at}").First(key => PrimaryOf(key) != PrimaryOf("a"));
        Array.ForEach(_world.Nodes, node => _world.RunAll(node, "set a 0", $"set {_b} 0"));
        _world.Trace.Clear();
    }

    private NodeId Client => _world.Nodes.First(node => node != PrimaryOf("a") && node != PrimaryOf(_b));

    [Fact]
    public void A_reader_that_has_seen_a_later_write_waits_for_the_earlier_one()
    {
        Delay((_, message) => message is StoreWriteRequest write && write.Key.Name.Span is [(byte)'a']);
        ulong writes = _world.StartAll(Client, "set a 1", $"set {_b} 1");

        _world.RunAll(Client, $"get {_b}").ShouldBe(["1"]);
        ulong[] reads = [.. _world.Nodes.Select(node => _world.StartAll(node, "get a"))];
        Resume();

        reads.SelectMany(_world.FinishAll).ToArray().ShouldAllBe(value => value == "1");
        _world.FinishAll(writes).ShouldBe(["OK", "OK"]);
    }

    [Theory]
    [InlineData(typeof(BatchRequest), "0")]
    [InlineData(typeof(BatchDecided), "1")]
    public void A_write_is_stored_only_when_the_primaries_know_the_earlier_ones(Type late, string stored)
    {
        Delay((to, message) => message.GetType() == late && to.Node == PrimaryOf("a"));
        ulong writes = _world.StartAll(Client, "set a 1", $"set {_b} 1");

        ((char)_world.Get(Client, EntryKey.FromText("db0", _b)).Value.Siblings[0].Value.Span[0]).ShouldBe(stored[0]);
        ulong read = _world.StartAll(Client, "get a");
        Resume();

        _world.FinishAll(read).ShouldBe([stored]);
        _world.FinishAll(writes).ShouldBe(["OK", "OK"]);
    }

    [Fact]
    public void Pipelined_reads_do_not_go_back_in_time()
    {
        foreach (NodeId slow in _world.Nodes)
        {
            Delay((to, message) => message is CopiesRequest && to.Node == slow);
            ulong reads = _world.StartAll(Client, $"get {_b}", "get a");
            _world.RunAll(Client, "incr a", $"incr {_b}");
            Resume();

            _world.FinishAll(reads).ShouldBeInOrder();
        }
    }

    [Fact]
    public void Pipelines_that_cross_both_end()
    {
        Delay((_, message) => message is BatchRequest);
        ulong[] calls = [_world.StartAll(Client, "incr a", $"incr {_b}"), _world.StartAll(Client, $"incr {_b}", "incr a")];
        (_delayed[0], _delayed[3]) = (_delayed[3], _delayed[0]);
        Resume();

        calls.SelectMany(_world.FinishAll).Order().ToArray().ShouldBe(["1", "1", "2", "2"]);
    }

    [Fact]
    public void A_coordinator_that_dies_after_its_reservations_frees_the_keys_unchanged()
    {
        Delay((_, message) => message is BatchDecided);
        _world.StartAll(Client, "set a 7", $"set {_b} 7");
        _world.Restart(Client);

        _world.RunAll(PrimaryOf("a"), "incr a").ShouldBe(["1"]);
    }

    [Fact]
    public void Commands_on_one_key_share_a_write()
    {
        _world.RunAll(Client, "incr a", "get a", "append a 0", "incr a").ShouldBe(["1", "1", "2", "11"]);

        _world.Trace.Count(sent => sent.Message is StoreWriteRequest).ShouldBe(3);
    }

    [Fact]
    public void After_a_restart_of_the_primary_a_pipeline_keeps_its_order()
    {
        _world.Restart(PrimaryOf("a"));
        _world.Adopt(_world.Topology with { Epoch = 2 }, PrimaryOf("a"));

        _world.RunAll(Client, "append a 1", $"get {_b}", "append a 2", "get a").ShouldBe(["2", "0", "3", "012"]);
        _world.Counted[Counter.ReorderedRuns].ShouldBe(0);
    }

    [Fact]
    public void A_write_that_a_later_one_has_passed_during_a_change_of_its_primary_fails_and_never_runs()
    {
        Delay((to, message) => to.Node == PrimaryOf("a") && message is BatchDecided);
        ulong call = _world.StartAll(Client, "set a 1", $"set {_b} 1");
        _world.RunAll(PrimaryOf(_b), $"get {_b}").ShouldBe(["1"]);

        _world.Loses = (_, _, _) => false;

        _world.FinishAll(call).ShouldBe(["NotAttempted", "OK"]);
        _world.RunAll(Client, "get a").ShouldBe(["0"]);
    }

    [Theory]
    [InlineData(typeof(BatchDecided))]
    [InlineData(typeof(AcceptsResponse))]
    public void A_primary_that_stops_finishes_the_pipelines_that_it_has_taken(Type late)
    {
        Delay((to, message) => to.Node == PrimaryOf("a") && message.GetType() == late);
        ulong earlier = _world.StartAll(PrimaryOf("a"), "append a 1");
        ulong call = _world.StartAll(Client, "append a 2", $"set {_b} 1");
        var order = new Address(PrimaryOf("a"), ActorRole.Order, (ulong)_world.Ring.PartitionOf(StoreKey.Of("db0", "a"u8)));
        _world.Ask(order, to => new GatewayDrainRequest(to));

        Resume();

        _world.FinishAll(earlier).ShouldBe(["2"]);
        _world.FinishAll(call).ShouldBe(["3", "OK"]);
        _world.Advance(TimeSpan.FromMilliseconds(100));
        _world.Trace.ShouldContain(sent => sent.Message is TermEnded);
    }

    [Fact]
    public void Only_the_first_read_waits_for_a_primary_that_hangs()
    {
        Delay((to, _) => to.Node == PrimaryOf("a") && to.Role != ActorRole.Membership);
        _world.RunAll(Client, "get a", $"get {_b}").ShouldBe([OrderWorld.Alone]);
        TimeSpan before = _world.Now;

        _world.RunAll(Client, "get a").ShouldBe([OrderWorld.Alone]);
        _world.Now.ShouldBe(before);
    }

    [Fact]
    public void A_read_repairs_the_owner_that_has_missed_a_write()
    {
        NodeId behind = _world.CandidatesOf(EntryKey.FromText("db0", "a"))[2];
        Delay((to, message) => to.Node == behind && message is AcceptsRequest);
        _world.RunAll(Client, "set a 1");

        _world.RunAll(behind, "get a").ShouldBe(["1"]);
        _world.Counted[Counter.ReadRepairs].ShouldBe(1);
    }

    [Fact]
    public void On_three_nodes_128_commands_are_one_message_for_each_peer_and_step()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId client = world.CandidatesOf(OrderWorld.Key)[1];
        string[] sets = [.. Enumerable.Range(0, 128).Select(at => $"set k{at} {at}")];
        world.RunAll(client, sets);
        world.Trace.Clear();

        world.RunAll(client, sets);
        string[] values = world.RunAll(client, [.. Enumerable.Range(0, 128).Select(at => $"get k{at}")]);

        values.ShouldBe(Enumerable.Range(0, 128).Select(at => $"{at}"));
        world.Trace.Where(sent => sent.From.Node != sent.To.Node && sent.From.Role != ActorRole.Request && sent.To.Role != ActorRole.Request)
            .Select(sent => sent.Message.GetType().Name).ShouldBe(
                ["BatchRequest", "AcceptsRequest", "AcceptsRequest", "AcceptsResponse", "AcceptsResponse", "CommandsDone", "CopiesRequest", "CopiesResponse"]);
    }

    private NodeId PrimaryOf(string key) => _world.CandidatesOf(EntryKey.FromText("db0", key))[0];

    private void Delay(Func<Address, Message, bool> isLate) => _world.Loses = (_, to, message) =>
    {
        _delayed.AddRange(isLate(to, message) ? [(to, message)] : []);
        return isLate(to, message);
    };

    private void Resume()
    {
        _world.Loses = (_, _, _) => false;
        _delayed.ForEach(late => _world.Post(late.To, late.Message));
        _delayed.Clear();
        _world.Run();
    }
}
