using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>A listing holds its range of names in all groups. The keys of these tests begin with "k".</summary>
public sealed class HeldRangeTests
{
    private const string Range = "kv.range k";

    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(100);

    private readonly OriginWorld _cluster = new(nodes: 5);
    private readonly string _a;
    private readonly string _b;

    public HeldRangeTests() => (_a, _b) = _cluster.KeysOfGroups(2) is var keys ? (keys[0], keys[1]) : default;

    private TestWorld World => _cluster.World;

    private NodeId Node => World.Nodes[0];

    [Fact]
    public void A_transaction_waits_for_a_listing_of_its_keys()
    {
        TestTransaction lister = _cluster.Begin(Node);
        lister.Run(Range).ShouldBe("");

        TestTransaction writer = _cluster.Begin(Node).Start(TransactionAction.Commit, $"set {_a} 1", $"set {_b} 1");
        World.Advance(Moment);

        writer.HasResponse.ShouldBeFalse();
        lister.Start(TransactionAction.Commit).Finish().ShouldBe("");
        writer.Finish().ShouldBe("");
    }

    [Fact]
    public void Single_commands_reads_other_names_and_other_listings_pass_a_listing()
    {
        TestTransaction lister = _cluster.Begin(Node);
        lister.Run(Range);

        World.RunAll(Node, $"incr {_a}").ShouldBe(["1"]);
        _cluster.Begin(Node).Commit($"get {_a}", $"get {_b}", "incr x", "incr y").ShouldBe("1,,1,1");
        _cluster.Begin(Node).Commit(Range).ShouldBe("");

        lister.Start(TransactionAction.Commit).Finish().ShouldBe("");
    }

    [Fact]
    public void A_listing_waits_until_an_older_transaction_is_applied()
    {
        TestTransaction writer = _cluster.Begin(Node);
        writer.Run($"set {_a} 1", $"set {_b} 1");
        TestTransaction lister = _cluster.Begin(Node).Start(TransactionAction.Run, Range);
        World.Advance(Moment);
        World.Loses = (_, _, message) => OriginWorld.TasksOf(message).Any(task => task is DecideTask);

        writer.Commit($"incr {_a}").ShouldBe("2");
        World.Advance(Moment);

        lister.HasResponse.ShouldBeFalse();
        World.Loses = (_, _, _) => false;
        lister.Finish().ShouldBe("");
        Array.ForEach([_a, _b], key => World.Stores[_cluster.LeaderOf(key)].VersionOf(StoreKey.Of("db0", OrderWorld.CommandOf(key).Parts[0]))
            .ShouldNotBe(Core.Trees.VersionHash.Absent));
    }

    [Fact]
    public void A_listing_fails_at_its_commit_after_an_older_transaction_has_passed_it()
    {
        (TestTransaction writer, TestTransaction lister) = (_cluster.Begin(Node), _cluster.Begin(Node));
        lister.Run(Range);

        writer.Commit($"incr {_a}", $"incr {_b}").ShouldBe("1,1");

        lister.Start(TransactionAction.Commit).Finish().ShouldBe("PreconditionFailed");
    }

    [Fact]
    public void A_later_listing_does_not_overtake_a_waiting_transaction()
    {
        TestTransaction first = _cluster.Begin(Node);
        first.Run(Range);
        TestTransaction writer = _cluster.Begin(Node).Start(TransactionAction.Commit, $"set {_a} 1");
        World.Advance(Moment);
        TestTransaction second = _cluster.Begin(Node).Start(TransactionAction.Run, Range);
        World.Advance(Moment);

        first.Start(TransactionAction.Commit).Finish().ShouldBe("");

        (writer.Finish(), second.Finish()).ShouldBe(("", ""));
    }

    [Fact]
    public void Reads_pass_the_changes_of_a_listing_transaction_only_until_it_commits()
    {
        TestTransaction lister = _cluster.Begin(Node);
        lister.Run($"set {_a} 1", $"set {_b} 1");
        lister.Run(Range);
        World.RunAll(Node, $"get {_a}").ShouldBe([""]);
        World.Loses = (_, _, message) => OriginWorld.TasksOf(message).Any(task => task is CommitTask);

        lister.Start(TransactionAction.Commit);
        World.Advance(Moment);
        ulong read = World.StartAll(Node, $"get {_a}");
        World.Advance(Moment);

        World.Reply<GatewayRunResponse>(read).ShouldBeNull();
        World.Loses = (_, _, _) => false;
        World.FinishAll(read).ShouldBe(["1"]);
    }
}
