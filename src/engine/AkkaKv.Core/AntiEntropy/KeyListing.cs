using AkkaKv.Core.Trees;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>One of the two replicas that an exchange compares.</summary>
internal enum ExchangeSide : byte
{
    /// <summary>This node's replica.</summary>
    Ours = 0,

    /// <summary>The peer's replica.</summary>
    Theirs = 1,
}

/// <summary>The keys of some leaves, listed page by page by both replicas.</summary>
internal sealed class KeyListing(IReadOnlyList<int> leaves)
{
    /// <summary>No keys are being listed.</summary>
    public static readonly KeyListing None = new([]);

    private const long Complete = -1;

    private readonly KeyDifference _difference = new();
    private readonly long[] _cursors = [0, 0];

    public IReadOnlyList<int> Leaves => leaves;

    /// <summary>Keys held.</summary>
    public int Count => _difference.Count;

    public bool HasDamaged => _difference.HasDamaged;

    /// <summary>The start of the side's next page.</summary>
    public long CursorOf(ExchangeSide side) => _cursors[(int)side];

    public bool IsComplete(ExchangeSide side) => _cursors[(int)side] == Complete;

    public bool IsComplete() => IsComplete(ExchangeSide.Ours) && IsComplete(ExchangeSide.Theirs);

    /// <summary>Adds a page. Keys of other partitions are ignored: a faulty peer may send any.</summary>
    public void Add(ExchangeSide side, TreeKeysResponse page, TreeShape shape, int partition)
    {
        _cursors[(int)side] = page.NextCursor >= 0 ? page.NextCursor : Complete;
        foreach (KeyVersion key in page.Keys)
        {
            if (shape.PartitionOf(key.Key.Hash) != partition)
                continue;
            if (side == ExchangeSide.Ours)
                _difference.AddOurs(key);
            else
                _difference.AddTheirs(key);
        }
    }

    /// <summary>The moves that make both replicas equal, and how many keys cannot move because a record is damaged.</summary>
    public (Queue<(StoreKey Key, MoveKind Kind)> Moves, int Damaged) Find() => _difference.Find();
}
