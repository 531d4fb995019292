using AkkaKv.Api;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Watching;

/// <summary>The number of the next event of one log.</summary>
/// <param name="Log">Random for each log; 0 for an unknown one.</param>
public readonly record struct LogPosition(ulong Log, ulong Next);

/// <summary>Consecutive events of a log.</summary>
/// <param name="Head">The end of the log, which may be past these events.</param>
public sealed record EventBatch(LogPosition Start, ulong Head, IReadOnlyList<KeyEvent> Events);

/// <summary>Requests the events from a position on, or the oldest ones if the log does not continue it. It waits for one.</summary>
public sealed record EventPullRequest(LogPosition Position, ulong Ticket, Address ReplyTo) : Message;

public sealed record EventPullResponse(ulong Ticket, EventBatch Batch) : Message;

// ---- Within a node.

/// <summary>A pull has no response.</summary>
public sealed record EventPullFailed(ulong Ticket) : Message;

/// <summary>
/// Whether the host must send <see cref="KeyWritten"/>. It takes effect while it is sent to <see cref="ActorRole.Network"/>, and so
/// before any watcher has a position in the log.
/// </summary>
public sealed record EventsWanted(bool AreWanted) : Message;

/// <summary>The write of a client of this node has ended.</summary>
public sealed record KeyWritten(KeyEvent Event) : Message
{
    /// <returns>Null for a write that certainly had no effect.</returns>
    public static KeyWritten? Of(KeyEventKind kind, EntryKey key, KvResult<WriteReceipt> result)
    {
        // A caller may stop waiting before the gateway has refused its key.
        if (result.Error is { Outcome: not KvOutcome.Indeterminate } || !StoreKey.CanBe(key.Bucket, key.Name.Span))
            return null;

        // The caller may use the key's memory again.
        (EntryKey copy, WriteReceipt? receipt) = (key with { Name = key.Name.ToArray() }, result.ValueOrDefault);
        return new(new KeyEvent(kind, copy, receipt?.Tag, receipt?.Context) { IsIndeterminate = receipt is null });
    }
}

/// <summary>The host had no room for a <see cref="KeyWritten"/>, and sends none until the next <see cref="EventsWanted"/>.</summary>
public sealed record EventsDropped : Message;

/// <summary>A watcher's poll. The host bounds their number.</summary>
/// <param name="Cursor">The query's cursor, decoded; null to begin now, and for one of a history.</param>
/// <param name="Ticket">Unique within the process.</param>
public sealed record WatchRequest(WatchQuery Query, WatchCursor? Cursor, ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>The feed answers it from its buffers, whatever the bucket's history is.</summary>
    internal bool IsForBuffers { get; init; }
}

/// <param name="Cursor">Null when the node is no member.</param>
public sealed record WatchResponse(ulong Ticket, IReadOnlyList<KeyEvent> Events, WatchCursor? Cursor, IReadOnlyList<string> MissingNodes)
    : Message
{
    /// <summary>The answer of a bucket's history, in the place of all else.</summary>
    public KvResult<KeyEventPage>? OfHistory { get; init; }
}

/// <summary>A poll must get its response without waiting for an event: its time is over, or its caller has left.</summary>
public sealed record WatchWaitEnded(ulong Ticket) : Message;
