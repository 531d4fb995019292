namespace AkkaKv.Persistence.Storage;

/// <summary>The streams of a journal in one layout. Safe for concurrent use.</summary>
internal interface IEventStore
{
    /// <summary>Stores all events or none. Returns false if the stream has reached the lowest sequence number before.</summary>
    Task<bool> AppendAsync(Change append);

    /// <summary>Deletes the present events up to a position.</summary>
    Task DeleteAsync(string stream, long to);

    /// <summary>Adds an actor to the list of ids, even if it has no event.</summary>
    Task RegisterAsync(string stream, CancellationToken cancellation);

    Task<StreamHead> HeadAsync(string stream, CancellationToken cancellation);

    /// <summary>Fails if a deletion overtakes it, because an actor must not recover from events with a gap.</summary>
    Task ReplayAsync(string stream, long from, long to, long max, Action<StoredEvent> replay);

    /// <summary>The events between two positions, both included. With an interval it waits for those that are not written yet.</summary>
    IAsyncEnumerable<StoredEvent> QueryAsync(string stream, long from, long to, TimeSpan? refresh, CancellationToken cancellation);
}

/// <summary>A call to layout 1 has met the migration, and must continue in layout 2.</summary>
internal sealed class LogSealedException(LogEntry? seal) : IOException("The journal has migrated to layout 2.")
{
    /// <summary>Null if the call has met another key of layout 2.</summary>
    public LogEntry? Seal => seal;
}

/// <summary>Steps that both layouts share.</summary>
internal static class EventStoreExtensions
{
    /// <summary>Gives an append its id, which it keeps when it continues in another layout.</summary>
    public static void Identify(this Change append, JournalBucket bucket)
    {
        if (append.AppendId == 0)
            append.AppendId = bucket.NewId();
        if (append.Events is [.., var last])
            last.AppendId = append.AppendId;
    }

    /// <summary>Whether it was this append that has used its sequence numbers.</summary>
    /// <remarks>The read of the head must wait during an outage, as the append does.</remarks>
    public static async Task<bool> HasStoredAsync(
        this IEventStore events, Change append, Func<Task<StreamHead>> readHead, CancellationToken cancellation)
    {
        if (append.Events is not [.., { SequenceNr: var last }])
            return false;
        await foreach (StoredEvent stored in events.QueryAsync(append.Stream, last, last, refresh: null, cancellation))
            return stored.AppendId == append.AppendId;
        if ((await readHead()).DeletedTo >= last)
            throw EventStore.UnknownOutcome(append, new EventsDeletedException(append.Stream));
        return false;
    }

    /// <summary>Null after that exception, which an iterator cannot catch around its own results.</summary>
    public static async ValueTask<bool?> MoveNextUnlessAsync<TException>(this IAsyncEnumerator<StoredEvent> events)
        where TException : Exception
    {
        try
        {
            return await events.MoveNextAsync();
        }
        catch (TException)
        {
            return null;
        }
    }
}
