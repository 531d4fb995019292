using System.Buffers.Binary;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Versions;

/// <summary>The entries of a counter, and its value.</summary>
/// <remarks>
/// A run is the increments of one writer since it last had no total. It is named by the dot of its first increment. Only its writer changes
/// its entry in <see cref="Part.Totals"/>. Another writer that removes the total leaves a copy in <see cref="Part.Resets"/>, because a
/// concurrent increment brings the whole total back. An increment with an id also leaves its amount in <see cref="Part.Increments"/>: when
/// two writers have run the same update, it counts once. Writes below the format level 5 leave it in <see cref="Part.UpdateIds"/>.
/// </remarks>
internal static class CounterRuns
{
    private const int RunNameBytes = 2 * sizeof(ulong);

    public static Int128 ValueOf(DotView counter)
    {
        (Int128 sum, EntryKinds kinds) = (0, counter.Tree.Summary.Kinds);
        foreach ((ReadOnlyMemory<byte> run, DotView total) in counter[Part.Totals].Children())
        {
            (long amount, ulong seen) = kinds.HasFlag(EntryKinds.Reset) ? ResetOf(counter, run.Span) : default;
            if (total.Own is [.., var entry])
                sum += (Int128)Read(entry).Amount - (IsOfTerm(entry, seen) ? amount : 0);
        }

        foreach (VersionedValue[] copies in kinds.HasFlag(EntryKinds.UpdateId) ? RepeatedIn(counter) : [])
        {
            // If one copy was reset, the update was.
            VersionedValue[] counted = Array.FindAll(copies, copy => IsCounted(counter, copy));
            foreach (VersionedValue copy in counted.Skip(counted.Length == copies.Length ? 1 : 0))
                sum -= Read(copy).Amount;
        }

        return sum;
    }

    /// <summary>The increments of all copies of an update.</summary>
    public static VersionedValue[] CopiesOf(DotView counter, ReadOnlyMemory<byte> id) =>
        [.. counter[Part.UpdateIds][id.Span].Own, .. counter[Part.Increments][id.Span].Own];

    /// <summary>The name that follows the path of a container of ids.</summary>
    public static ReadOnlyMemory<byte> IdOf(DotView ids, ReadOnlyMemory<byte> path) =>
        path[EntryPath.NameAt(path.Span, ids.Path.Length).Start..];

    // A reset of another term may have seen increments that were undone, so a concurrent ordered increment outranks it. A leader that
    // knows of the reset begins a new run.
    public static bool IsOfTerm(VersionedValue total, ulong counter) =>
        !total.IsOrdered || OrderBallot.TermOf(total.Dot.Counter) == OrderBallot.TermOf(counter);

    public static bool IsCounted(DotView counter, VersionedValue copy)
    {
        ReadOnlySpan<byte> run = RunName(copy.Dot with { Counter = Read(copy).Counter });
        return counter[Part.Totals][run].Exists && ResetOf(counter, run).Counter < copy.Dot.Counter;
    }

    // Of concurrent resets, the one that has seen most.
    public static (long Amount, ulong Counter) ResetOf(DotView counter, ReadOnlySpan<byte> run) =>
        counter[Part.Resets][run].Own is { Count: > 0 } resets ? resets.Select(Read).MaxBy(static reset => reset.Counter) : default;

    public static ReadOnlySpan<byte> RunName(Dot first)
    {
        var name = new ByteWriter(RunNameBytes);
        name.UInt64(first.Writer);
        name.UInt64(first.Counter);
        return name.Written.Span;
    }

    public static ulong FirstOf(ReadOnlySpan<byte> run) =>
        run.Length == RunNameBytes ? BinaryPrimitives.ReadUInt64LittleEndian(run[sizeof(ulong)..]) : 0;

    /// <param name="counter">For a reset, that of the newest increment that it has seen; for a copy, that of its run.</param>
    public static ReadOnlyMemory<byte> Payload(long amount, ulong counter = 0)
    {
        var payload = new ByteWriter(18);
        payload.UInt64((ulong)amount);
        payload.VarInt(counter);
        return payload.Written;
    }

    public static (long Amount, ulong Counter) Read(VersionedValue entry)
    {
        var payload = new ByteReader(entry.Content.Payload);
        return ((long)payload.UInt64(), payload.VarInt());
    }

    // The ids without an index are few, because their level has a low limit. A copy of one of them may be among the others.
    private static IEnumerable<VersionedValue[]> RepeatedIn(DotView counter)
    {
        (DotView unindexed, DotView indexed) = (counter[Part.UpdateIds], counter[Part.Increments]);
        foreach ((ReadOnlyMemory<byte> id, DotView copies) in unindexed.Children())
        {
            if (copies.Own.Count > 1 || (indexed.Count > 0 && indexed[id.Span].Count > 0))
                yield return CopiesOf(counter, id);
        }

        foreach (DotView copies in indexed.Count > 1 ? EntryIndex.PlacesIn(IndexKind.RepeatedIncrement, indexed) : [])
        {
            if (unindexed[IdOf(indexed, copies.Path).Span].Count == 0)
                yield return [.. copies.Own];
        }
    }
}
