using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;

namespace AkkaKv.Core.Tests.Reaping;

public sealed class ReapRoundTests
{
    private static readonly NodeId[] Members = [new("node-1"), new("node-2")];
    private static readonly DeadKey[] Keys = [new(StoreKey.Of("carts", "a"u8), 1), new(StoreKey.Of("carts", "b"u8), 1)];

    [Fact]
    public void The_combined_verdict_is_the_worst_of_any_member()
    {
        var round = new ReapRound(1, Keys, Members);
        round.Add(Done(Members[0], ReapVerdict.Agreed, ReapVerdict.Agreed));
        round.VerdictOf(0).ShouldBe(ReapVerdict.Unsure, "one has not answered");
        round.Add(Done(Members[1], ReapVerdict.Agreed, ReapVerdict.Hinted));
        round.IsComplete.ShouldBeTrue();
        round.VerdictOf(0).ShouldBe(ReapVerdict.Agreed);
        round.VerdictOf(1).ShouldBe(ReapVerdict.Hinted);
    }

    [Fact]
    public void Responses_of_non_members_duplicates_and_wrong_lengths_are_ignored()
    {
        var round = new ReapRound(1, Keys, Members);
        round.Add(Done(Members[0], ReapVerdict.Agreed, ReapVerdict.Differs));
        round.Add(Done(Members[0], ReapVerdict.Agreed, ReapVerdict.Agreed));
        round.Add(Done(new NodeId("node-9"), ReapVerdict.Agreed, ReapVerdict.Agreed));
        round.Add(Done(Members[1], ReapVerdict.Agreed));
        round.IsComplete.ShouldBeFalse();
        round.Add(Done(Members[1], ReapVerdict.Agreed, ReapVerdict.Agreed));
        round.IsComplete.ShouldBeTrue();
        round.VerdictOf(1).ShouldBe(ReapVerdict.Differs);
    }

    private static ReapCheckResponse Done(NodeId member, params ReapVerdict[] verdicts) => new(1, member, verdicts);
}
