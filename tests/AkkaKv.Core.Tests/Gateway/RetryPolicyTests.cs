using AkkaKv.Api;
using AkkaKv.Core.Gateway;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class RetryPolicyTests
{
    [Fact]
    public void A_command_is_repeated_only_if_it_had_no_effect()
    {
        RetryPolicy.RepeatsCommand(OrderErrors.NotBegun(), 1, "db0", RequestOptions.Default).ShouldBeTrue();
        RetryPolicy.RepeatsCommand(OrderErrors.NotConfirmed("n"), 1, "db0", RequestOptions.Default).ShouldBeFalse();
    }
}
