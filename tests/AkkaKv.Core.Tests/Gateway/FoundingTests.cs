using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Ordering;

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
        var world = new TestWorld(nodes: 5, votes: true, isFounded: true);

        Try(world).Failure.ShouldBeNull();

        world.Trace.ShouldContain(sent => sent.Message is RegisterVoteRequest);
        world.Trace.ShouldNotContain(sent => sent.Message is StoreWriteRequest);
    }

    [Fact]
    public void A_trial_fails_while_the_votes_are_late()
    {
        var world = new TestWorld(votes: true, isFounded: true) { Loses = static (from, to, message) => message is RegisterVoteResponse && from != to };
        Try(world).Failure.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.QuorumNotReached);

        world.Loses = static (_, _, _) => false;
        Try(world).Failure.ShouldBeNull();
    }

    private static GatewayTrialResponse Try(TestWorld world) =>
        world.Wait<GatewayTrialResponse>(world.Ask(world.Nodes[0], static caller => new GatewayTrialRequest(WithCommands: false, caller)));

    private static RecoveryStatusResponse StatusOf(TestWorld world) => world.TakeReply<RecoveryStatusResponse>(
        world.Ask(new Address(world.Nodes[0], ActorRole.Recovery, 0), static caller => new RecoveryStatusRequest(caller)));
}
