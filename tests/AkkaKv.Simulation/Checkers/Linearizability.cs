using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.Checkers;

/// <summary>A call that takes effect at one instant, on a state that starts with 0.</summary>
internal interface IAtomicCall
{
    long Invoked { get; }

    /// <summary>Null when the outcome is unknown: the call may take effect at any later time, or never.</summary>
    long? Returned { get; }

    /// <returns>Null when the call's replies contradict the state.</returns>
    Int128? After(Int128 state);
}

/// <summary>A call on a register of numbers that starts with 0. A read finds, a write writes, and a compare-and-set does both.</summary>
/// <param name="Found">The value before the call; null for any.</param>
/// <param name="Wrote">The value after it; null when it changes nothing.</param>
/// <param name="Missed">A value that the register did not have.</param>
internal sealed record RegisterCall(long Invoked, long? Returned = null, long? Found = null, long? Wrote = null, long? Missed = null)
    : IAtomicCall
{
    /// <summary>The register, in a history of several.</summary>
    public string Key { get; init; } = "";

    public bool Allows(long value) => (Found ?? value) == value && Missed != value;

    public Int128? After(Int128 state) => Allows((long)state) ? Wrote ?? state : null;
}

/// <summary>Searches for an order of calls that agrees with real time and with their replies.</summary>
/// <remarks>
/// Sources: Wing and Gong, "Testing and Verifying Concurrent Objects", 1993; Lowe, "Testing for Linearizability", 2017 (the cache).
/// The cache holds a set of calls as a hash of 128 bits, so that long histories fit. A collision could only cause a false alarm.
/// </remarks>
internal static class Linearizability
{
    /// <returns>Null when the history is linearizable; otherwise the first call that no order explains.</returns>
    public static RegisterCall? FirstImpossible(IReadOnlyList<RegisterCall> history) => (RegisterCall?)Search(WithoutUnseen(history));

    /// <inheritdoc cref="FirstImpossible"/>
    public static IAtomicCall? Search(IEnumerable<IAtomicCall> history)
    {
        Event head = Link(history);
        var cache = new HashSet<(UInt128 Calls, Int128 Value)>();
        var taken = new Stack<(Event Invocation, Int128 Before)>();
        (UInt128 calls, Int128 value) = (0, 0);
        Event? furthest = null;
        for (Event? next = head.Next; next is not null;)
        {
            if (next.IsReturn)
            {
                furthest = furthest?.At >= next.At ? furthest : next;
                if (!taken.TryPop(out var last))
                    return furthest!.Call;
                last.Invocation.Relink();
                (calls, value, next) = (calls ^ last.Invocation.Hash, last.Before, last.Invocation.Next);
            }
            else if (next.Call.After(value) is { } after && (next.Return is not null || after != value)
                && cache.Add((calls ^ next.Hash, after)))
            {
                taken.Push((next, value));
                next.Unlink();
                (calls, value, next) = (calls ^ next.Hash, after, head.Next);
            }
            else
            {
                next = next.Next;
            }
        }

        return null;
    }

    // Each call with an unknown outcome doubles the search. One whose value no call can have noticed may as well have had no effect.
    private static IEnumerable<RegisterCall> WithoutUnseen(IReadOnlyList<RegisterCall> history)
    {
        bool anyCounts = history.Any(static call => call.Missed is not null);
        HashSet<long?> found = [.. history.Select(static call => call.Found)];
        return history.Where(call => call.Returned is not null || (call.Wrote is not null && (anyCounts || found.Contains(call.Wrote))));
    }

    private static Event Link(IEnumerable<IAtomicCall> calls)
    {
        var random = new RandomSource(1);
        var events = new List<Event>();
        foreach (IAtomicCall call in calls)
        {
            Event? end = call.Returned is { } at ? new Event(call, at) { IsReturn = true } : null;
            events.Add(new Event(call, call.Invoked) { Return = end, Hash = new UInt128(random.NextUInt64(), random.NextUInt64()) });
            if (end is not null)
                events.Add(end);
        }

        // Calls that touch in time count as concurrent.
        Event head = new(new RegisterCall(0), 0), last = head;
        foreach (Event next in events.OrderBy(static one => (one.At, one.IsReturn)))
            (next.Previous, last.Next, last) = (last, next, next);
        return head;
    }

    private sealed class Event(IAtomicCall call, long at)
    {
        public IAtomicCall Call => call;

        public long At => at;

        public bool IsReturn { get; init; }

        public Event? Return { get; init; }

        public UInt128 Hash { get; init; }

        public Event? Previous { get; set; }

        public Event? Next { get; set; }

        public void Unlink()
        {
            Previous!.Next = Next;
            Next?.Previous = Previous;
            Return?.Unlink();
        }

        public void Relink()
        {
            Return?.Relink();
            Previous!.Next = this;
            Next?.Previous = this;
        }
    }
}
