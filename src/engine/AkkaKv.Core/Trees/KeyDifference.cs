using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Trees;

/// <summary>The direction in which an object has to move.</summary>
internal enum MoveKind
{
    /// <summary>Only the peer has a whole record of the key.</summary>
    Fetch,

    /// <summary>Only this node has one.</summary>
    Push,

    /// <summary>Both have one, in different versions: both are read to see which side lacks what.</summary>
    Both,
}

/// <summary>The keys that two replicas hold in the same leaves, side by side. The caller bounds their number.</summary>
internal sealed class KeyDifference
{
    // In the order of arrival: the order of the moves must not depend on hashes.
    private readonly OrderedDictionary<StoreKey, ulong> _ours = [];
    private readonly OrderedDictionary<StoreKey, ulong> _theirs = [];

    /// <summary>Keys held.</summary>
    public int Count => _ours.Count + _theirs.Count;

    public bool HasDamaged => _ours.ContainsValue(VersionHash.Damaged) || _theirs.ContainsValue(VersionHash.Damaged);

    public void AddOurs(KeyVersion key) => _ours.TryAdd(key.Key, key.Version);

    public void AddTheirs(KeyVersion key) => _theirs.TryAdd(key.Key, key.Version);

    /// <summary>
    /// The moves, and how many of this node's records are damaged without a whole one on the other side. A damaged record gets the
    /// other side's object: its replica reads all other owners before it takes that.
    /// </summary>
    public (Queue<(StoreKey Key, MoveKind Kind)> Moves, int Damaged) Find()
    {
        var moves = new Queue<(StoreKey, MoveKind)>();
        int damaged = 0;
        foreach ((StoreKey key, ulong ours) in _ours)
        {
            ulong theirs = _theirs.GetValueOrDefault(key, VersionHash.Absent);
            Add(moves, key, ours, theirs);
            damaged += ours == VersionHash.Damaged && !IsWhole(theirs) ? 1 : 0;
        }

        foreach ((StoreKey key, ulong theirs) in _theirs)
        {
            if (!_ours.ContainsKey(key))
                Add(moves, key, VersionHash.Absent, theirs);
        }

        return (moves, damaged);
    }

    private static void Add(Queue<(StoreKey, MoveKind)> moves, StoreKey key, ulong ours, ulong theirs)
    {
        bool weHold = IsWhole(ours);
        bool theyHold = IsWhole(theirs);
        if (weHold && theyHold && ours != theirs)
            moves.Enqueue((key, MoveKind.Both));
        else if (weHold && !theyHold)
            moves.Enqueue((key, MoveKind.Push));
        else if (theyHold && !weHold)
            moves.Enqueue((key, MoveKind.Fetch));
    }

    private static bool IsWhole(ulong version) => version is not (VersionHash.Absent or VersionHash.Damaged);
}
