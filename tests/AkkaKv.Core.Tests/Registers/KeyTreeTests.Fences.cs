using AkkaKv.Api;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Structures;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed partial class KeyTreeTests
{
    // A version is a time here: each is 10 ms later.
    private const long VersionsPerDay = TimeSpan.MillisecondsPerDay / 10;

    [Theory]
    [InlineData("deleted")]
    [InlineData("deleted without a token")]
    [InlineData("deleted while absent")]
    [InlineData("expired")]
    public void A_key_that_is_gone_refuses_the_token_of_an_earlier_holder_for_a_day(string end)
    {
        RegisterContent content = RegisterContent.Empty;
        StrongStep put = Put("new") with { FencingToken = 6 }, delete = Step(StepKind.Delete), late = Put("late") with { FencingToken = 5 };
        Run(ref content, 1, end switch
        {
            "deleted" => [late, delete with { FencingToken = 6 }],
            "deleted without a token" => [put, delete],
            "deleted while absent" => [delete with { FencingToken = 6 }],
            _ => [put with { ExpiresAt = DateTimeOffset.FromUnixTimeMilliseconds(Owner.Start + 15) }],
        });

        content.ToValue(Owner.Start).ExpiresAtMillis.ShouldBeInRange(Owner.Start + TimeSpan.MillisecondsPerDay, Owner.Start + TimeSpan.MillisecondsPerDay + 15);
        Run(ref content, VersionsPerDay, [late]);
        content.Names.ShouldBeEmpty();

        Run(ref content, 3 * VersionsPerDay, [Step(StepKind.Get)]);
        content.ToValue(Owner.Start).IsTombstone.ShouldBeTrue();
    }

    [Fact]
    public void A_key_that_returns_without_a_token_has_that_of_its_earlier_life()
    {
        RegisterContent content = RegisterContent.Empty;
        Run(ref content, 1, [Put("first") with { FencingToken = 6 }, Step(StepKind.Delete)]);
        Run(ref content, 2, [Put("second")]);

        Run(ref content, 3 * VersionsPerDay, [Put("late") with { FencingToken = 5 }]);

        Run(ref content, 3 * VersionsPerDay, [Step(StepKind.Get)]).ShouldStartWith("2 second");
        Run(ref content, 3 * VersionsPerDay, [Put("third") with { FencingToken = 6 }, Step(StepKind.Get)]).ShouldContain("third");
    }
}
