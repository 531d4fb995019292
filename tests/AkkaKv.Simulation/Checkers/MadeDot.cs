using AkkaKv.Core.Versions;

namespace AkkaKv.Simulation.Checkers;

/// <summary>A write as the replica that made its dot stored it.</summary>
/// <param name="Operation">The operation that the dot names.</param>
/// <param name="Seen">The version vector of the replica's set with the write; null when only a client saw the dot.</param>
/// <param name="Held">The dots of that set.</param>
/// <param name="AtMillis">The wall clock of the replica's node, Unix milliseconds.</param>
internal sealed record MadeDot(int Operation, VersionVector? Seen, Dot[] Held, long AtMillis)
{
    public static MadeDot Of(int operation, SiblingSet set, long atMillis) =>
        new(operation, set.Seen, Array.ConvertAll(set.Values.ToArray(), static value => value.Dot), atMillis);

    /// <summary>Whether the replica had seen another write and held its value no longer.</summary>
    public bool Replaced(Dot other) => Seen is not null && Seen.Covers(other) && Array.IndexOf(Held, other) < 0;
}
