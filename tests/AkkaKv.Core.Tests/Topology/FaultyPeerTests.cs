using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

/// <summary>What one message of a faulty member can do to the configuration of the others.</summary>
public sealed class FaultyPeerTests
{
    private static readonly StagedChange Leave = new(ChangeKind.Leave, Named(3), null);

    [Fact]
    public void A_ballot_that_cannot_be_outbid_does_not_prevent_changes()
    {
        TopologyWorld world = Founded();
        var last = new Ballot(Ballot.RoundMax, Named(3), ulong.MaxValue);
        foreach (int member in (int[])[1, 2, 3])
            world.Forge(Named(member), ActorRole.Agreement, new AgreementPrepare(NextOf(world), 0, last, Unread));
        world.Stage(Named(1), Leave).IsDone.ShouldBeTrue();
    }

    [Fact]
    public void A_value_that_cannot_be_decided_is_not_accepted()
    {
        TopologyWorld world = Founded();
        ClusterConfiguration current = world.History.Values.Last();
        ReadOnlyMemory<byte>[] values =
        [
            new byte[] { 1, 2, 3 },
            ConfigurationCodec.Encode(current),
            ConfigurationCodec.Encode(current with { Epoch = current.Epoch + 1, ClusterId = current.ClusterId + 1 }),
        ];
        foreach (ReadOnlyMemory<byte> value in values)
        {
            var accept = new AgreementAccept(NextOf(world), 0, new Ballot(1, Named(3), 1), value, Unread);
            foreach (int member in (int[])[1, 2, 3])
                world.Forge(Named(member), ActorRole.Agreement, accept);
        }

        world.DiskOf(Named(1)).Facts.Keys.ShouldNotContain(AcceptorActor.FactOf(NextOf(world)));
        world.Stage(Named(1), Leave).IsDone.ShouldBeTrue();
    }

    [Fact]
    public void A_settled_decision_gets_no_second_value()
    {
        TopologyWorld world = Founded();
        world.Stage(Named(1), Leave).IsDone.ShouldBeTrue();
        ClusterConfiguration decided = world.History.Values.Last();
        string name = ConfigurationDecisions.NameOf(decided.Epoch);
        byte[] other = ConfigurationCodec.Encode(decided with { Staged = [Leave with { Node = Named(2) }] }).ToArray();
        foreach (int member in (int[])[1, 2, 3])
            world.Forge(Named(member), ActorRole.Agreement, new AgreementAccept(name, 0, new Ballot(9, Named(3), 1), other, Unread));
        foreach (int member in (int[])[1, 2, 3])
        {
            if (world.DiskOf(Named(member)).Facts.TryGetValue(AcceptorActor.FactOf(name), out ReadOnlyMemory<byte> vote))
                vote.Span.IndexOf(other).ShouldBe(-1);
        }
    }

    [Fact]
    public void Votes_on_decisions_that_cannot_exist_are_not_stored()
    {
        TopologyWorld world = Founded();
        string[] before = [.. world.DiskOf(Named(1)).Facts.Keys];
        string[] names = ["junk", "topology/", "topology/1", "topology/-4", "topology/004", "topology/4x", "topology/1000", "topology/99999999999999999999"];
        foreach (string name in names)
            world.Forge(Named(1), ActorRole.Agreement, new AgreementPrepare(name, 0, new Ballot(1, Named(3), 1), Unread));
        world.DiskOf(Named(1)).Facts.Keys.ShouldBe(before);
    }

    [Fact]
    public void Votes_are_removed_once_their_decision_is_settled()
    {
        TopologyWorld world = Founded();
        world.DiskOf(Named(1)).Facts[AcceptorActor.FactOf("of an earlier release")] = new byte[] { 1 };
        world.Crash(Named(1));
        world.Start(Named(1));
        Decide(world, 30);
        string[] votes = [.. world.DiskOf(Named(1)).Facts.Keys.Where(name => name.StartsWith("agreement/", StringComparison.Ordinal))];
        votes.Length.ShouldBeInRange(1, ConfigurationDecisions.SettledMax + 1, string.Join(", ", votes));
        votes.ShouldContain(AcceptorActor.FactOf(ConfigurationDecisions.NameOf(world.History.Keys.Last())));
    }

    [Fact]
    public void A_configuration_far_ahead_is_not_adopted_from_one_peer()
    {
        TopologyWorld world = Founded();
        ClusterConfiguration current = world.History.Values.Last();
        foreach (int member in (int[])[1, 2])
            world.Forge(Named(member), ActorRole.Topology, new TopologyNews(current with { Epoch = 1L << 40 }));
        world.Advance(TimeSpan.FromSeconds(10));
        world.History.Keys.Last().ShouldBe(current.Epoch);
        world.View(Named(1)).Waiting.Text.ShouldContain("which too few members have confirmed");
        world.Stage(Named(1), Leave).IsDone.ShouldBeTrue();
        world.View(Named(1)).Waiting.Text.ShouldNotContain("refused");
    }

    [Fact]
    public void A_faulty_peer_cannot_confirm_its_own_configuration()
    {
        TopologyWorld world = Founded();
        ClusterConfiguration current = world.History.Values.Last();
        var work = new EpochWork(0, false, 0, 0, 0, 0, 0, Reason.None);
        var status = new TopologyPollResponse(Named(3), 1L << 40, 1L << 40, world.DiskOf(Named(3)).StoreId, work);
        for (int second = 0; second < 10; second++)
        {
            foreach (int member in (int[])[1, 2])
            {
                world.Forge(Named(member), ActorRole.Topology, status);
                world.Forge(Named(member), ActorRole.Topology, new TopologyNews(current with { Epoch = 1L << 40 }));
            }

            world.Advance(TimeSpan.FromSeconds(1));
        }

        world.History.Keys.Last().ShouldBe(current.Epoch);
    }

    [Fact]
    public void A_member_that_reports_an_epoch_far_ahead_has_not_entered_the_present_one()
    {
        ClusterConfiguration current = Founded().History.Values.Last();
        var statuses = new MemberStatuses();
        Report(Named(1), current.Epoch);
        Report(Named(2), current.Epoch + 1);
        Report(Named(3), 1L << 40);
        DriverRules.HaveAllEntered(current, current.Members, statuses, aheadMax: 16).ShouldBeFalse();
        DriverRules.IsDone(current, statuses.Of(Named(3))).ShouldBeFalse();
        Report(Named(3), current.Epoch);
        DriverRules.HaveAllEntered(current, current.Members, statuses, aheadMax: 16).ShouldBeTrue();
        DriverRules.IsDone(current, statuses.Of(Named(3))).ShouldBeTrue();

        void Report(NodeId node, long epoch) => statuses.Take(
            new TopologyPollResponse(node, epoch, epoch, 1, new EpochWork(0, false, 0, 0, 0, 0, 0, Reason.None)), TimeSpan.Zero);
    }

    [Fact]
    public void A_member_that_missed_many_epochs_adopts_the_newest_also_while_another_one_is_down()
    {
        TopologyWorld world = Founded();
        world.Crash(Named(3));
        Decide(world, 40);
        world.Crash(Named(2));
        world.Start(Named(3));
        world.Until(() => world.View(Named(3)).Configuration.Epoch == world.History.Keys.Last(), "up to date");
    }

    [Fact]
    public void A_member_that_lost_its_directory_adopts_the_newest_configuration_from_the_only_other_one()
    {
        TopologyWorld world = Founded(nodes: 2);
        Decide(world, 40, Leave with { Node = Named(2) });
        world.Crash(Named(2));
        world.Wipe(Named(2));
        world.Start(Named(2));
        world.Until(() => world.View(Named(2)).Configuration.Epoch == world.History.Keys.Last(), "up to date");
    }

    [Fact]
    public void A_member_that_missed_many_epochs_adopts_the_newest()
    {
        TopologyWorld world = Founded();
        world.Crash(Named(3));
        Decide(world, 40);
        world.Start(Named(3));
        world.Until(() => world.IsSettled(40), "entered by all");
        world.View(Named(3)).Configuration.Epoch.ShouldBe(world.History.Keys.Last());
    }

    // Its old members cannot confirm: there is none but itself, or too few are left that could spare it.
    [Theory]
    [InlineData(1, 1, TopologyPhase.WriteNew)]
    [InlineData(1, 2, TopologyPhase.WriteBothReadNew)]
    [InlineData(1, 2, TopologyPhase.WriteNew)]
    [InlineData(2, 2, TopologyPhase.WriteNew)]
    [InlineData(3, 4, TopologyPhase.WriteNew)]
    public void The_new_members_confirm_to_a_member_that_missed_the_end_of_a_change(int old, int self, TopologyPhase phase)
    {
        ClusterConfiguration current = Changing(old, phase, [self, 5, 6]);

        Takes(current, self, ahead: [5, 6]).ShouldBeTrue();
        Takes(current, self, ahead: [5], behind: [6]).ShouldBeFalse();
    }

    [Fact]
    public void Nodes_that_cannot_have_become_members_confirm_nothing()
    {
        Takes(Changing(1, TopologyPhase.WriteBothReadOld, [1, 5, 6]), 1, ahead: [5, 6]).ShouldBeFalse();
        Takes(Changing(1, TopologyPhase.WriteNew, [1, 5, 6]) with { IsTakenBack = true }, 1, ahead: [5, 6]).ShouldBeFalse();
    }

    [Fact]
    public void The_only_new_member_cannot_overrule_the_old_ones() =>
        Takes(Changing(3, TopologyPhase.WriteNew, [1]), 2, ahead: [1], behind: [3]).ShouldBeFalse();

    [Fact]
    public void A_member_that_is_declared_dead_does_not_count_as_behind()
    {
        Takes(Changing(1, TopologyPhase.WriteNew, [4, 5, 6]) with { Gone = [Named(5)] }, 4, ahead: [6]).ShouldBeTrue();
        Takes(Changing(3, TopologyPhase.WriteNew, [1, 2]) with { Gone = [Named(3)], IsTakenBack = true }, 2, ahead: [1]).ShouldBeTrue();
    }

    private static ClusterConfiguration Changing(int old, TopologyPhase phase, int[] next) =>
        new(8, 7, 8, 1, [.. Enumerable.Range(1, old).Select(Identified)]) { Phase = phase, RingEpoch = 8, Next = [.. next.Select(Identified)] };

    private static RingMember Identified(int number) => Joiner(number) with { StoreId = (ulong)number };

    // All other members have been down for an hour.
    private static bool Takes(ClusterConfiguration current, int self, int[] ahead, int[]? behind = null)
    {
        ClusterConfiguration news = new(100, 7, 8, 1, current.Next!) { RingEpoch = 90 };
        behind = [self, .. behind ?? []];
        var statuses = new MemberStatuses();
        statuses.Watch([.. current.Everyone.ExceptBy(ahead.Concat(behind).Select(Named), member => member.Node)], TimeSpan.Zero);
        foreach (int member in ahead.Concat(behind))
            statuses.Take(StatusOf(member), TimeSpan.Zero);
        return new ConfigurationNews(new TopologyOptions()).Takes(current, news, StatusOf(self), statuses, TimeSpan.FromHours(1));

        TopologyPollResponse StatusOf(int member)
        {
            long epoch = ahead.Contains(member) ? news.Epoch : current.Epoch;
            return new(Named(member), epoch, epoch, (ulong)member, new EpochWork(0, false, 0, 0, 0, 0, 0, Reason.None));
        }
    }

    private static Address Unread => new(Named(3), ActorRole.Request, 0);

    private static string NextOf(TopologyWorld world) => ConfigurationDecisions.NameOf(world.History.Keys.Last() + 1);

    private static TopologyWorld Founded(int nodes = 3)
    {
        var world = new TopologyWorld(1, nodes);
        world.Until(() => world.IsSettled(), "founded");
        return world;
    }

    // Stages a change and removes it again.
    private static void Decide(TopologyWorld world, int epochs, StagedChange? change = null)
    {
        for (int i = 0; i < epochs; i++)
        {
            world.AskNow<TopologyChangeResponse>(Named(1), to => new TopologyStageRequest(change ?? Leave, i % 2 != 0, to)).IsDone.ShouldBeTrue();
        }
    }
}
