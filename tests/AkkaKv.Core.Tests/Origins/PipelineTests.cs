using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>The commands of one client take effect in their order, also on keys with different leaders.</summary>
/// <remarks>Commands that change their group twice are one transaction.</remarks>
public sealed class PipelineTests
{
    private readonly OriginWorld _cluster = new(nodes: 5);
    private readonly TestPrograms _network;
    private readonly string _a;
    private readonly string _b;

    public PipelineTests()
    {
        string[] keys = [.. _cluster.KeysOfGroups(10).DistinctBy(_cluster.LeaderOf)];
        (_a, _b, _network) = (keys[0], keys[1], new TestPrograms(World));
        World.RunToEnd(Client, $"set {_a} 0", $"set {_b} 0").ShouldBe(["OK", "OK"]);
        World.Trace.Clear();
    }

    private TestWorld World => _cluster.World;

    private NodeId Client => _cluster.OtherThanLeadersOf(_a, _b);

    [Fact]
    public void A_reader_that_has_seen_a_later_write_waits_for_the_earlier_one()
    {
        _network.Delays = (_, to, message) => to.Node == _cluster.LeaderOf(_a) && OriginWorld.TasksOf(message).Any(one => one is DecideTask);
        ulong writes = Start($"set {_a} 1", $"set {_b} 1", $"get {_a}");
        World.RunAll(Client, $"get {_b}").ShouldBe(["1"]);

        ulong[] reads = [.. World.Nodes.Select(node => World.StartAll(node, $"get {_a}"))];
        Resume();

        reads.SelectMany(World.FinishAll).ToArray().ShouldAllBe(value => value == "1");
        World.FinishAll(writes).ShouldBe(["OK", "OK", "1"]);
    }

    [Fact]
    public void Pipelined_reads_do_not_go_back_in_time()
    {
        foreach (NodeId slow in World.Nodes.Except([Client]))
        {
            _network.Delays = (_, to, message) => message is LeaderRequests && to.Node == slow;
            ulong reads = Start($"get {_b}", $"get {_a}", $"get {_b}");
            _network.Delays = (_, _, _) => false;
            World.RunToEnd(Client, $"incr {_a}", $"incr {_b}");
            Resume();

            World.FinishAll(reads).ShouldBeInOrder();
        }
    }

    [Fact]
    public void Pipelines_that_cross_both_end()
    {
        _network.Delays = (_, _, message) => message is LeaderRequests;
        ulong[] calls = [Start($"incr {_a}", $"incr {_b}", $"get {_a}"), Start($"incr {_b}", $"incr {_a}", $"get {_b}")];

        Resume();

        calls.SelectMany(World.FinishAll).Order().ToArray().ShouldBe(["1", "1", "1", "2", "2", "2"]);
    }

    [Fact]
    public void An_origin_that_dies_before_its_commit_frees_the_keys_unchanged()
    {
        _network.Delays = (_, _, message) => OriginWorld.TasksOf(message).Any(task => task is CommitTask);
        Start($"set {_a} 7", $"set {_b} 7", $"get {_a}");

        _cluster.Kill(Client);

        World.RunAll(_cluster.LeaderOf(_a), $"incr {_a}").ShouldBe(["1"]);
    }

    [Fact]
    public void Commands_on_one_key_share_a_write()
    {
        World.RunAll(Client, $"incr {_a}", $"get {_a}", $"append {_a} 0", $"incr {_a}").ShouldBe(["1", "1", "2", "11"]);

        World.Trace.Count(sent => sent.Message is StoreWriteRequest { Space: StoreSpace.Objects }).ShouldBe(3);
    }

    [Fact]
    public void After_a_restart_of_a_leader_a_pipeline_keeps_its_order()
    {
        World.Restart(_cluster.LeaderOf(_a));

        World.FinishAll(Start($"append {_a} 1", $"get {_b}", $"append {_a} 2", $"get {_a}")).ShouldBe(["2", "0", "3", "012"]);
    }

    private ulong Start(params string[] lines)
    {
        RunCommand[] commands = [.. lines.Select(OrderWorld.CommandOf).Select(one => new RunCommand(StoreKey.Of("db0", one.Parts[1]), one))];
        RequestOptions options = RequestOptions.Default with { WithoutContext = true };
        return World.Ask(Client, caller => new GatewayRunRequest("db0", commands, options, caller));
    }

    private void Resume()
    {
        _network.Delays = (_, _, _) => false;
        _network.Release();
    }
}
