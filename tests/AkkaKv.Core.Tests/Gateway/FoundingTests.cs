using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Gateway;

public sealed class FoundingTests
{
    [Fact]
    public void The_founding_of_an_earlier_release_lets_the_owners_vote_although_its_ring_has_the_same_epoch()
    {
        var world = new TestWorld(votes: true);
        world.Run(world.Nodes[0], "incr k").ShouldBe(nameof(KvOutcome.NotAttempted));
        StatusOf(world).Votes.ShouldBeFalse();

        world.Adopt(world.Topology with { Formats = FormatLevel.Baseline });

        StatusOf(world).Votes.ShouldBeTrue();
        world.Run(world.Nodes[0], "incr k").ShouldBe("1");
    }

    [Fact]
    public void Trials_store_nothing()
    {
        TestWorld world = OrderWorld.Of(nodes: 5);

        Try(world).Failure.ShouldBeNull();

        world.Trace.ShouldContain(sent => sent.Message is LeaderRequests);
        world.Trace.ShouldNotContain(sent => sent.Message is StoreWriteRequest);
    }

    [Fact]
    public void A_trial_fails_while_the_logs_are_silent()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        world.Loses = static (_, _, message) => message is LeaderResponses;
        Try(world).Failure.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.QuorumNotReached);

        world.Loses = static (_, _, _) => false;
        Try(world).Failure.ShouldBeNull();
    }

    private static GatewayTrialResponse Try(TestWorld world) =>
        world.Wait<GatewayTrialResponse>(world.Ask(world.Nodes[0], static caller => new GatewayTrialRequest(WithCommands: false, caller)));

    private static RecoveryStatusResponse StatusOf(TestWorld world) => world.TakeReply<RecoveryStatusResponse>(
        world.Ask(new Address(world.Nodes[0], ActorRole.Recovery, 0), static caller => new RecoveryStatusRequest(caller)));
}
