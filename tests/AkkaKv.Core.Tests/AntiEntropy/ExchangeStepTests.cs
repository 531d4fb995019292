using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;

namespace AkkaKv.Core.Tests.AntiEntropy;

public sealed class ExchangeStepTests
{
    private static readonly ExchangeStep[] Steps = Enum.GetValues<ExchangeStep>();

    [Fact]
    public void These_steps_follow_each_other_and_no_others()
    {
        Followers(ExchangeStep.Waiting).ShouldBe("FetchingRoots Failed");
        Followers(ExchangeStep.FetchingRoots).ShouldBe("AwaitingRebuild WalkingTree Done Failed");
        Followers(ExchangeStep.AwaitingRebuild).ShouldBe("FetchingRoots Failed");
        Followers(ExchangeStep.WalkingTree).ShouldBe("AwaitingRebuild WalkingTree ListingKeys Done Failed");
        Followers(ExchangeStep.ListingKeys).ShouldBe("MovingObjects PutOff Failed");
        Followers(ExchangeStep.MovingObjects).ShouldBe("WalkingTree ListingKeys Done Failed");
        foreach (ExchangeStep step in Steps.Where(step => step.IsFinal()))
            Followers(step).ShouldBe("");
    }

    [Fact]
    public void Every_step_can_be_reached_and_every_exchange_can_end()
    {
        foreach (ExchangeStep step in Steps)
        {
            Reachable(ExchangeStep.Waiting).ShouldContain(step);
            if (!step.IsFinal())
                Reachable(step).ShouldContain(ExchangeStep.Done);
        }
    }

    [Theory]
    [InlineData(typeof(TreeNodesResponse), ExchangeStep.FetchingRoots)]
    [InlineData(typeof(TreeKeysResponse), ExchangeStep.ListingKeys)]
    [InlineData(typeof(ReplicaReadResponse), ExchangeStep.MovingObjects)]
    public void The_repair_status_shows_the_step_that_waits_for_a_reply(Type lost, ExchangeStep step)
    {
        var cluster = new ExchangeWorld(ExchangeWorld.OnCommand, partitions: 1);
        cluster.Set(1, ExchangeWorld.SetOf(1, 1), 2);
        cluster.World.Loses = (from, to, message) => from.Node != to.Node && message.GetType() == lost;
        cluster.StartRepair(1);
        cluster.World.Advance(TimeSpan.FromSeconds(5));
        ExchangeStatus exchange = cluster.State(1).Exchanges.ShouldHaveSingleItem();
        exchange.Step.ShouldBe(step);
        exchange.Peer.ShouldBe(cluster.Node(2));
        exchange.ToString().ShouldContain($"partition 0 with node-2: {step}");
        cluster.Repair(1)!.Exchanges.Select(static one => (one.Partition, one.Peer, one.Step)).ShouldBe([(0, "node-2", Api.EnumText.Of(step))]);
        cluster.World.Loses = (_, _, _) => false;
        cluster.World.Advance(TimeSpan.FromMinutes(2));
        cluster.Repair(1)!.Exchanges.ShouldBeEmpty();
        cluster.Repair(1)!.KeysMoved.ShouldBe(1);
    }

    [Fact]
    public void An_exchange_that_takes_long_is_reported_to_the_host_once()
    {
        AntiEntropyOptions slow = ExchangeWorld.OnCommand with
        {
            PauseMin = TimeSpan.FromSeconds(20),
            PauseMax = TimeSpan.FromMinutes(1),
            StepTimeout = TimeSpan.FromSeconds(2),
            LongExchange = TimeSpan.FromSeconds(10),
        };
        var cluster = new ExchangeWorld(slow, partitions: 1);
        cluster.Set(1, ExchangeWorld.SetOf(1, 1), 2);
        cluster.StartRepair(1);
        cluster.World.Advance(TimeSpan.FromMinutes(1));

        ExchangeDelayed delayed = cluster.Sent<ExchangeDelayed>(between: false).ShouldHaveSingleItem();
        delayed.Age.ShouldBeInRange(TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(12));
        delayed.Exchange.Peer.ShouldBe(cluster.Node(2));
    }

    private static string Followers(ExchangeStep step) => string.Join(' ', Steps.Where(next => ExchangeSteps.CanFollow(step, next)));

    private static HashSet<ExchangeStep> Reachable(ExchangeStep start)
    {
        HashSet<ExchangeStep> found = [start];
        var open = new Queue<ExchangeStep>(found);
        while (open.TryDequeue(out ExchangeStep step))
        {
            foreach (ExchangeStep next in Steps.Where(next => ExchangeSteps.CanFollow(step, next) && found.Add(next)))
                open.Enqueue(next);
        }

        return found;
    }
}
