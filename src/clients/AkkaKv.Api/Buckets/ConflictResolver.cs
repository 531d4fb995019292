namespace AkkaKv.Api.Buckets;

/// <summary>Makes one value of a key's concurrent values. Source: "semantic reconciliation", DeCandia et al. 2007, section 4.4.</summary>
/// <remarks>
/// Siblings share their history, and several readers may merge the same ones. So a merge must give the same result in any order and when
/// it is repeated: a union or a maximum does, and a sum does not.
/// </remarks>
public interface IConflictResolver<T>
{
    /// <summary>Merges two or more values. It may change and return one of them.</summary>
    T Resolve(IReadOnlyList<Sibling<T>> siblings);
}

/// <summary>The usual resolvers.</summary>
public static class ConflictResolver
{
    /// <summary>Merges the values in pairs.</summary>
    public static IConflictResolver<T> Merge<T>(Func<T, T, T> merge)
    {
        ArgumentNullException.ThrowIfNull(merge);
        return new FunctionResolver<T>(siblings => siblings.Select(static sibling => sibling.Value).Aggregate(merge));
    }

    /// <summary>Takes the latest value by the nodes' wall clocks. The next write discards the others.</summary>
    /// <remarks>It merges nothing, so the writes of its bucket are ordered.</remarks>
    public static IConflictResolver<T> LastWriteWins<T>() => new LatestResolver<T>();

    internal static bool Merges<T>(IConflictResolver<T>? resolver) => resolver is not (null or LatestResolver<T>);

    private sealed class LatestResolver<T> : IConflictResolver<T>
    {
        public T Resolve(IReadOnlyList<Sibling<T>> siblings) => siblings.OrderBy(static sibling => sibling.WrittenAt).Last().Value;
    }

    private sealed class FunctionResolver<T>(Func<IReadOnlyList<Sibling<T>>, T> resolve) : IConflictResolver<T>
    {
        public T Resolve(IReadOnlyList<Sibling<T>> siblings) => resolve(siblings);
    }
}
