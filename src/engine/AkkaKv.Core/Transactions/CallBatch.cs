using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

internal readonly record struct OpenCall(KeyCall Call, SentStep Sent);

/// <summary>The calls of one step of a transaction. It has a place for each open one; a free place has no key.</summary>
internal sealed class CallBatch(int count, KeyAnswer ended)
{
    /// <summary>A ticket has the number of its batch, the number of earlier calls in its place, and that place.</summary>
    public const ulong Tickets = 1 << 28;

    // Both are null when no place serves two calls.
    private readonly Stack<int>? _free = count > KeyCalls.WindowMax ? new() : null;
    private readonly uint[]? _earlier = count > KeyCalls.WindowMax ? new uint[KeyCalls.WindowMax] : null;
    private int _placesUsed;

    public OpenCall[] Calls { get; } = new OpenCall[Math.Min(count, KeyCalls.WindowMax)];

    /// <summary>Its items.</summary>
    public int Count => count;

    public KeyAnswer Ended => ended;

    public Func<int, KeyCall?>? CallOf { get; init; }

    public Action<IActorContext>? Done { get; init; }

    public ulong Number { get; set; }

    /// <summary>The epoch in which it counts as a request of the gateway; null when it does not.</summary>
    public long? CountedIn { get; set; }

    /// <summary>The first item that has not had its turn.</summary>
    public int Next { get; set; }

    public int Open { get; set; }

    /// <summary>The <see cref="KeyCall.WrittenBytes"/> of the open calls.</summary>
    public long OpenBytes { get; set; }

    /// <summary>The calls that have failed in a row. One failing partition must not keep the items of the others from their turn.</summary>
    public int Failures { get; set; }

    public ulong TicketOf(int at) => (Number * Tickets) + ((ulong)(_earlier?[at] ?? 0) * KeyCalls.WindowMax) + (ulong)at;

    public bool IsOpen(int at, ulong ticket) => at < Calls.Length && Calls[at].Call.Key is not null && TicketOf(at) == ticket;

    public int TakePlace() => _free is { Count: > 0 } ? _free.Pop() : _placesUsed++;

    public void ReturnPlace(int at)
    {
        _free?.Push(at);
        _earlier?[at] += 1;
    }
}
