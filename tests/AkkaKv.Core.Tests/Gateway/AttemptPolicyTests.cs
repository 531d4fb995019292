using AkkaKv.Api;
using AkkaKv.Core.Gateway;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class AttemptPolicyTests
{
    [Theory]
    [InlineData("{y}b", true)]
    [InlineData("{x}b", false)]
    public void Only_a_transaction_on_several_registers_goes_to_a_primary(string second, bool isForwarded) =>
        AttemptPolicy.First(default, [EntryKey.FromText("strong:b", "{x}a"), EntryKey.FromText("strong:b", second)]).MayForward.ShouldBe(isForwarded);

    private static readonly EntryKey[] Keys = [EntryKey.FromText("db0", "a"), EntryKey.FromText("db0", "b")];

    [Fact]
    public void A_transaction_is_forwarded_three_times_and_shares_until_a_refusal_that_is_no_conflict()
    {
        List<AttemptPlan> plans = [AttemptPolicy.First(default, Keys)];
        while (plans.Count < 4)
            plans.Add(After(plans[^1], KvErrorCode.PreconditionFailed));
        plans.Add(After(plans[^1], KvErrorCode.ValueTooLarge));

        plans.Select(plan => plan.MayForward).ShouldBe([true, true, true, false, false]);
        plans.Select(plan => plan.MayShare).ShouldBe([true, true, true, true, false]);
        After(plans[^1], KvErrorCode.ValueTooLarge).IsOver.ShouldBeTrue();
    }

    [Fact]
    public void A_request_on_registers_is_forwarded_after_each_conflict_and_runs_alone_once_after_another_refusal()
    {
        EntryKey[] registers = [EntryKey.FromText("strong:b", "x"), EntryKey.FromText("strong:b", "y")];
        AttemptPlan plan = AttemptPolicy.First(default, registers);
        for (int conflicts = 0; conflicts < 5; conflicts++)
            plan = AttemptPolicy.After(plan, OrderErrors.NotBegun() with { Code = KvErrorCode.PreconditionFailed }, hasTime: true);
        AttemptPlan alone = AttemptPolicy.After(plan, OrderErrors.NotBegun(), hasTime: true);

        plan.MayForward.ShouldBeTrue();
        (alone.IsOver, alone.MayShare, alone.MayForward).ShouldBe((false, false, false));
        AttemptPolicy.After(alone, OrderErrors.NotBegun(), hasTime: true).IsOver.ShouldBeTrue();
        AttemptPolicy.First(new() { IsLarge = true }, registers).MayShare.ShouldBeFalse();
    }

    private static AttemptPlan After(AttemptPlan last, KvErrorCode code) =>
        AttemptPolicy.After(last, new RefusedAttempt(code, TimeSpan.Zero), Keys, RequestOptions.Default, TimeSpan.FromSeconds(2));
}
