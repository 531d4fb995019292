using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Registers.RegisterWorld;

namespace AkkaKv.Core.Tests.Registers;

/// <summary>A HiLo sequence whose partition has lost most copies may be an old one, or be missing.</summary>
public sealed class LostSequenceTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 3);
    private string _bucket = HiLoSequences.Bucket;

    [Theory]
    [InlineData(true, "10000200")]
    [InlineData(false, "10000100")]
    public void The_first_reservation_after_the_loss_skips_the_gap_and_gets_no_block(bool hasSurvived, string expected)
    {
        if (hasSurvived)
            Reserve().ShouldBeTrue();
        RaiseFloors(isOfLoss: true);

        Reserve().ShouldBeFalse();
        Execute(Step(StepKind.Get)).Text().ShouldBe(expected);
        Reserve().ShouldBeTrue();
        Reserve().ShouldBeTrue();
    }

    [Fact]
    public void A_restored_copy_is_stored_with_the_gap()
    {
        RaiseFloors(isOfLoss: true);

        Execute(Put("500") with { IfVersion = 0, WrittenAt = _world.WallNow }).Value.Succeeded.ShouldBeTrue();
        Execute(Step(StepKind.Get)).Text().ShouldBe("10000500");
    }

    [Theory]
    [InlineData(HiLoSequences.Bucket, false)]
    [InlineData(Bucket, true)]
    public void The_floors_of_a_restore_and_other_buckets_skip_nothing(string bucket, bool isOfLoss)
    {
        _bucket = bucket;
        Reserve().ShouldBeTrue();
        RaiseFloors(isOfLoss);

        Reserve().ShouldBeTrue();
        Execute(Step(StepKind.Get)).Text().ShouldBe("200");
    }

    private void RaiseFloors(bool isOfLoss)
    {
        foreach (NodeId node in _world.Nodes)
            _world.Post(new Address(node, ActorRole.Groups, 0), new FloorsRaised(new(1_000_000, 0, 0)) { IsOfLoss = isOfLoss });
        _world.Run();
    }

    private bool Reserve()
    {
        StepResult read = Execute(Step(StepKind.Get)).Value.Steps[0];
        byte[] next = HiLoSequences.Advanced(read.Value, 100) ?? Encoding.ASCII.GetBytes("100");
        return Execute(Step(StepKind.Put) with { Value = next, IfVersion = read.Version }).Value.Succeeded;
    }

    private KvResult<StrongResult> Execute(StrongStep step) =>
        _world.Await(_world.Ask(_world.Nodes[0], caller => new GatewayStrongRequest(new(_bucket, [step]), caller)));
}
