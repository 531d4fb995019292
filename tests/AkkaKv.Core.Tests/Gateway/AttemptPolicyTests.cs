using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class AttemptPolicyTests
{
    [Theory]
    [InlineData("{y}b", FormatLevel.ParallelCommits, true)]
    [InlineData("{x}b", FormatLevel.ParallelCommits, false)]
    public void Only_a_transaction_on_several_registers_goes_to_a_primary(string second, FormatLevel formats, bool isForwarded) =>
        new AttemptPolicy(OrderNeed.Required, OrderNeed.Required, formats)
            .First(default, [EntryKey.FromText("strong:b", "{x}a"), EntryKey.FromText("strong:b", second)]).MayForward.ShouldBe(isForwarded);

    private static readonly EntryKey[] Keys = [EntryKey.FromText("db0", "a"), EntryKey.FromText("db0", "b")];
    private static readonly AttemptPolicy Refusing = new(OrderNeed.Required, OrderNeed.Required, FormatLevels.Newest);

    [Theory]
    [InlineData(OrderNeed.None, OrderNeed.None, FormatLevels.Newest, "Unordered Unordered")]
    [InlineData(OrderNeed.Optional, OrderNeed.Optional, FormatLevels.Newest, "Ordered WithoutMajority")]
    [InlineData(OrderNeed.Optional, OrderNeed.Required, FormatLevels.Newest, "Ordered Ordered")]
    [InlineData(OrderNeed.Required, OrderNeed.None, FormatLevels.Newest, "KeyByKey KeyByKey")]
    public void The_buckets_and_the_level_decide_the_path(OrderNeed one, OrderNeed other, FormatLevel formats, string paths)
    {
        AttemptPolicy policy = new AttemptPolicy(one, one, formats).With(other);
        AttemptPlan first = policy.First(new() { HasOwnOptions = true }, Keys);

        $"{first.Path} {After(policy, first, KvErrorCode.NotEnoughReplicas).Path}".ShouldBe(paths);
    }

    [Fact]
    public void No_series_of_refusals_takes_a_refusing_bucket_from_its_primaries()
    {
        AttemptPlan[] plans = [Refusing.First(default, Keys)];
        for (int refusals = 0; refusals < 5; refusals++)
        {
            plans = [.. plans.SelectMany(_ => Enum.GetValues<KvErrorCode>(), (plan, code) => After(Refusing, plan, code)).Distinct()];
            plans.ShouldAllBe(plan => plan.Path == AttemptPath.Ordered);
        }
    }

    [Fact]
    public void A_transaction_is_forwarded_three_times_and_shares_until_a_refusal_that_is_no_conflict()
    {
        List<AttemptPlan> plans = [Refusing.First(default, Keys)];
        while (plans.Count < 4)
            plans.Add(After(Refusing, plans[^1], KvErrorCode.PreconditionFailed));
        plans.Add(After(Refusing, plans[^1], KvErrorCode.ValueTooLarge));

        plans.Select(plan => plan.MayForward).ShouldBe([true, true, true, false, false]);
        plans.Select(plan => plan.MayShare).ShouldBe([true, true, true, true, false]);
        After(Refusing, plans[^1], KvErrorCode.ValueTooLarge).IsOver.ShouldBeTrue();
    }

    [Fact]
    public void A_request_on_registers_is_forwarded_after_each_conflict_and_runs_alone_once_after_another_refusal()
    {
        EntryKey[] registers = [EntryKey.FromText("strong:b", "x"), EntryKey.FromText("strong:b", "y")];
        AttemptPolicy policy = AttemptPolicy.OfRegisters(FormatLevels.Newest);
        AttemptPlan plan = policy.First(default, registers);
        for (int conflicts = 0; conflicts < 5; conflicts++)
            plan = AttemptPolicy.After(plan, OrderErrors.NotBegun() with { Code = KvErrorCode.PreconditionFailed }, hasTime: true);
        AttemptPlan alone = AttemptPolicy.After(plan, OrderErrors.NotBegun(), hasTime: true);

        plan.MayForward.ShouldBeTrue();
        (alone.IsOver, alone.MayShare, alone.MayForward).ShouldBe((false, false, false));
        AttemptPolicy.After(alone, OrderErrors.NotBegun(), hasTime: true).IsOver.ShouldBeTrue();
        policy.First(new() { IsLarge = true }, registers).MayShare.ShouldBeFalse();
    }

    private static AttemptPlan After(AttemptPolicy policy, AttemptPlan last, KvErrorCode code) =>
        policy.After(last, new RefusedAttempt(code, TimeSpan.Zero), Keys, RequestOptions.Default, TimeSpan.FromSeconds(2));
}
