using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Directories;

/// <summary>What a node remembers for all members. The tables spread by gossip.</summary>
/// <param name="Marks">One for each node at most.</param>
/// <param name="Claims">One for each node and kind at most.</param>
public sealed record DirectoryTable(IReadOnlyList<DirectoryMark> Marks, IReadOnlyList<CounterClaim> Claims, CopyLoss Loss)
{
    public static DirectoryTable Empty { get; } = new([], [], CopyLoss.None);

    public DirectoryMark? MarkOf(NodeId node) => Marks.FirstOrDefault(mark => mark.Node == node);

    public CounterClaim? ClaimOf(NodeId node, CounterKind kind) => Claims.FirstOrDefault(claim => claim.Node == node && claim.Kind == kind);

    /// <summary>A list to which the other table adds nothing stays the same object, so that an equal result means no news.</summary>
    public DirectoryTable Merge(DirectoryTable other, Func<NodeId, bool> isMember) =>
        new(Either(Marks, MergeMarks(other, isMember)), Either(Claims, MergeClaims(other, isMember)), Loss.Merge(other.Loss));

    private static IReadOnlyList<T> Either<T>(IReadOnlyList<T> before, T[] after) => before.SequenceEqual(after) ? before : after;

    // Of two marks that have diverged the known one stays, because it is the evidence against the other.
    private DirectoryMark[] MergeMarks(DirectoryTable other, Func<NodeId, bool> isMember) =>
    [
        .. Marks.Concat(other.Marks).Where(mark => isMember(mark.Node)).GroupBy(static mark => mark.Node)
            .Select(static marks => marks.Aggregate(static (known, news) => news.Includes(known) && !known.Includes(news) ? news : known)),
    ];

    // The claim of a former member stays until a successor has continued above it.
    private CounterClaim[] MergeClaims(DirectoryTable other, Func<NodeId, bool> isMember)
    {
        CounterClaim[] newest = [.. Claims.Concat(other.Claims).GroupBy(static claim => (claim.Node, claim.Kind))
            .Select(static claims => claims.Aggregate(static (known, news) => news.Ceiling > known.Ceiling ? news : known))];
        return Array.FindAll(newest, claim => isMember(claim.Node)
            || !Array.Exists(newest, successor => successor.Covers(claim) && successor.Inherited >= claim.Ceiling));
    }
}
