using System.Collections.Frozen;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>
/// The nodes that have just refused a write because their disks are nearly full. Further writes leave them out, until one of them asks
/// again after a while.
/// </summary>
internal sealed class FullNodes
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly SortedDictionary<NodeId, TimeSpan> _until = [];

    /// <summary>A node has refused a write.</summary>
    public void Note(NodeId node, TimeSpan now) => _until[node] = now + Patience;

    public IReadOnlySet<NodeId> At(TimeSpan now) => _until.Count == 0 ? FrozenSet<NodeId>.Empty : Remaining(now);

    private HashSet<NodeId> Remaining(TimeSpan now)
    {
        foreach (NodeId node in _until.Where(full => full.Value <= now).Select(full => full.Key).ToArray())
            _until.Remove(node);
        return _until.Keys.ToHashSet();
    }
}
