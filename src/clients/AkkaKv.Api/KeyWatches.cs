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
        for (KeyEventPage? last = null; ;)
        {
            WatchQuery next = last is null ? query with { Wait = TimeSpan.Zero } : query;
            KeyEventPage page = (await watcher.PollEventsAsync(next, cancellationToken).ConfigureAwait(false)).Value;
            List<KeyEvent> events = EventsOf(page, last);
            for (int at = 0; at < events.Count; at++)
                yield return events[at] with { Cursor = at == events.Count - 1 ? page.Cursor : query.Cursor };
            (query, last) = (query with { Cursor = page.Cursor }, page);
        }
    }

    // The notice that the watch has caught up follows the events that it covers.
    private static List<KeyEvent> EventsOf(KeyEventPage page, KeyEventPage? last)
    {
        var progress = new KeyEvent(KeyEventKind.Progress) { MissingNodes = page.MissingNodes, IsBehind = page.IsBehind };
        if (page.Events.Count == 0)
            return [progress];
        bool isHistory = page.IsBehind || last is { IsBehind: true } || page.Events[0].Siblings is not null;
        bool begins = last is null || !last.MissingNodes.SequenceEqual(page.MissingNodes);
        List<KeyEvent> events = begins ? [progress with { IsBehind = isHistory }, .. page.Events] : [.. page.Events];
        if (!page.IsBehind && (last is { IsBehind: true } || (begins && isHistory)))
            events.Add(progress);
        return events;
    }
}
