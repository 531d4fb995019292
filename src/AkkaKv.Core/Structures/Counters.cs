using System.Buffers.Binary;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>A counter whose reset removes exactly the increments that it has seen. Its size does not grow with its increments.</summary>
/// <remarks>
/// A run is the increments of one writer since it last had no total. It is named by the dot of its first increment. Only its writer changes
/// its entry in <see cref="Part.Totals"/>. Another writer that removes the total leaves a copy in <see cref="Part.Resets"/>, because a
/// concurrent increment brings the whole total back. An increment with an id also leaves its amount in <see cref="Part.UpdateIds"/>: when
/// two writers have run the same update, it counts once.
/// </remarks>
internal static class Counters
{
    private const int RunNameBytes = 2 * sizeof(ulong);

    // An increment that is still on its way when the reset is forgotten brings back its whole run.
    private const long ResetLifetimeMillis = 7 * TimeSpan.MillisecondsPerDay;
    private const int IdleResetsMax = 256;

    public static Int128 ValueOf(DotView counter)
    {
        Int128 sum = 0;
        foreach ((ReadOnlyMemory<byte> run, DotView total) in counter[Part.Totals].Children())
        {
            (long amount, ulong seen) = ResetOf(counter, run.Span);
            if (total.Own is [.., var entry])
                sum += (Int128)Read(entry).Amount - (IsOfTerm(entry, seen) ? amount : 0);
        }

        foreach ((_, DotView copies) in counter[Part.UpdateIds].Children())
        {
            // If one copy was reset, the update was.
            VersionedValue[] counted = copies.Own.Count > 1 ? [.. copies.Own.Where(copy => IsCounted(counter, copy))] : [];
            foreach (VersionedValue copy in counted.Skip(counted.Length == copies.Own.Count ? 1 : 0))
                sum -= Read(copy).Amount;
        }

        return sum;
    }

    /// <returns>False when the writer's total would leave 64 bits.</returns>
    public static bool TryAdd(Draft draft, DotView counter, long amount)
    {
        (ReadOnlyMemory<byte> run, DotView total) = counter[Part.Totals].Children().LastOrDefault(
            one => IsOwn(draft, one.View)
                && (IsOfTerm(one.View.Own[^1], draft.Dot.Counter) || counter[Part.Resets][one.Name.Span].Own is []));
        if (run.IsEmpty)
        {
            Begin(draft, counter, amount);
            return true;
        }

        Int128 sum = (Int128)Read(total.Own[^1]).Amount + amount;
        if (sum != (long)sum)
            return false;
        draft.Drop(total.Own);
        draft.Add(total, Payload((long)sum));
        if (draft.UpdateId.IsEmpty)
            return true;
        DotView copies = counter[Part.UpdateIds][draft.UpdateId.Span];
        ulong first = FirstOf(run.Span);
        long earlier = copies.Own.Where(copy => copy.Dot == draft.Dot).Select(Read).FirstOrDefault(copy => copy.Counter == first).Amount;
        draft.AddBookkeeping(copies, Payload(earlier + amount, first));
        return true;
    }

    /// <summary>Starts a run, whatever the counter holds.</summary>
    public static void Begin(Draft draft, DotView counter, long amount)
    {
        draft.Add(counter[Part.Totals][RunName(draft.Dot)], Payload(amount));
        if (!draft.UpdateId.IsEmpty)
            draft.AddBookkeeping(counter[Part.UpdateIds][draft.UpdateId.Span], Payload(amount, draft.Dot.Counter));
    }

    public static void Reset(Draft draft, DotView counter, Func<VersionedValue, bool> isMeant)
    {
        foreach ((ReadOnlyMemory<byte> run, DotView total) in counter[Part.Totals].Children())
        {
            if (total.Own is not [.., var entry])
                continue;
            if (isMeant(entry))
                Remove(draft, counter, run.Span, total);

            // The client has read a part of the total, and its context does not say how much.
            else if (draft.Read?.Covers(entry.Dot with { Counter = FirstOf(run.Span) }) is true)
                throw new RefusedException(UpdateErrors.CounterChanged());
        }
    }

    /// <summary>Removes the runs that a repeated update began at a place of its own, such as the element that it pushed.</summary>
    public static void UndoCreation(Draft draft, DotView counter, HashSet<Dot> repeated)
    {
        foreach ((_, DotView copies) in counter[Part.UpdateIds].Children())
        {
            if (copies.Own is not [var only] || !repeated.Contains(only.Dot))
                continue;
            DotView total = counter[Part.Totals][RunName(only.Dot)];
            if (total.Own is [var entry] && entry.Dot == only.Dot)
                Remove(draft, counter, RunName(only.Dot), total);
        }
    }

    /// <summary>Drops the old ones of the resets that have no effect now.</summary>
    public static void Forget(Draft draft, List<VersionedValue> idleResets)
    {
        foreach ((int newer, VersionedValue reset) in idleResets.OrderByDescending(static one => one.Content.WrittenAtMillis).Index())
        {
            if (newer >= IdleResetsMax || draft.NowMillis - reset.Content.WrittenAtMillis > ResetLifetimeMillis)
                draft.Drop(reset);
        }
    }

    /// <summary>Drops old ids that have no effect on the value, and collects such resets.</summary>
    public static void Prune(Draft draft, DotView counter, List<VersionedValue> idleResets)
    {
        foreach ((ReadOnlyMemory<byte> run, DotView resets) in counter[Part.Resets].Children())
        {
            if (!counter[Part.Totals][run.Span].Exists)
                idleResets.AddRange(resets.All);
        }

        foreach ((_, DotView copies) in counter[Part.UpdateIds].Children())
        {
            if (UpdateIds.MayForget(draft, copies) && (copies.Own.Count == 1 || !copies.Own.Any(copy => IsCounted(counter, copy))))
                draft.Drop(copies.All);
        }
    }

    private static void Remove(Draft draft, DotView counter, ReadOnlySpan<byte> run, DotView total)
    {
        draft.Drop(total.All);
        draft.Drop(counter[Part.Resets][run].All);
        if (!IsOwn(draft, total))
            draft.AddBookkeeping(counter[Part.Resets][run], Payload(Read(total.Own[^1]).Amount, total.Own[^1].Dot.Counter));
    }

    private static bool IsOwn(Draft draft, DotView total) => total.Own is [.., var entry] && entry.Dot.Writer == draft.Dot.Writer;

    // A reset of another term may have seen increments that were undone, so a concurrent ordered increment outranks it. A primary that
    // knows of the reset begins a new run.
    private static bool IsOfTerm(VersionedValue total, ulong counter) =>
        !total.IsOrdered || OrderBallot.TermOf(total.Dot.Counter) == OrderBallot.TermOf(counter);

    private static bool IsCounted(DotView counter, VersionedValue copy)
    {
        ReadOnlySpan<byte> run = RunName(copy.Dot with { Counter = Read(copy).Counter });
        return counter[Part.Totals][run].Exists && ResetOf(counter, run).Counter < copy.Dot.Counter;
    }

    // Of concurrent resets, the one that has seen most.
    private static (long Amount, ulong Counter) ResetOf(DotView counter, ReadOnlySpan<byte> run) =>
        counter[Part.Resets][run].Own.Select(Read).DefaultIfEmpty().MaxBy(static reset => reset.Counter);

    private static ReadOnlySpan<byte> RunName(Dot first)
    {
        var name = new ByteWriter(RunNameBytes);
        name.UInt64(first.Writer);
        name.UInt64(first.Counter);
        return name.Written.Span;
    }

    private static ulong FirstOf(ReadOnlySpan<byte> run) =>
        run.Length == RunNameBytes ? BinaryPrimitives.ReadUInt64LittleEndian(run[sizeof(ulong)..]) : 0;

    /// <param name="counter">For a reset, that of the newest increment that it has seen; for a copy, that of its run.</param>
    private static ReadOnlyMemory<byte> Payload(long amount, ulong counter = 0)
    {
        var payload = new ByteWriter(18);
        payload.UInt64((ulong)amount);
        payload.VarInt(counter);
        return payload.Written;
    }

    private static (long Amount, ulong Counter) Read(VersionedValue entry)
    {
        var payload = new ByteReader(entry.Content.Payload);
        return ((long)payload.UInt64(), payload.VarInt());
    }
}
