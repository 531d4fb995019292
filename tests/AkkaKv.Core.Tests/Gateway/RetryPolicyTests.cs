using AkkaKv.Api;
using AkkaKv.Core.Gateway;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class RetryPolicyTests
{
    [Theory]
    [InlineData(KvErrorCode.NotEnoughReplicas, OrderNeed.Optional, 0, "Unordered")]
    [InlineData(KvErrorCode.NotEnoughReplicas, OrderNeed.UnlessMerging, 3, "WhenMajorityReturns")]
    [InlineData(KvErrorCode.NotEnoughReplicas, OrderNeed.UnlessMerging, 4, "NoneInOutage")]
    [InlineData(KvErrorCode.QuorumNotReached, OrderNeed.Optional, 19, "AfterPause")]
    [InlineData(KvErrorCode.PreconditionFailed, OrderNeed.Optional, 19, "Same")]
    [InlineData(KvErrorCode.PreconditionFailed, OrderNeed.Optional, 20, "NoneForConflicts")]
    [InlineData(KvErrorCode.ValueTooLarge, OrderNeed.Optional, 0, "None")]
    public void A_transaction_is_split_only_where_the_user_chose_that(KvErrorCode refusal, OrderNeed need, int seconds, string next)
    {
        var attempt = new RefusedAttempt(refusal, TimeSpan.FromSeconds(seconds));
        var plan = new AttemptPlan(AttemptPath.Ordered) { MajorityLostAt = TimeSpan.Zero };

        $"{RetryPolicy.OfTransaction(plan, attempt, need, RequestOptions.Default, TimeSpan.FromSeconds(2))}".ShouldBe(next);
    }

    [Fact]
    public void A_command_is_repeated_only_if_it_had_no_effect()
    {
        RetryPolicy.RepeatsCommand(OrderErrors.NotBegun(), 1, "db0", RequestOptions.Default).ShouldBeTrue();
        RetryPolicy.RepeatsCommand(OrderErrors.NotConfirmed("n"), 1, "db0", RequestOptions.Default).ShouldBeFalse();
    }
}
