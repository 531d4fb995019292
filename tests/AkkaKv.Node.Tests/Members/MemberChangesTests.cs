using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Node.Members;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Tests.Members;

/// <summary>Which change of the topology follows from a member of the Akka cluster that comes or goes.</summary>
public sealed class MemberChangesTests
{
    private static readonly Akka.Actor.Address Address = new("akka.tcp", "test", "h", 1);
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    private static readonly PendingMemberChange Up = new("b", Address, IsThere: true, IsDead: false, Since: TimeSpan.Zero);
    private static readonly PendingMemberChange Gone = new("b", Address, IsThere: false, IsDead: false, Since: TimeSpan.Zero);
    private static readonly MemberRules Stage = new(MemberEventMode.Stage, Minute, IsServer: false);
    private static readonly MemberRules Commit = new(MemberEventMode.Commit, Minute, IsServer: false);

    [Fact]
    public void A_member_that_is_up_and_does_not_belong_joins() =>
        MemberChanges.NeededFor(Up, Of(["a"])).ShouldBe((new ClusterChange(ChangeKind.Join, "b"), false));

    [Fact]
    public void A_removed_member_leaves_and_a_downed_one_leaves_as_dead()
    {
        MemberChanges.NeededFor(Gone, Of(["a", "b"])).ShouldBe((new ClusterChange(ChangeKind.Leave, "b", Dead: false), false));
        MemberChanges.NeededFor(Gone with { IsDead = true }, Of(["a", "b"])).ShouldBe((new ClusterChange(ChangeKind.Leave, "b", Dead: true), false));
    }

    [Fact]
    public void A_state_that_the_topology_shows_or_stages_needs_no_change()
    {
        MemberChanges.NeededFor(Up, Of(["a", "b"])).ShouldBeNull();
        MemberChanges.NeededFor(Gone, Of(["a"])).ShouldBeNull();
        MemberChanges.NeededFor(Up, Of(["a"], new ClusterChange(ChangeKind.Join, "b", new ClusterMember("b")))).ShouldBeNull();
        MemberChanges.NeededFor(Gone, Of(["a", "b"], new ClusterChange(ChangeKind.Leave, "b"))).ShouldBeNull();
    }

    [Fact]
    public void A_member_that_returns_or_goes_before_the_commit_has_its_staged_change_removed()
    {
        var leave = new ClusterChange(ChangeKind.Leave, "b");
        MemberChanges.NeededFor(Up, Of(["a", "b"], leave)).ShouldBe((leave, true));
        var join = new ClusterChange(ChangeKind.Join, "b", new ClusterMember("b"));
        MemberChanges.NeededFor(Gone, Of(["a"], join)).ShouldBe((join, true));
    }

    [Fact]
    public async Task A_change_staged_while_another_is_in_progress_is_committed_afterwards()
    {
        var orders = new List<string>();
        FakeAkkaKv node = NodeOf(orders, Of(["a", "c"], new ClusterChange(ChangeKind.Join, "b", new ClusterMember("b"))) with { Phase = TopologyPhase.WriteNew });
        var order = new MemberOrder("a", ["a", "c"]);

        (await MemberChanges.MakeAsync(node, RingOf(), [Up], order, Commit, TimeSpan.Zero, Describe)).Done.ShouldBeEmpty();
        orders.ShouldBeEmpty();

        node.Cluster = node.Cluster! with { Phase = TopologyPhase.Settled };
        (await MemberChanges.MakeAsync(node, RingOf(), [Up], order, Commit, TimeSpan.Zero, Describe)).Done.ShouldBeEmpty();
        orders.ShouldBe(["commit 7"]);

        node.Cluster = Of(["a", "c"]) with { Next = [new ClusterMember("b")], Phase = TopologyPhase.WriteBothReadOld };
        (await MemberChanges.MakeAsync(node, RingOf(), [Up], order, Commit, TimeSpan.Zero, Describe)).Done.ShouldBe([Up]);
        orders.Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_leave_is_staged_at_once_and_committed_when_the_member_was_away_for_LeaveAfter()
    {
        var orders = new List<string>();
        FakeAkkaKv node = NodeOf(orders, Of(["a", "b", "c"]));
        var order = new MemberOrder("a", ["a", "c"]);
        await MemberChanges.MakeAsync(node, RingOf(), [Gone], order, Commit, TimeSpan.Zero, Describe);
        orders.ShouldBe(["stage leave b"]);

        node.Cluster = Of(["a", "b", "c"], new ClusterChange(ChangeKind.Leave, "b"));
        await MemberChanges.MakeAsync(node, RingOf(), [Gone], order, Commit, 0.9 * Minute, Describe);
        orders.Count.ShouldBe(1);
        await MemberChanges.MakeAsync(node, RingOf(), [Up], order, Commit, 0.9 * Minute, Describe);
        orders[1].ShouldBe("unstage b");
        await MemberChanges.MakeAsync(node, RingOf(), [Gone], order, Commit, Minute, Describe);
        orders[2].ShouldBe("commit 7");
    }

    [Fact]
    public async Task A_member_that_returns_while_it_leaves_joins_once_it_has_left()
    {
        var orders = new List<string>();
        FakeAkkaKv node = NodeOf(orders, Of(["a", "b", "c"]) with { Next = [new ClusterMember("a"), new ClusterMember("c")], Phase = TopologyPhase.WriteNew });
        var order = new MemberOrder("a", ["a", "b", "c"]);

        (await MemberChanges.MakeAsync(node, RingOf(), [Up], order, Stage, TimeSpan.Zero, Describe)).Done.ShouldBeEmpty();
        orders.ShouldBeEmpty();

        node.Cluster = Of(["a", "c"]);
        await MemberChanges.MakeAsync(node, RingOf(), [Up], order, Stage, TimeSpan.Zero, Describe);
        orders.ShouldBe(["stage join b h:2"]);
    }

    [Theory]
    [InlineData(true, MemberEventMode.Stage, 0)]
    [InlineData(true, MemberEventMode.Commit, 2)]
    [InlineData(false, MemberEventMode.Stage, 2)]
    public async Task A_stop_or_a_death_stages_a_leave_only_in_a_program_or_with_commit(bool isServer, MemberEventMode mode, int leaves)
    {
        var orders = new List<string>();
        PendingMemberChange[] removed = [Gone, Gone with { Name = "c", IsDead = true }];

        ChangesMade made = await MemberChanges.MakeAsync(
            NodeOf(orders, Of(["a", "b", "c"])), RingOf(), removed, new MemberOrder("a", ["a"]), new(mode, Minute, isServer), Minute, Describe);

        (orders.Count, made.Done.Count).ShouldBe((leaves, removed.Length - leaves));
    }

    [Fact]
    public async Task With_stage_only_an_operator_declares_a_member_dead_during_a_change()
    {
        var orders = new List<string>();
        FakeAkkaKv node = NodeOf(orders, Of(["a", "b"]) with { Next = [new ClusterMember("a")], Phase = TopologyPhase.WriteBothReadOld });

        ChangesMade made = await MemberChanges.MakeAsync(node, RingOf(), [Gone with { IsDead = true }], new("a", ["a"]), Stage, Minute, Describe);

        orders.ShouldBeEmpty();
        made.Done.ShouldBeEmpty();
    }

    [Fact]
    public async Task With_stage_a_staged_change_waits_for_the_operator()
    {
        var orders = new List<string>();
        FakeAkkaKv node = NodeOf(orders, Of(["a", "c"], new ClusterChange(ChangeKind.Join, "b", new ClusterMember("b"))));

        (await MemberChanges.MakeAsync(node, RingOf(), [Up], new MemberOrder("a", ["a", "c"]), Stage, TimeSpan.Zero, Describe)).Done.ShouldBe([Up]);
        orders.ShouldBeEmpty();
    }

    [Theory]
    [InlineData(true, true, false, 0)]
    [InlineData(true, true, true, 1)]
    [InlineData(true, false, false, 1)]
    [InlineData(false, true, false, 1)]
    public async Task A_server_takes_back_a_leave_only_after_a_return(bool isServer, bool isFirstSight, bool dead, int takenBack)
    {
        var orders = new List<string>();
        FakeAkkaKv node = NodeOf(orders, Of(["a", "b"], new ClusterChange(ChangeKind.Leave, "b", Dead: dead)));
        MemberRules rules = Stage with { IsServer = isServer };

        ChangesMade made = await MemberChanges.MakeAsync(
            node, RingOf(), [Up with { IsFirstSight = isFirstSight }], new("a", ["a", "b"]), rules, TimeSpan.Zero, Describe);

        (orders.Count, made.Done.Count).ShouldBe((takenBack, 1 - takenBack));
    }

    [Fact]
    public async Task The_first_node_in_order_that_belongs_makes_the_changes()
    {
        var orders = new List<string>();
        FakeAkkaKv node = NodeOf(orders, Of(["c", "d"]));
        string[] up = ["b", "c", "d"];

        foreach (string other in new[] { "b", "d" })
            await MemberChanges.MakeAsync(node, RingOf(), [Up], new MemberOrder(other, up), Stage, TimeSpan.Zero, Describe);
        orders.ShouldBeEmpty();

        await MemberChanges.MakeAsync(node, RingOf(), [Up], new MemberOrder("c", up), Stage, TimeSpan.Zero, Describe);
        orders.ShouldBe(["stage join b h:2"]);
    }

    [Theory]
    [InlineData("abcde", "b", "b", "commit 7")]
    [InlineData("abcde", "bd", "bd", "commit 7")]
    [InlineData("abcde", "bc", "bc", "a majority of the owners of 1 partitions")]
    [InlineData("abcde", "b", "bc", "a majority of the owners of 1 partitions")]
    [InlineData("abc", "b", "b", "fewer than N = 3")]
    public async Task No_automatic_leave_takes_the_majority_of_a_partition(string members, string dead, string unreachable, string outcome)
    {
        var orders = new List<string>();
        ClusterStatus info = Of([.. members.Select(name => $"{name}")], [.. dead.Select(name => new ClusterChange(ChangeKind.Leave, $"{name}", Dead: true))]);

        ChangesMade made = await MemberChanges.MakeAsync(NodeOf(orders, info), RingOf(unreachable), [Gone], new("a", ["a"]), Commit, Minute, Describe);

        made.Detail.ShouldContain(outcome);
        orders.Count.ShouldBe(made.IsWarning ? 0 : 1);
    }

    [Theory]
    [InlineData(1, "b", 1)]
    [InlineData(0, "b", 0)]
    [InlineData(1, "bc", 0)]
    public async Task A_death_during_a_change_is_declared_by_the_same_rules(int minutes, string unreachable, int leaves)
    {
        var orders = new List<string>();
        ClusterStatus info = Of(["a", "b", "c", "d"]) with { Next = Of(["a", "c", "d"]).Members, Phase = TopologyPhase.WriteBothReadOld };

        await MemberChanges.MakeAsync(
            NodeOf(orders, info), RingOf(unreachable), [Gone with { IsDead = true }], new("a", ["a"]), Commit, minutes * Minute, Describe);

        orders.Count.ShouldBe(leaves);
    }

    private static RingInfo RingOf(string unreachable = "") => new(
        7, 2, 3, [["a", "b", "c"], ["a", "d", "e"]], [.. "abcde".Select(name => new MemberInfo($"{name}", "", null, "", 1, !unreachable.Contains(name), false, 1))]);

    private static Task<ClusterMember?> Describe(PendingMemberChange change) =>
        Task.FromResult<ClusterMember?>(new ClusterMember(change.Name, "h:2"));

    private static FakeAkkaKv NodeOf(List<string> orders, ClusterStatus info) => new()
    {
        Cluster = info,
        Plan = new ChangePlanInfo(info.Epoch, info.Staged, 0, 0, [], [], [], []),
        Order = order =>
        {
            orders.Add(order);
            return new ChangeReceipt(order, info.Epoch);
        },
    };

    private static ClusterStatus Of(string[] members, params ClusterChange[] staged) => new(
        7, "0123456789abcdef", TopologyPhase.Settled, 64, 3, [.. members.Select(name => new ClusterMember(name))], null, [], staged, [], "");
}
