using AkkaKv.Api;
using AkkaKv.Core.Gateway;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class RetryPolicyTests
{
    [Theory]
    [InlineData(KvErrorCode.NotEnoughReplicas, 3, "WhenMajorityReturns")]
    [InlineData(KvErrorCode.NotEnoughReplicas, 4, "NoneInOutage")]
    [InlineData(KvErrorCode.QuorumNotReached, 19, "AfterPause")]
    [InlineData(KvErrorCode.PreconditionFailed, 19, "Same")]
    [InlineData(KvErrorCode.PreconditionFailed, 20, "NoneForConflicts")]
    [InlineData(KvErrorCode.ValueTooLarge, 0, "None")]
    public void A_transaction_is_repeated_for_a_bounded_time(KvErrorCode refusal, int seconds, string next)
    {
        var attempt = new RefusedAttempt(refusal, TimeSpan.FromSeconds(seconds));
        var plan = new AttemptPlan { MajorityLostAt = TimeSpan.Zero };

        $"{RetryPolicy.OfTransaction(plan, attempt, RequestOptions.Default, TimeSpan.FromSeconds(2))}".ShouldBe(next);
    }

    [Fact]
    public void A_command_is_repeated_only_if_it_had_no_effect()
    {
        RetryPolicy.RepeatsCommand(OrderErrors.NotBegun(), 1, "db0", RequestOptions.Default).ShouldBeTrue();
        RetryPolicy.RepeatsCommand(OrderErrors.NotConfirmed("n"), 1, "db0", RequestOptions.Default).ShouldBeFalse();
    }
}
