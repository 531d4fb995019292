using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>Checks each rise of the format level against the processes and the disks, and not against what the nodes report.</summary>
internal sealed class FormatChecker(SimWorld world) : IWorldObserver
{
    public const string Allowed = "a format level is required only after every member has allowed it";
    public const string Stored = "a format level is active only after every member's directory refuses older programs";

    private const long FoundingEpoch = 2;

    private readonly Dictionary<NodeId, FormatLevel> _haveAllowed = [];
    private readonly Dictionary<ulong, FormatLevel> _requiredByDirectory = [];
    private ClusterFormats _checked = ClusterFormats.Baseline;

    public void StoreOpened(SimNode node, NodeStore store)
    {
        if (node.FormatsMax > _haveAllowed.GetValueOrDefault(node.Id, FormatLevel.Baseline))
            _haveAllowed[node.Id] = node.FormatsMax;
    }

    // A disk may be lost later, so it is read whenever the topology actor acts.
    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (from.Role != ActorRole.Topology || _haveAllowed.Count == 0 || _checked.Active == world.Shape.LastFormats)
            return;
        NoteDirectory(process);
        if (message is FactWriteRequest write && ConfigurationCodec.TryDecode(write.Value, out ClusterConfiguration? decided))
            ConfigurationSeen(decided);
    }

    public void ConfigurationSeen(ClusterConfiguration configuration)
    {
        (ClusterFormats formats, long epoch) = (configuration.Formats, configuration.Epoch);
        if (formats.Required <= _checked.Required && formats.Active <= _checked.Active)
            return;
        foreach (RingMember member in configuration.Everyone)
        {
            if (formats.Required > _checked.Required && _haveAllowed.GetValueOrDefault(member.Node) < formats.Required)
                world.Fail(Allowed, $"epoch {epoch} requires {formats.Required}, which no process of {member.Node} allowed");

            // Older programs refuse the directory of a founder from its first opening.
            if (formats.Active > _checked.Active && formats.ActiveSince > FoundingEpoch
                && _requiredByDirectory.GetValueOrDefault(member.StoreId) < formats.Active)
                world.Fail(Stored, $"epoch {epoch} writes {formats.Active}, but an older program opens the directory of {member.Node}");
        }

        _checked = formats;
    }

    public void ClusterRestarted() => _checked = ClusterFormats.Baseline;

    private void NoteDirectory(NodeLifecycle process)
    {
        FormatLevel known = _requiredByDirectory.GetValueOrDefault(process.Node.StoreId);
        if (known < world.Shape.LastFormats && StoredConfiguration.Of(process.Store)?.Formats.Required is { } stored && stored > known)
            _requiredByDirectory[process.Node.StoreId] = stored;
    }
}
