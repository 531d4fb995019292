using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

public sealed class RegisterPartsTests
{
    private static readonly StrongStep Check = Step(StepKind.Check, "c") with { IfVersion = 7 };
    private static readonly StrongStep Decrement = Step(StepKind.Decrement, "d") with { Amount = 300 };

    [Fact]
    public void The_stored_form_of_a_check_and_a_decrement_stays_readable()
    {
        const string stored = "00" + "026964" + "080163080000000000" + "090164000000000000AC02";

        Convert.ToHexString(RegisterSteps.Encode(StepsMode.Run, "id", [Check, Decrement])[^1]).ShouldBe(stored);
        RegisterSteps.Decode(Convert.FromHexString(stored), Bucket, out _)!.Steps.Select(step => (step.Kind, step.IfVersion, step.Amount))
            .ShouldBe([(StepKind.Check, 7, 0), (StepKind.Decrement, null, 300)]);
    }

    [Fact]
    public void A_program_keeps_the_bucket_of_each_step()
    {
        var parts = new RegisterParts(new(Bucket, [Put("1"), Put("2") with { Bucket = "strong:other" }]));

        RegisterParts.RequestOf(parts.ToProgram())!.Steps.Select(step => step.Bucket).ShouldBe([null, "strong:other"]);
        parts.Registers.Select(register => register.Bucket).ShouldBe([Bucket, "strong:other"]);
        RegisterParts.RequestOf(parts.ToProgram()[..20]).ShouldBeNull();
    }

    [Fact]
    public void A_register_that_is_only_checked_records_no_success_and_cannot_fail_a_repetition()
    {
        var parts = new RegisterParts(new(Bucket, [Decrement, Check]) { Id = "id" });

        parts.Decide([Reply(succeeded: true, isRepeated: false), Reply(true, false)]).Value.Next.ShouldBe([new PartStep(0, StepsMode.Run)]);
        parts.Decide([Reply(true, false), Reply(false, false)]).Value.Next.ShouldBe([new(0, StepsMode.Describe), new(1, StepsMode.Run)]);
        StrongResult repeated = parts.Join(parts.Decide([Reply(true, true), Reply(false, false)]).Value, replies: []).Value;
        (repeated.Succeeded, repeated.Steps[1].Version).ShouldBe((true, 7));

        static ReadOnlyMemory<byte> Reply(bool succeeded, bool isRepeated) =>
            RegisterSteps.Encode(new StepsOutcome(new(succeeded, [new StepResult(9)]), isRepeated));
    }
}
