using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Trees;

/// <summary>
/// Finds the leaves in which two trees differ: from the root down, only below nodes that differ, and the deepest first, so that
/// few nodes wait at a time.
/// </summary>
/// <remarks>The order within a level is random: two nodes that repair the same third one rarely meet at the same leaf.</remarks>
public sealed class TreeWalk(TreeShape shape)
{
    private readonly List<int>[] _waiting = [[0], .. Enumerable.Range(1, shape.Levels - 1).Select(static _ => new List<int>())];

    // Each with the larger of its two numbers of keys.
    private readonly List<(int Leaf, int Keys)> _leaves = [];

    /// <summary>Leaves that differ and were not taken.</summary>
    public int LeavesWaiting => _leaves.Count;

    /// <summary>No nodes are left to compare; leaves may be left to take.</summary>
    public bool IsOver => Array.TrueForAll(_waiting, groups => groups.Count == 0);

    /// <summary>Takes the next groups to compare, all of one level.</summary>
    public (int Level, int[] Groups) Next(RandomSource random, int max)
    {
        int level = shape.Levels - 1;
        while (level > 0 && _waiting[level].Count == 0)
            level--;
        List<int> waiting = _waiting[level];
        var groups = new int[Math.Min(max, waiting.Count)];
        for (int i = 0; i < groups.Length; i++)
        {
            int at = random.Next(waiting.Count);
            groups[i] = waiting[at];
            waiting[at] = waiting[^1];
            waiting.RemoveAt(waiting.Count - 1);
        }

        return (level, groups);
    }

    /// <summary>True when a response has all nodes that were requested.</summary>
    public bool Fits(int level, int groups, TreeNodesResponse response)
    {
        int nodes = groups * shape.GroupSizeOf(level);
        return response.Hashes.Count == nodes && (level < shape.Levels - 1 || response.Keys.Count == nodes);
    }

    /// <summary>Compares two responses that fit.</summary>
    public void Compare(int level, int[] groups, TreeNodesResponse ours, TreeNodesResponse theirs)
    {
        int size = shape.GroupSizeOf(level);
        bool ofLeaves = level == shape.Levels - 1;
        for (int i = 0; i < ours.Hashes.Count; i++)
        {
            if (ours.Hashes[i] == theirs.Hashes[i])
                continue;
            int node = (groups[i / size] * size) + (i % size);
            if (ofLeaves)
                _leaves.Add((node, Math.Max(ours.Keys[i], theirs.Keys[i])));
            else
                _waiting[level + 1].Add(node);
        }
    }

    /// <summary>Takes leaves with about this many keys together; at least one leaf.</summary>
    public IReadOnlyList<int> TakeLeaves(int keys)
    {
        var taken = new List<int>();
        long sum = 0;
        while (_leaves.Count > 0 && taken.Count < TreeKeysRequest.LeavesMax && (taken.Count == 0 || sum + _leaves[^1].Keys <= keys))
        {
            (int leaf, int inLeaf) = _leaves[^1];
            _leaves.RemoveAt(_leaves.Count - 1);
            taken.Add(leaf);
            sum += inLeaf;
        }

        return taken;
    }
}
