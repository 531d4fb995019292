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
    // A list beside each dictionary: the order of the moves must not depend on the dictionary's.
    private readonly List<KeyVersion> _ours = [];
    private readonly List<KeyVersion> _theirs = [];
    private readonly Dictionary<StoreKey, ulong> _ourVersions = [];
    private readonly Dictionary<StoreKey, ulong> _theirVersions = [];

    /// <summary>Keys held.</summary>
    public int Count => _ours.Count + _theirs.Count;

    public bool HasDamaged => _ours.Concat(_theirs).Any(static key => key.Version == VersionHash.Damaged);

    public void AddOurs(KeyVersion key) => Add(key, _ours, _ourVersions);

    public void AddTheirs(KeyVersion key) => Add(key, _theirs, _theirVersions);

    /// <summary>
    /// The moves, and how many of this node's records are damaged without a whole one on the other side. A damaged record gets the
    /// other side's object: its replica reads all other owners before it takes that.
    /// </summary>
    public (Queue<(StoreKey Key, MoveKind Kind)> Moves, int Damaged) Find()
    {
        var moves = new Queue<(StoreKey, MoveKind)>();
        int damaged = 0;
        foreach (KeyVersion ours in _ours)
        {
            ulong theirs = _theirVersions.GetValueOrDefault(ours.Key, VersionHash.Absent);
            Add(moves, ours.Key, ours.Version, theirs);
            damaged += ours.Version == VersionHash.Damaged && !IsWhole(theirs) ? 1 : 0;
        }

        foreach (KeyVersion theirs in _theirs)
        {
            if (!_ourVersions.ContainsKey(theirs.Key))
                Add(moves, theirs.Key, VersionHash.Absent, theirs.Version);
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

    private static void Add(KeyVersion key, List<KeyVersion> list, Dictionary<StoreKey, ulong> versions)
    {
        if (versions.TryAdd(key.Key, key.Version))
            list.Add(key);
    }
}
