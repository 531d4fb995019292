using AkkaKv.Api;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

public sealed class RefoundingTests
{
    private readonly TopologyWorld _world = new(seed: 1, nodes: 5, workers: 16);

    public RefoundingTests() => _world.Advance(TimeSpan.FromSeconds(10));

    private ClusterConfiguration Newest => _world.History.Values.Last();

    [Fact]
    public void A_cluster_with_a_majority_has_no_plan()
    {
        Crash(1, 2);
        Plan(3).Problem.Text.ShouldContain("A majority of the members can vote");
    }

    [Fact]
    public void A_plan_is_refused_once_the_majority_has_returned()
    {
        Crash(1, 2, 3);
        ClusterConfiguration plan = Plan(4).Configuration!;
        _world.Start(Named(1));
        _world.Advance(TimeSpan.FromSeconds(1));
        Give(plan, 4).ShouldContain("A majority of the members can vote");
        Give(plan, 1).ShouldContain("does not list node-1");
    }

    [Fact]
    public void A_plan_keeps_the_rule_for_commands_without_a_majority()
    {
        var world = new TopologyWorld(seed: 1, nodes: 3);
        world.Advance(TimeSpan.FromSeconds(10));
        world.Crash(Named(1));
        world.Crash(Named(2));
        world.Advance(TimeSpan.FromSeconds(5));

        ConfigurationStep plan = Refounding.Plan(world.View(Named(3)), world.WallOf(Named(3)).ToUnixTimeMilliseconds());

        plan.Configuration.ShouldNotBeNull(plan.Problem.Text).Buckets.MajorityRule.ShouldBe(MajorityRule.Default);
    }

    [Fact]
    public void A_survivor_takes_only_one_of_two_plans()
    {
        Crash(1, 2, 3);
        ClusterConfiguration both = Plan(4).Configuration!;
        Crash(5);
        ClusterConfiguration alone = Plan(4).Configuration!;
        Give(both, 4).ShouldBeEmpty();
        Give(both, 4).ShouldBeEmpty();
        Give(alone, 4).ShouldContain("another plan");
    }

    [Fact]
    public void A_survivor_that_dies_meanwhile_is_left_out_by_the_next_founding()
    {
        Crash(1, 2, 3);
        Give(Plan(4).Configuration!, 4).ShouldBeEmpty();
        Crash(5);
        Refound(4);
    }

    [Fact]
    public void Members_with_new_directories_vote_again_and_get_worker_numbers()
    {
        Crash(1, 2, 3);
        foreach (int node in (int[])[1, 2, 3])
        {
            _world.Wipe(Named(node));
            _world.Start(Named(node), Newest);
        }

        _world.Advance(TimeSpan.FromSeconds(10));
        _world.View(Named(5)).MissingVotes.Text.ShouldContain("node-2 has another data directory");
        Refound(1, 2, 3, 4, 5);
        _world.Until(() => Newest.Members.All(one => Newest.Workers!.Of(one.Node, one.StoreId) is not null), "all have a number");
    }

    [Theory]
    [InlineData(TopologyPhase.WriteBothReadOld)]
    [InlineData(TopologyPhase.WriteBothReadNew)]
    [InlineData(TopologyPhase.WriteNew)]
    public void The_majority_may_be_lost_in_any_phase_of_a_change(TopologyPhase phase)
    {
        _world.Stage(Named(1), new StagedChange(ChangeKind.Replace, Named(5), Joiner(6))).IsDone.ShouldBeTrue();
        _world.Start(Named(6), Newest);
        _world.Commit(Named(1)).IsDone.ShouldBeTrue();
        for (int millis = 0; millis < 60_000 && Newest.Phase != phase; millis++)
            _world.Advance(TimeSpan.FromMilliseconds(1));
        _world.Busy.Add(Named(2));
        _world.Idle.Add(Named(2));
        _world.Advance(TimeSpan.FromSeconds(3));
        Crash(1, 2, 3);
        Newest.Phase.ShouldBe(phase);
        Refound(4, 5, 6);
        Newest.Members.Select(member => member.PlaceName).ShouldBeUnique();
    }

    private void Crash(params int[] nodes)
    {
        Array.ForEach(nodes, node => _world.Crash(Named(node)));
        _world.Advance(TimeSpan.FromSeconds(5));
    }

    private ConfigurationStep Plan(int at) => Refounding.Plan(_world.View(Named(at)), _world.WallOf(Named(at)).ToUnixTimeMilliseconds());

    private string Give(ClusterConfiguration plan, int to)
    {
        _world.View(Named(to));
        return _world.AskNow<TopologyChangeResponse>(Named(to), caller => new RefoundRequest(plan, caller)).Detail.Text;
    }

    private void Refound(params int[] survivors)
    {
        ConfigurationStep step = Plan(survivors[0]);
        ClusterConfiguration plan = step.Configuration.ShouldNotBeNull(step.Problem.Text);
        plan.Formats.Required.ShouldBe(FormatLevels.Newest);
        foreach (int node in survivors)
        {
            Give(plan, node).ShouldBeEmpty();
            if (node == survivors[0])
                _world.Wanted[Named(node)].Others.Select(other => other.Node).ShouldBe(survivors.Skip(1).Select(Named));
        }

        _world.Until(() => _world.IsSettled(beyond: plan.Epoch - 1), "the lost members have left");
        Newest.Members.Select(member => member.Node).ShouldBe(survivors.Select(Named));
        _world.Stage(Named(survivors[0]), new StagedChange(ChangeKind.Join, Named(9), Joiner(9))).IsDone.ShouldBeTrue();
    }
}
