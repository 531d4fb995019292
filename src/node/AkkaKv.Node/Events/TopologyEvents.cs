using AkkaKv.Api;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Events;

/// <summary>Logs the commit, the phases and the end of each change of the members. Only the loop of the topology's actor uses it.</summary>
/// <param name="known">The configuration at the node's start; null on a new founder.</param>
internal sealed class TopologyEvents(ClusterConfiguration? known, Action<NodeEvent> log)
{
    private (long OwnersEpoch, TopologyPhase Phase) _logged = (known?.OwnersEpoch ?? 1, known?.Phase ?? TopologyPhase.Settled);
    private FormatLevel? _formats = known?.Formats.Active;
    private ClusterConfiguration? _previous = known;

    /// <summary>A node may skip epochs, so a text says only what this configuration and the previous one prove.</summary>
    public void Observe(ClusterConfiguration decided)
    {
        ObserveFormats(decided.Formats);
        string? news = _logged != (decided.OwnersEpoch, decided.Phase) ? TextOf(decided, _previous)
            : _previous is { Staged.Count: > 0 } && decided.Staged.Count == 0 ? $"The staged change was aborted. {MembersOf(decided)}"
            : null;
        (_logged, _previous) = ((decided.OwnersEpoch, decided.Phase), decided);
        if (news is null)
            return;
        string text = $"{news} Epoch {decided.Epoch}, phase {EnumText.Of(decided.Phase)}.";
        log(new NodeEvent(NodeEventId.TopologyChanged, NodeEventLevel.Information, text));
    }

    // The level with which a cluster is founded is no news.
    private void ObserveFormats(ClusterFormats formats)
    {
        if (formats.IsRising)
            return;
        if (formats.Active > _formats)
        {
            string text = $"The cluster now writes format level {(int)formats.Active}. A rollback to a release without it is impossible.";
            log(new NodeEvent(NodeEventId.TopologyChanged, NodeEventLevel.Information, text));
        }

        _formats = formats.Active;
    }

    private static string MembersOf(ClusterConfiguration decided) =>
        $"Members: {string.Join(", ", decided.Members.Select(one => one.Node.Name))}.";

    private static string TextOf(ClusterConfiguration decided, ClusterConfiguration? previous) => decided.Phase switch
    {
        TopologyPhase.Settled when previous is { IsTakenBack: true } && previous.Members.SequenceEqual(decided.Members) =>
            $"The change was aborted. {MembersOf(decided)}",
        TopologyPhase.Settled => $"The change has ended. {MembersOf(decided)}",
        _ when decided.IsTakenBack => $"The change is being aborted ({ChangesOf(decided)}). Reads go to the old owners.",
        TopologyPhase.WriteBothReadOld => $"A change is committed ({ChangesOf(decided)}). The new owners fetch their partitions.",
        TopologyPhase.WriteBothReadNew => "The new owners have their partitions, and serve the reads.",
        _ => "Writes go only to the new owners. The former owners delete their copies.",
    };

    private static string ChangesOf(ClusterConfiguration decided)
    {
        IReadOnlyList<RingMember> next = decided.Next ?? [];
        IEnumerable<string> leaves = decided.Members.ExceptBy(next.Select(one => one.Node), one => one.Node)
            .Select(one => $"{one.Node.Name} leaves{(decided.Gone.Contains(one.Node) ? " as dead" : "")}");
        IEnumerable<string> others = next.Except(decided.Members)
            .Select(one => $"{one.Node.Name} {ChangeOf(decided.Members.FirstOrDefault(old => old.Node == one.Node), one)}");
        return string.Join(", ", leaves.Concat(others).DefaultIfEmpty("the same members"));
    }

    private static string ChangeOf(RingMember? before, RingMember after) => before switch
    {
        null => "joins",
        _ when before.Endpoint != after.Endpoint => $"moves to {after.Endpoint}",
        _ when before.Datacenter != after.Datacenter => $"gets the datacenter {after.Datacenter}",
        _ when before.Zone != after.Zone => $"gets the zone \"{after.Zone}\"",
        _ when !before.Weight.Equals(after.Weight) => FormattableString.Invariant($"gets the weight {after.Weight}"),
        _ => "is updated",
    };
}
