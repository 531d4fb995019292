using System.Numerics;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>Some ranks of a request, and how many of them must agree. Sets of ranks are bit masks, one bit for each rank.</summary>
/// <param name="Ranks">The ranks of this half; none for an empty half.</param>
/// <param name="Needed">The number of ranks that must agree; a number above that of the ranks is never reached.</param>
public readonly record struct QuorumHalf(uint Ranks, int Needed)
{
    /// <summary>The half that is always reached.</summary>
    public static QuorumHalf Empty => default;

    public bool IsEmpty => Ranks == 0;

    public int Count => BitOperations.PopCount(Ranks);

    /// <summary>The first ranks of a request, from 0.</summary>
    public static QuorumHalf OfFirst(int ranks, int needed)
    {
        Invariant.Require(ranks is >= 0 and <= JointQuorum.RanksMax, "the ranks of a quorum fit into 32 bits", ranks);
        return new QuorumHalf((uint)((1UL << ranks) - 1), needed);
    }

    public bool Has(int rank) => (Ranks & (1u << rank)) != 0;

    /// <summary>The number of ranks of a set that are in this half.</summary>
    public int CountOf(uint ranks) => BitOperations.PopCount(Ranks & ranks);

    /// <summary>The number of ranks that must still agree.</summary>
    public int MissingFrom(uint agreed) => Math.Max(0, Needed - CountOf(agreed));

    public bool IsReachedBy(uint agreed) => MissingFrom(agreed) == 0;

    /// <summary>True while the ranks that have not failed are enough.</summary>
    public bool CanBeReachedWithout(uint failed) => Count - CountOf(failed) >= Needed;
}

/// <summary>
/// A quorum of two equal halves: it is reached when each half is. While the cluster's members change, one half counts the
/// owners before the change and the other those after it; a rank may be in both. An empty half is always reached, so
/// a request outside a change has an empty second half.
/// </summary>
/// <remarks>
/// Invariant: the quorum decides from sets of ranks alone, so it is the same whatever the order in which ranks answer.
/// Source: joint consensus, Ongaro and Ousterhout 2014, section 6.
/// </remarks>
public readonly record struct JointQuorum(QuorumHalf First, QuorumHalf Second)
{
    /// <summary>A set of ranks is a mask of 32 bits; a request has at most two lists of 15 owners.</summary>
    public const int RanksMax = 32;

    /// <summary>The datacenters that must agree beyond those of the two halves; null for none.</summary>
    internal IReadOnlyList<QuorumHalf>? Further { get; init; }

    internal IEnumerable<QuorumHalf> Parts => [First, Second, .. Further ?? []];

    /// <summary>True when both halves count.</summary>
    public bool IsJoint => !Second.IsEmpty;

    public bool IsReachedBy(uint agreed) => First.IsReachedBy(agreed) && Second.IsReachedBy(agreed) && LackingFurther(agreed) == 0;

    /// <summary>False once a half cannot be reached any more.</summary>
    public bool CanBeReachedWithout(uint failed) =>
        First.CanBeReachedWithout(failed) && Second.CanBeReachedWithout(failed) && LackingFurther(~failed) == 0;

    /// <summary>True when the agreement of the rank would bring a half nearer to its quorum.</summary>
    public bool Needs(int rank, uint agreed) =>
        (agreed & (1u << rank)) == 0
        && ((First.Has(rank) && !First.IsReachedBy(agreed)) || (Second.Has(rank) && !Second.IsReachedBy(agreed))
            || (LackingFurther(agreed) & (1u << rank)) != 0);

    /// <summary>The fewest further ranks that reach both halves. A rank that is in both counts for both.</summary>
    public int MissingFrom(uint agreed)
    {
        int first = First.MissingFrom(agreed);
        int second = Second.MissingFrom(agreed);
        int shared = BitOperations.PopCount(First.Ranks & Second.Ranks & ~agreed);
        return first + second - Math.Min(shared, Math.Min(first, second));
    }

    // The ranks of the further datacenters that have not agreed.
    private uint LackingFurther(uint agreed)
    {
        uint ranks = 0;
        for (int at = 0; at < Further?.Count; at++)
            ranks |= Further[at].IsReachedBy(agreed) ? 0 : Further[at].Ranks;
        return ranks;
    }
}
