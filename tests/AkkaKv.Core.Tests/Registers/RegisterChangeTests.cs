using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class RegisterChangeTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 3);

    [Fact]
    public void Keys_with_one_tag_change_together_or_not_at_all()
    {
        _world.Execute(0, Put("taken", "{show}b"));

        StrongResult result = _world.Await(_world.Start(1, [Put("mine", "{show}a"), Put("mine", "{show}b") with { IfVersion = 0 }])).Value;

        (result.Succeeded, result.Steps[1].Value.Length, _world.Read(2, "{show}a")).ShouldBe((false, "taken".Length, ""));
        _world.Await(_world.Start(1, [Put("", "{one}a"), Put("", "{two}a")])).Error.ShouldBe(StrongErrors.OtherTag(1));
    }

    [Fact]
    public void Each_key_of_a_tag_may_have_the_largest_value()
    {
        string large = new('x', 1 << 20);
        _world.Execute(0, Put(large, "{tag}a")).Value.Succeeded.ShouldBeTrue();

        _world.Execute(0, Put(large, "{tag}b")).Value.Succeeded.ShouldBeTrue();
        _world.Read(1, "{tag}b").ShouldBe(large);
    }

    [Fact]
    public void An_expired_value_does_not_return_when_a_clock_goes_back()
    {
        _world.Execute(0, Put("a") with { ExpiresAt = _world.WallNow.AddSeconds(1) });
        _world.WallNow += TimeSpan.FromSeconds(2);
        _world.Read(1).ShouldBe("");
        _world.WallNow -= TimeSpan.FromSeconds(2);

        _world.Read(2).ShouldBe("");
    }

    [Fact]
    public void An_update_changes_a_structured_value_and_its_fields_expire()
    {
        Run(new Update().Increment("/n", 2).Set("/brief", 1).Expire("/brief", TimeSpan.FromSeconds(1))).IsSuccess.ShouldBeTrue();
        Run(new Update().Increment("/n")).Text().ShouldBe("[3]");
        Run(new Update().Increment("/n").Remove("/missing")).Error!.Code.ShouldBe(KvErrorCode.UpdateFailed);
        _world.Read(1).ShouldContain("brief");
        _world.WallNow += TimeSpan.FromSeconds(2);

        _world.Read(1).ShouldBe("""{"n":{"$counter":3}}""");
    }

    [Fact]
    public void A_dated_id_that_the_key_has_forgotten_is_refused()
    {
        string dated = $"@{_world.WallNow.ToUnixTimeMilliseconds()}-a";
        _world.Execute(0, Put("a"), dated).Value.Succeeded.ShouldBeTrue();
        _world.WallNow += TimeSpan.FromMinutes(2);
        _world.Advance(TimeSpan.FromMinutes(2));
        _world.Execute(1, Put("a"), dated).Value.Succeeded.ShouldBeTrue();
        for (int id = 0; id < 200; id++)
            _world.Execute(0, Put("b"), $"{id}");

        _world.Execute(1, Put("a"), dated).Error!.Detail.ShouldContain("more than 30 s from the cluster's");

        _world.Read(2).ShouldBe("b");
    }

    [Fact]
    public void An_id_keeps_its_first_outcome_when_a_clock_is_behind()
    {
        _world.Execute(0, Put("a"), "first");
        _world.Execute(0, Put("b") with { IfVersion = 0 }, "failed");
        _world.WallNow -= TimeSpan.FromHours(1);
        for (int id = 0; id < 200; id++)
            _world.Execute(0, Step(StepKind.Delete), $"{id}");

        _world.Execute(1, Put("a"), "first").Value.Succeeded.ShouldBeTrue();
        _world.Execute(1, Put("b") with { IfVersion = 0 }, "failed").Value.Succeeded.ShouldBeFalse();
        _world.Execute(1, Put("other"), "first").Error!.Detail.ShouldContain("other steps");
        _world.Read(2).ShouldBe("");
    }

    [Fact]
    public void A_lease_ends_one_percent_late_whatever_the_wall_clock_does()
    {
        long first = Acquire("a").Steps[0].Version;
        _world.WallNow += TimeSpan.FromDays(1);
        _world.Advance(TimeSpan.FromMilliseconds(10_099));
        Acquire("b", node: 1).Succeeded.ShouldBeFalse();
        _world.Advance(TimeSpan.FromMilliseconds(1));

        Acquire("b", node: 2).Steps[0].Version.ShouldBeGreaterThan(first);
        _world.Execute(0, Step(StepKind.Renew) with { Owner = "a" }).Value.Succeeded.ShouldBeFalse();
    }

    [Fact]
    public void A_restart_starts_a_lease_again()
    {
        Acquire("a");
        _world.Advance(TimeSpan.FromSeconds(20));
        Array.ForEach(_world.Nodes, _world.Restart);
        Acquire("b").Succeeded.ShouldBeFalse();
        _world.Advance(TimeSpan.FromMilliseconds(10_100));

        Acquire("b").Succeeded.ShouldBeTrue();
    }

    [Fact]
    public void Waiters_get_the_lock_in_order_and_a_dead_one_loses_its_place()
    {
        "a b dead c".Split(' ').Select(owner => Acquire(owner).Steps[0].Waiters).ShouldBe([0, 0, 1, 2]);
        _world.Execute(1, Step(StepKind.Release) with { Owner = "a" });
        (Acquire("c").Succeeded, Acquire("new").Succeeded, Acquire("b").Succeeded).ShouldBe((false, false, true));
        _world.Execute(1, Step(StepKind.Release) with { Owner = "b" });
        _world.Advance(TimeSpan.FromSeconds(3));
        (Acquire("new").Succeeded, Acquire("c").Succeeded).ShouldBe((false, false));
        _world.Advance(TimeSpan.FromSeconds(3));

        (Acquire("new").Succeeded, Acquire("c").Succeeded).ShouldBe((false, true));
    }

    private StrongResult Acquire(string owner, int node = 0) =>
        _world.Execute(node, Step(StepKind.Acquire) with { Owner = owner, Lease = TimeSpan.FromSeconds(10), Waits = true }).Value;

    private KvResult<StrongResult> Run(Update update) =>
        _world.Execute(0, Step(StepKind.Put) with { Value = update.ToPut().Value, ContentType = ContentTypes.Update });
}
