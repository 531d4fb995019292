using System.Runtime.CompilerServices;

namespace AkkaKv.Api;

/// <summary>Streams of events, with the guarantees of <see cref="IKeyWatcher.PollEventsAsync"/>.</summary>
public static class KeyWatches
{
    /// <summary>The events of the query's keys, without an end.</summary>
    /// <remarks>
    /// The first event is <see cref="KeyEventKind.Progress"/>. Read the keys after it, and again after <see cref="KeyEventKind.Lost"/>.
    /// </remarks>
    /// <exception cref="AkkaKvException">A poll has failed. Watch again with the cursor of the last event.</exception>
    public static async IAsyncEnumerable<KeyEvent> WatchAsync(
        this IKeyWatcher watcher, WatchQuery query, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(watcher);
        ArgumentNullException.ThrowIfNull(query);
        if (query.Wait == TimeSpan.Zero)
            throw new ArgumentException("A stream needs a Wait of more than zero.", nameof(query));
        for (IReadOnlyList<string>? missing = null; ;)
        {
            WatchQuery next = missing is null ? query with { Wait = TimeSpan.Zero } : query;
            KeyEventPage page = (await watcher.PollEventsAsync(next, cancellationToken).ConfigureAwait(false)).Value;
            bool hasProgress = missing is null || page.Events.Count == 0 || !missing.SequenceEqual(page.MissingNodes);
            IReadOnlyList<KeyEvent> events =
                hasProgress ? [new KeyEvent(KeyEventKind.Progress) { MissingNodes = page.MissingNodes }, .. page.Events] : page.Events;
            for (int at = 0; at < events.Count; at++)
                yield return events[at] with { Cursor = at == events.Count - 1 ? page.Cursor : query.Cursor };
            (query, missing) = (query with { Cursor = page.Cursor }, page.MissingNodes);
        }
    }
}
