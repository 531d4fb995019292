using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Tests.Events;

public sealed class TopologyEventsTests
{
    [Fact]
    public void Each_phase_is_logged_once_and_other_epochs_are_not()
    {
        RingMember a = new(new NodeId("a")), b = new(new NodeId("b")), c = new(new NodeId("c"));
        var configuration = new ClusterConfiguration(2, 1, 8, 1, [a, b]);
        var texts = new List<string>();
        var events = new TopologyEvents(null, logged => texts.Add(logged.Text));
        events.Observe(configuration);

        configuration = configuration with
        {
            Epoch = 3, RingEpoch = 3, Phase = TopologyPhase.WriteBothReadOld, Next = [a with { Weight = 1.5 }, c], Gone = [b.Node],
        };
        events.Observe(configuration);
        while (configuration.Phase != TopologyPhase.Settled)
        {
            events.Observe(configuration);
            events.Observe(configuration = ConfigurationSteps.Advance(configuration));
        }

        texts.ShouldBe(
        [
            "A change is committed (b leaves as dead, a gets the weight 1.5, c joins). The new owners fetch their partitions. "
                + "Epoch 3, phase write-both-read-old.",
            "The new owners have their partitions, and serve the reads. Epoch 4, phase write-both-read-new.",
            "Writes go only to the new owners. The former owners delete their copies. Epoch 5, phase write-new.",
            "The change has ended. Members: a, c. Epoch 6, phase settled.",
        ]);
    }

    [Fact]
    public void An_abort_is_logged_before_and_after_the_commit()
    {
        RingMember a = new(new NodeId("a")), b = new(new NodeId("b"));
        var staged = new ClusterConfiguration(2, 1, 8, 1, [a, b]) { Staged = [new StagedChange(ChangeKind.Leave, b.Node, null, false)] };
        ClusterConfiguration reverting =
            staged with { Epoch = 4, RingEpoch = 4, Staged = [], Phase = TopologyPhase.WriteNew, Next = [a], IsTakenBack = true };
        var texts = new List<string>();

        new TopologyEvents(staged, logged => texts.Add(logged.Text)).Observe(staged with { Epoch = 3, Staged = [] });
        new TopologyEvents(reverting, logged => texts.Add(logged.Text)).Observe(ConfigurationSteps.Advance(reverting));

        texts.ShouldBe(
        [
            "The staged change was aborted. Members: a, b. Epoch 3, phase settled.",
            "The change was aborted. Members: a, b. Epoch 5, phase settled.",
        ]);
    }
}
