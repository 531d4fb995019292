namespace AkkaKv.Node.Hosting;

/// <summary>What a process says about its store. The names travel between processes.</summary>
internal enum StoreState
{
    /// <summary>It has not answered. It may be down, or host no node.</summary>
    Silent,

    /// <summary>It has a store, or does not know yet because its directory is not open.</summary>
    MayExist,

    /// <summary>It has no store of this cluster, and founds none.</summary>
    Joins,

    /// <summary>It has none, and founds one if no seed has one: it has both Node:Bootstrap and Akka:Join.</summary>
    Candidate,

    /// <summary>It has none, and its operator has chosen it to found one: it has only Node:Bootstrap.</summary>
    First,
}

/// <param name="Name">That of the node, or the address of a silent process.</param>
internal sealed record StoreAnswer(string Name, StoreState State, bool IsSeed = false);

/// <summary>Decides whether a process with an empty directory may found the store. See ADR 78.</summary>
internal static class FoundingRules
{
    /// <param name="others">The other seeds and members of the Akka cluster.</param>
    /// <returns>Why it must wait; null when it may found.</returns>
    public static string? ObstacleOf(StoreAnswer self, IReadOnlyList<StoreAnswer> others)
    {
        if (self.State != StoreState.First && self is not { State: StoreState.Candidate, IsSeed: true })
            return $"none of the {others.Count} other seeds and members of the Akka cluster reported its configuration yet";
        if (others.FirstOrDefault(static other => other.State == StoreState.MayExist) is { } starting)
            return $"{starting.Name} may have the store, and does not serve yet";
        if (others.FirstOrDefault(other => Precedes(other, self)) is { } founder)
            return $"{founder.Name} founds the store";

        // A silent seed may have the store.
        string[] silent = [.. others.Where(static one => one is { State: StoreState.Silent, IsSeed: true }).Select(static one => one.Name)];
        return self.State == StoreState.Candidate && silent.Length > 0
            ? $"a store is founded only when every seed says that it has none. Start {string.Join(" and ", silent)}"
            : null;
    }

    private static bool Precedes(StoreAnswer other, StoreAnswer self) => other.State == self.State
        ? (other.IsSeed || other.State == StoreState.First) && string.CompareOrdinal(other.Name, self.Name) < 0
        : other.State == StoreState.First;
}
