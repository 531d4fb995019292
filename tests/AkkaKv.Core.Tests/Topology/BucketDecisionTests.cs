using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Agreement;
using AkkaKv.Core.Buckets;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

public sealed class BucketDecisionTests
{
    private static readonly BucketEdit Emptying = new(["b"], Empties: true);
    private static readonly GatewayOptions Options = new() { ContextSecret = default, Places = [] };

    private readonly TopologyWorld _world = new(1, formats: FormatLevels.Newest);

    public BucketDecisionTests() => _world.Advance(TimeSpan.FromSeconds(5));

    private ClusterConfiguration Current => _world.View(Named(1)).Configuration;

    [Fact]
    public void An_emptying_disturbs_neither_the_ring_nor_a_staged_plan()
    {
        _world.Stage(Named(1), new StagedChange(ChangeKind.Join, Named(4), Joiner(4))).IsDone.ShouldBeTrue();
        ClusterConfiguration before = Current;

        long epoch = Decide(1, changeId: 1).Epoch;

        (Current.RingEpoch, Current.WorkEpoch, Current.Staged.Count).ShouldBe((before.RingEpoch, before.WorkEpoch, 1));
        Current.Buckets.GenerationOf("b").ShouldBe(epoch);
    }

    [Fact]
    public void The_rule_can_be_chosen_under_the_label_of_an_earlier_release()
    {
        ClusterConfiguration old = Current with { Formats = ClusterFormats.Baseline, Buckets = BucketCatalog.Empty };
        var refuse = new BucketEdit([], Empties: false) { MajorityRule = MajorityRule.Refuse };

        ClusterConfiguration chosen = After(After(old, refuse), Emptying);

        (Current.Buckets.MajorityRule, chosen.Buckets.MajorityRule).ShouldBe((MajorityRule.Default, MajorityRule.Refuse));
        ConfigurationRules.Problems(chosen).ShouldBeEmpty();
    }

    [Fact]
    public void The_founding_waits_for_a_founder_whose_level_is_in_doubt()
    {
        (ClusterConfiguration first, var statuses) = (TopologyActor.FirstOf(_world.Settings), new MemberStatuses());
        ReportAll();
        statuses.Take(new Core.Membership.ReachabilitySnapshot(1, new HashSet<NodeId> { Named(1), Named(2) }), first.Members, default);

        Next().ShouldBeNull();
        ReportAll();
        Next().ShouldNotBeNull().Buckets.ShouldBe(BucketCatalog.OfNewCluster);

        ClusterConfiguration? Next() => DriverRules.NextOf(first, first.Members, statuses, new TopologyOptions().TermsAt(default), _world.Random, secret: null);

        void ReportAll()
        {
            foreach (TopologyPollResponse status in _world.View(Named(1)).Members)
                statuses.Take(status with { Epoch = first.Epoch }, default);
        }
    }

    [Fact]
    public void A_configuration_of_version_8_keeps_its_bytes()
    {
        byte[] stored = Convert.FromHexString(
            "080207000000000000000801010000" + "010161000000000000F03F00000001610900000000000000"
            + "000000000000" + "04010000" + "00" + "00" + "00000000000000000000" + "000000" + "01");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();
        read.Buckets.ShouldBe(BucketCatalog.OfNewCluster);
    }

    [Fact]
    public void A_member_that_has_missed_an_emptying_does_not_take_it_for_its_own()
    {
        _world.Crash(Named(3));
        long first = Decide(1, changeId: 1).Epoch;
        _world.Start(Named(3));

        Decide(3, changeId: 2).Epoch.ShouldBe(first + 1);
    }

    [Fact]
    public void An_emptying_whose_proposer_has_died_is_closed_within_seconds()
    {
        ClusterConfiguration next = After(Current, Emptying);
        var proposer = new Address(Named(3), ActorRole.Request, 99);
        _world.Crash(Named(3));

        _world.Forge(Named(2), ActorRole.Agreement, new AgreementAccept(
            ConfigurationDecisions.NameOf(next.Epoch), 0, new Ballot(1, Named(3), 99), ConfigurationCodec.Encode(next), proposer));
        _world.Advance(TimeSpan.FromSeconds(6));

        Current.Epoch.ShouldBe(next.Epoch);
    }

    [Fact]
    public void An_edit_believes_an_epoch_far_ahead_only_once_its_own_node_has_it()
    {
        var request = new BucketEditRequest(Emptying, RequestOptions.Default, default);
        HashSet<NodeId> members = [Named(1), Named(2), Named(3)];
        var edit = new SingleActor(Named(1), ActorRole.Request, new BucketEditCoordinator(request, Options, members));
        (long present, long far) = (Current.Epoch, Current.Epoch + 1000);
        edit.Receive(new ConfigurationResponse(Current));

        Report((1, present), (2, present), (3, far));
        edit.SentOf<BucketDecisionRequest>().ShouldBeEmpty();

        Report((1, far), (3, far));
        edit.SentOf<BucketDecisionRequest>().ShouldHaveSingleItem();

        void Report(params (int Node, long Epoch)[] all) => Array.ForEach(all, one => edit.Receive(
            new TopologyPollResponse(Named(one.Node), one.Epoch, one.Epoch, 1, new EpochWork(0, false, 0, 0, 0, 0, 0, Reason.None))));
    }

    [Fact]
    public void No_configuration_lowers_a_generation_or_gives_one_to_a_strong_bucket()
    {
        ClusterConfiguration emptied = After(Current, Emptying), next = After(emptied, Emptying);
        ClusterConfiguration forgetful = next with { Buckets = new BucketCatalog(next.Epoch, 1, []) };

        ConfigurationRules.CanFollow(emptied, next).ShouldBeTrue();
        ConfigurationRules.CanFollow(emptied, forgetful).ShouldBeFalse();
        ConfigurationRules.WhyNotAdopt(emptied, forgetful).ShouldNotBeNull();
        BucketRules.Change(emptied, new(["strong:b"], Empties: true), 1, 0).Configuration.ShouldBeNull();
    }

    [Fact]
    public void The_buckets_of_a_configuration_are_limited()
    {
        string[] names = [.. Enumerable.Range(0, BucketRules.BucketsMax).Select(number => $"{number:d63}")];
        ClusterConfiguration full = After(After(Current, new(names, Empties: true)), new([.. names.Select(name => name + "s")], false, new()));

        BucketRules.Change(full, Emptying, 1, 0).Problem.Text.ShouldContain("can be emptied");
        BucketRules.Change(full, new(["b"], Empties: false, new()), 1, 0).Problem.Text.ShouldContain("agreed settings");
        ConfigurationCodec.TryDecode(ConfigurationCodec.Encode(After(full, new([names[0]], Empties: true))), out _).ShouldBeTrue();
    }

    [Fact]
    public void A_former_quorum_counts_until_all_members_know_its_successor()
    {
        var request = new BucketEditRequest(Emptying, new RequestOptions(W: 2), default);
        ClusterConfiguration raised = After(After(Current, new(["b"], false, new() { W = 1 })), new(["b"], false, new() { W = 2 }));
        ClusterConfiguration known = BucketRules.Change(raised, Emptying, 1, enteredByAll: raised.Epoch).Configuration!;

        new[] { Current, raised, known }.Select(one => AbsenceRules.AbsentMax(request, one, Options)).ShouldBe([1, 0, 1]);
        AbsenceRules.AbsentMax(request with { Clients = RequestOptions.Default }, known, Options).ShouldBe(0);
    }

    [Fact]
    public void The_stored_forms_of_buckets_and_of_their_keys_stay_readable()
    {
        byte[] stored = Convert.FromHexString(
            "06" + "1F" + "0700000000000000" + "1001030000" + "01" + "0161" + "000000000000F03F" + "00000000" + "0900000000000000"
            + "000000" + "000000" + "02020301" + "00" + "01" + "1F" + "0500000000000000" + "01" + "0162" + "1F01" + "01" + "020302E807");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();
        StoreKey.TryRead("\u0004b~1fk"u8.ToArray(), out StoreKey? key).ShouldBeTrue();

        var settings = new BucketSettings { R = 2, W = 3, LastWriteWins = true, DefaultTtl = TimeSpan.FromSeconds(1) };
        read!.Buckets.Entries.ShouldHaveSingleItem().ShouldBe(new BucketEntry("b", 31, settings, FormerQuorum: 1));
        key.ShouldBe(read.Buckets.Current(StoreKey.Of("b", "k"u8)));
        (key!.Bucket, key.Hash).ShouldBe(("b", StoreKey.Of("b", "k"u8).Hash));
        StoreKey.TryRead("\u0003b~zk"u8.ToArray(), out _).ShouldBeFalse();
    }

    [Fact]
    public void The_stored_form_of_a_bucket_that_evicts_stays_readable()
    {
        byte[] stored = Convert.FromHexString(
            "0A" + "1F" + "0700000000000000" + "1001030000" + "01" + "0161" + "000000000000F03F" + "00000000" + "0900000000000000"
            + "000000" + "000000" + "05050301" + "00" + "01" + "1F" + "0500000000000000" + "01" + "0162" + "0000" + "01" + "00000000"
            + "000000" + "00" + "01" + "0100000000000000" + "0200000000000000" + "80A8D6B907");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();

        read!.Buckets.Entries.ShouldHaveSingleItem().ShouldBe(new BucketEntry("b", Settings: new() { EvictAboveBytes = 2_000_000_000 }));
        read.Secret.ShouldBe(new ClusterSecret(1, 2));
    }

    [Fact]
    public void Only_an_ordinary_bucket_evicts()
    {
        var cache = new BucketEdit(["b"], Empties: false, new BucketSettings { EvictAboveBytes = 1 });

        ConfigurationCodec.TryDecode(ConfigurationCodec.Encode(After(Current, cache)), out ClusterConfiguration? read).ShouldBeTrue();
        read!.Buckets.Find("b")!.Settings.ShouldBe(cache.Settings);
        BucketRules.Change(Current, cache with { Buckets = ["strong:b"] }, 1, 0).Configuration.ShouldBeNull();
    }

    [Fact]
    public void The_stored_form_of_a_bucket_with_a_history_stays_readable()
    {
        byte[] stored = Convert.FromHexString(
            "0B" + "1F" + "0700000000000000" + "1001030000" + "01" + "0161" + "000000000000F03F" + "00000000" + "0900000000000000"
            + "000000" + "000000" + "05050301" + "00" + "01" + "1F" + "0500000000000000" + "01" + "0162" + "0000" + "01" + "00000000"
            + "000000" + "00" + "00" + "00" + "E0D403" + "1D" + "1E");

        ConfigurationCodec.TryDecode(stored, out ClusterConfiguration? read).ShouldBeTrue();

        read!.Buckets.Entries.ShouldHaveSingleItem().ShouldBe(
            new BucketEntry("b", Settings: new() { History = TimeSpan.FromMinutes(1) }) { HistorySince = 29, HistoryCutIn = 30 });
    }

    [Fact]
    public void A_history_begins_again_after_a_gap()
    {
        ClusterConfiguration on = After(Current, Hours(5)), longer = After(on, Hours(9)), cut = After(longer, Hours(1));
        ClusterConfiguration again = After(cut, Hours(9)), renewed = After(After(again, new(["b"], Empties: false)), Hours(9));

        new[] { on, longer, cut, again, renewed }.Select(static one => one.Buckets.Find("b")!.HistorySince)
            .ShouldBe([on.Epoch, on.Epoch, on.Epoch, cut.Epoch, renewed.Epoch]);

        static BucketEdit Hours(int hours) => new(["b"], Empties: false, new BucketSettings { History = TimeSpan.FromHours(hours) });
    }

    private static ClusterConfiguration After(ClusterConfiguration before, BucketEdit edit) =>
        BucketRules.Change(before, edit, changeId: 1, enteredByAll: 0).Configuration.ShouldNotBeNull();

    private TopologyChangeResponse Decide(int node, ulong changeId)
    {
        var response = _world.AskNow<TopologyChangeResponse>(Named(node), to => new BucketDecisionRequest(Emptying, changeId, 0, to));
        response.IsDone.ShouldBeTrue(response.Detail.Text);
        return response;
    }
}
