using System.Runtime.CompilerServices;

namespace AkkaKv.Persistence.Storage;

/// <summary>A deletion has overtaken a reader.</summary>
internal sealed class EventsDeletedException(string stream) : IOException($"Events of {stream} were deleted while they were being read.");

/// <summary>Keeps each stream of layout 1 as numbered pages, and a head with the events after the last page.</summary>
/// <remarks>A page depends only on the log, so all processes that write it write the same bytes. Its size is part of the format.</remarks>
internal sealed class StreamStore(JournalBucket bucket, int pageBytes)
{
    /// <summary>Names the last entry that all streams have.</summary>
    public const string CheckpointKey = "checkpoint";

    /// <summary>The head with the view's changes. It is as new as the view, or newer.</summary>
    public async Task<StreamHead> HeadAsync(string stream, LogView view, CancellationToken cancellation)
    {
        StreamHead head = (await bucket.GetAsync<StreamHead>(stream, cancellation)).Value;
        foreach ((long entry, Change change) in view.ChangesOf(stream, head.Applied))
        {
            Advance(head, entry, change);
            head.Tail.AddRange(change.Events);
        }

        return head;
    }

    /// <summary>The events between two positions, both included.</summary>
    /// <exception cref="EventsDeletedException">The head is outdated.</exception>
    public async IAsyncEnumerable<StoredEvent> ReadAsync(
        string stream, StreamHead head, long from, long to, [EnumeratorCancellation] CancellationToken cancellation)
    {
        long next = from <= head.DeletedTo + 1 ? head.FirstPage : await SeekAsync(stream, head, from, cancellation);
        from = Math.Max(from, head.DeletedTo + 1);
        var ahead = new Queue<Task<Page>>();
        for (int window = 1; from <= to; window = Math.Min(2 * window, JournalBucket.Parallelism))
        {
            while (next < head.Pages && ahead.Count < window)
                ahead.Enqueue(PageAsync(stream, next++, cancellation));
            bool isTail = ahead.Count == 0;
            foreach (StoredEvent stored in isTail ? head.Tail : (await ahead.Dequeue()).Events)
            {
                long position = stored.PositionIn(stream);
                if (position > to)
                    yield break;
                if (position >= from)
                    yield return stored;
            }

            if (isTail)
                yield break;
        }
    }

    /// <summary>Stores the view's changes of a stream. Several processes may do so at once, and may stop at any step.</summary>
    /// <exception cref="LogSealedException">A migration has overtaken the call, and has stored the changes.</exception>
    public async Task ApplyAsync(string stream, LogView view, CancellationToken cancellation)
    {
        HashSet<long> written = [];
        try
        {
            await ApplyAsync(stream, view, written, cancellation);
        }
        catch (LogSealedException) when (written.Count > 0)
        {
            // Layout 2 may have deleted or erased these pages before this process wrote them.
            StreamHead head = StreamHead.Parser.ParseFrom((await bucket.GetAsync<Cell>(stream, cancellation)).Value.Content);
            long end = head.Id == 0 ? head.Pages : head.OldPages;
            await RemoveAsync(stream, written.Where(page => page < head.FirstPage || page >= end), cancellation);
            throw;
        }
    }

    /// <summary>The first page that passes a test, or else the high one.</summary>
    /// <remarks>It searches from the end in growing steps, because most readers want recent events.</remarks>
    public static async Task<long> SearchAsync(long low, long high, Func<long, Task<bool>> reaches)
    {
        for (long step = 1; low < high; step = Math.Min(2 * step, high))
        {
            long probe = Math.Max(high - step, (low + high) / 2);
            if (await reaches(probe))
                high = probe;
            else
                low = probe + 1;
        }

        return low;
    }

    private static string KeyOf(string stream, long page) => $"{stream}/{page}";

    private static void Advance(StreamHead head, long entry, Change change)
    {
        head.Applied = entry;
        head.DeletedTo = Math.Max(head.DeletedTo, change.DeletedTo);
        long highest = change is { Highest: 0, Events: [.., var copy] } ? copy.Offset : change.Highest;
        if (highest > head.Highest)
            (head.Highest, head.AppendId) = (highest, change.AppendId);
        if (change.DeletedTo > 0)
        {
            StoredEvent[] kept = [.. head.Tail.Where(stored => stored.PositionIn(change.Stream) > head.DeletedTo)];
            head.Tail.Clear();
            head.Tail.AddRange(kept);
        }
    }

    private async Task ApplyAsync(string stream, LogView view, HashSet<long> written, CancellationToken cancellation)
    {
        Versioned<StreamHead> current = await bucket.GetAsync<StreamHead>(stream, cancellation);
        while (view.ChangesOf(stream, current.Value.Applied).Any())
        {
            if (current.Value.Applied == 0 && (current = await BeginAsync(stream, current, view, cancellation)).Value.Applied > 0)
                continue;
            StreamHead head = current.Value;
            long deletedBefore = head.DeletedTo;
            Dictionary<long, Page> pages = Paginate(stream, head, view);
            written.UnionWith(pages.Keys);
            await bucket.ForEachAsync(pages, page => WritePageAsync(KeyOf(stream, page.Key), page.Value, cancellation));
            try
            {
                if (head.DeletedTo > deletedBefore)
                    head.FirstPage = await SeekAsync(stream, head, head.DeletedTo + 1, cancellation);
                (_, current) = await bucket.SwapAsync(stream, current.Version, head, cancellation);
            }
            catch (EventsDeletedException)
            {
                current = await bucket.GetAsync<StreamHead>(stream, cancellation);
            }

            // A faster process may have removed these pages before this one wrote them.
            await RemoveAsync(stream, pages.Keys.Where(page => page < current.Value.RemovedPages), cancellation);
        }

        StreamHead stored = current.Value;
        if (stored.RemovedPages < stored.FirstPage)
        {
            await RemoveAsync(stream, Enumerable.Sequence(stored.RemovedPages, stored.FirstPage - 1, 1), cancellation);
            stored.RemovedPages = stored.FirstPage;
            await bucket.SwapAsync(stream, current.Version, stored, cancellation);
        }
    }

    // An absent head may be that of an erased entity, and an erasure may come between any two requests. So the head is created
    // empty, and gets its events by a swap, which fails after a deletion.
    private async Task<Versioned<StreamHead>> BeginAsync(
        string stream, Versioned<StreamHead> head, LogView view, CancellationToken cancellation)
    {
        while (head.Version == 0)
            (_, head) = await bucket.SwapAsync(stream, 0, new StreamHead(), cancellation);
        if (head.Value.Applied > 0 || (await bucket.GetAsync<LogPosition>(CheckpointKey, cancellation)).Value.Number < view.Last)
            return head;

        // Another process has made this checkpoint. So it has filled the head, unless that was erased since.
        await bucket.DeleteAsync(stream, head.Version, cancellation);
        head = await bucket.GetAsync<StreamHead>(stream, cancellation);
        return head.Value.Applied > 0 ? head : throw new LogSealedException(seal: null);
    }

    // It replaces what a process from before a restore has left. A page that an erasure has rewritten has format 2, and fails the call.
    private async Task WritePageAsync(string key, Page page, CancellationToken cancellation)
    {
        for (Versioned<Page> found = new(new Page(), 0); !found.Value.Equals(page);)
            (_, found) = await bucket.SwapAsync(key, found.Version, page, cancellation);
    }

    private Dictionary<long, Page> Paginate(string stream, StreamHead head, LogView view)
    {
        var pages = new Dictionary<long, Page>();
        int? bytes = null;
        foreach ((long entry, Change change) in view.ChangesOf(stream, head.Applied))
        {
            Advance(head, entry, change);
            if (bytes is null || change.DeletedTo > 0)
                bytes = head.Tail.Sum(static stored => stored.CalculateSize());
            foreach (StoredEvent stored in change.Events)
            {
                head.Tail.Add(stored);
                if ((bytes += stored.CalculateSize()) < pageBytes)
                    continue;
                pages[head.Pages++] = new Page { Events = { head.Tail } };
                head.PagedTo = stored.PositionIn(stream);
                head.Tail.Clear();
                bytes = 0;
            }
        }

        return pages;
    }

    // Finds the first page that reaches a position.
    private async Task<long> SeekAsync(string stream, StreamHead head, long position, CancellationToken cancellation) =>
        position > head.PagedTo ? head.Pages : await SearchAsync(
            head.FirstPage,
            head.Pages - 1,
            async page => (await PageAsync(stream, page, cancellation)).Events[^1].PositionIn(stream) >= position);

    private async Task<Page> PageAsync(string stream, long number, CancellationToken cancellation)
    {
        if (await bucket.GetAsync<Page>(KeyOf(stream, number), cancellation) is { Version: > 0 } page)
            return page.Value;
        if (await bucket.GetAsync<StreamHead>(stream, cancellation) is var head && (head.Version == 0 || head.Value.FirstPage > number))
            throw new EventsDeletedException(stream);
        throw bucket.Inconsistent(KeyOf(stream, number));
    }

    private Task RemoveAsync(string stream, IEnumerable<long> pages, CancellationToken cancellation) =>
        bucket.ForEachAsync(pages, page => RemovePageAsync(KeyOf(stream, page), cancellation));

    // By its version, so that a paused process cannot delete a page that a restore has brought back.
    private async Task RemovePageAsync(string key, CancellationToken cancellation)
    {
        while (await bucket.GetAsync<Cell>(key, cancellation) is { Version: > 0 } found)
        {
            if (await bucket.DeleteAsync(key, found.Version, cancellation))
                return;
        }
    }
}
