namespace AkkaKv.Persistence.Storage;

/// <summary>Reads the streams of a journal in one layout. Safe for concurrent use.</summary>
internal interface IEventReader
{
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
internal static class EventReaderExtensions
{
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
