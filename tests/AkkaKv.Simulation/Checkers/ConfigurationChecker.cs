using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Checks the configurations that nodes take for decided, as they become known: one for each epoch, each may follow the one
/// before, its rings are sound, and a change waits for all members.
/// </summary>
internal sealed class ConfigurationChecker(SimWorld world) : IWorldObserver
{
    public const string OneLine = "no two nodes ever hold different configurations of one epoch, and each follows the one before";
    public const string Barrier = "a change continues only when every member has entered its phase and done its work";

    private const int SkippedMax = 100;

    private readonly SortedDictionary<long, ClusterConfiguration> _known = [];
    private readonly Dictionary<long, string> _texts = [];
    private readonly HashSet<(int Node, long Epoch)> _entered = [];
    private readonly HashSet<(int Node, long Epoch)> _done = [];

    /// <summary>Every lease of a worker number that was ever agreed.</summary>
    public LeaseTimeline Leases { get; } = new();

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        int node = process.Node.Index;
        switch (message)
        {
            case EpochEntered entered: _entered.Add((node, entered.Configuration.Epoch)); break;
            case EpochWorkResponse { Work.IsDone: true } told: _done.Add((node, told.Work.Epoch)); break;
            case CompareStartRequest { IsOfSnapshots: false, Pairs.Count: > 0 }: CheckComparison(process.Node); break;
        }
    }

    public void ConfigurationSeen(ClusterConfiguration configuration)
    {
        string text = ConfigurationText.Of(configuration);
        if (_texts.TryGetValue(configuration.Epoch, out string? known))
        {
            if (text != known)
                world.Fail(OneLine, $"epoch {configuration.Epoch} has two configurations: {known} and {text}");
            return;
        }

        // Some epochs are skipped by the nodes that the checker sees, but never many in a row.
        if (_known.Count > 0 && configuration.Epoch - _known.Keys.Last() > SkippedMax)
            world.Fail(OneLine, $"epoch {configuration.Epoch} follows {_known.Keys.Last()}, and none between them was decided");
        _texts.Add(configuration.Epoch, text);
        _known.Add(configuration.Epoch, configuration);
        if (RingRules.WhyUnsound(configuration) is { } unsound)
            world.Fail(RingRules.Promise, unsound);
        if (Leases.WhyNot(configuration) is { } shared)
            world.Fail(LeaseTimeline.Promise, shared);
        CheckPair(configuration.Epoch - 1);
        CheckPair(configuration.Epoch);
    }

    public void ClusterRestarted()
    {
        _known.Clear();
        _texts.Clear();
        Leases.Clear();
        _entered.Clear();
        _done.Clear();
    }

    // The predecessor may become known after the successor, when a node skips an epoch.
    private void CheckPair(long epoch)
    {
        if (!_known.TryGetValue(epoch, out ClusterConfiguration? before)
            || !_known.TryGetValue(epoch + 1, out ClusterConfiguration? after))
            return;
        if (HistoryRules.WhyNot(before, after) is { } why)
            world.Fail(OneLine, $"{why}: {_texts[epoch]} and then {_texts[epoch + 1]}");
        if (HistoryRules.WaitsForAll(before, after))
            CheckBarrier(before, after);
    }

    // A node that has not entered the epoch may still acknowledge a write without sending it to the new owners; one that has
    // entered a later epoch does not. While the members are settled a node may clear late, and a comparison that began in one
    // epoch of a ring is as good in the next: it is judged by the last epoch in which the change was under way.
    private void CheckComparison(SimNode node)
    {
        if (world.Line.EnteredBy(node) is not { } configuration)
            return;
        ClusterConfiguration judge = configuration;
        if (configuration.Phase == TopologyPhase.Settled)
            judge = LastUnsettledOf(configuration.OwnersEpoch) ?? configuration;
        long needed = configuration.Phase == TopologyPhase.Settled ? configuration.OwnersEpoch : configuration.WorkEpoch;
        foreach (RingMember member in judge.Everyone)
        {
            int index = SimNode.IndexOf(member.Node);
            if (!_entered.Any(entered => entered.Node == index && entered.Epoch >= needed))
                world.Fail(Barrier, $"{node.Id} compared in {_texts[configuration.Epoch]} although {member.Node} had not entered it");
        }
    }

    private ClusterConfiguration? LastUnsettledOf(long ringEpoch) => _known.Values
        .Where(known => known.RingEpoch == ringEpoch && known.Phase != TopologyPhase.Settled)
        .MaxBy(static known => known.Epoch);

    private void CheckBarrier(ClusterConfiguration before, ClusterConfiguration after)
    {
        foreach (RingMember member in before.Everyone)
        {
            int index = SimNode.IndexOf(member.Node);
            if (!_entered.Any(entered => entered.Node == index && entered.Epoch >= before.WorkEpoch && entered.Epoch <= before.Epoch))
                world.Fail(Barrier, $"{_texts[after.Epoch]} was decided although {member.Node} had not entered {_texts[before.Epoch]}");
            else if (before.HasWork && !_done.Contains((index, before.WorkEpoch)))
                world.Fail(
                    Barrier, $"{_texts[after.Epoch]} was decided although {member.Node} had not done the work of {_texts[before.Epoch]}");
        }
    }
}
