using System.Runtime.CompilerServices;
using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Streams;

/// <summary>A page or a chunk that a head names was deleted or merged since. The reader continues with the present head.</summary>
internal sealed class HeadOutdatedException(string stream) : IOException($"{stream} has changed while it was being read.");

/// <summary>Reads a stream of layout 2: its pages, then its chunks, then the tail in its head.</summary>
internal sealed class PageReader(CellStore cells)
{
    public static long LastOf(string stream, Page page) => page.Last > 0 ? page.Last : page.Events[^1].PositionIn(stream);

    /// <summary>A late writer may create a deleted page or chunk again, with fewer events. Only an outdated head names it.</summary>
    public static void RequireNoGap(string stream, long readTo, long nextAfter)
    {
        if (readTo < nextAfter)
            throw new HeadOutdatedException(stream);
    }

    public string PageKey(string stream, StreamHead head, long number) => head.Id == 0 || number < head.OldPages ? $"{stream}/{number}"
        : StreamNames.IsOfActor(stream) ? cells.Near(stream, $"pages/{head.Id:x}/{number}")
        : $"pages/{head.Id:x}/{number}";

    public string ChunkKey(string stream, StreamHead head, int number) => cells.Near(stream, $"chunks/{head.Id:x}/{number}");

    /// <summary>The events between two positions, both included.</summary>
    /// <exception cref="HeadOutdatedException">The events so far were right.</exception>
    public async IAsyncEnumerable<StoredEvent> ReadAsync(
        string stream, StreamHead head, long from, long to, [EnumeratorCancellation] CancellationToken cancellation)
    {
        // Pages are written before the head counts their events, so they may end within an atomic write.
        (from, to) = (Math.Max(from, head.DeletedTo + 1), Math.Min(to, head.Highest));
        long next = from == head.DeletedTo + 1 ? head.FirstPage : await SeekAsync(stream, head, from, cancellation);
        int chunk = from > head.PagedTo ? head.Chunks : head.FirstChunk;
        var ahead = new Queue<Task<Page>>();
        for (int window = 1; from <= to; window = Math.Min(2 * window, JournalBucket.Parallelism))
        {
            while (ahead.Count < window && next < head.Pages)
                ahead.Enqueue(PageAsync(stream, head, next++, cancellation));
            while (ahead.Count < window && chunk < head.Chunks)
                ahead.Enqueue(ChunkAsync(stream, head, chunk++, cancellation));
            bool isTail = ahead.Count == 0;
            Page page = isTail ? new Page { After = head.PagedTo, Events = { head.Tail } } : await ahead.Dequeue();
            RequireNoGap(stream, from - 1, page.After);
            foreach (StoredEvent stored in page.Events)
            {
                long position = stored.PositionIn(stream);
                if (position >= from && position <= to)
                    yield return stored;
                from = Math.Max(from, position + 1);
            }

            if (isTail)
                yield break;
            from = Math.Max(from, page.Last + 1);
        }
    }

    /// <summary>The first page that reaches a position; the number of pages if none does.</summary>
    public async Task<long> SeekAsync(string stream, StreamHead head, long position, CancellationToken cancellation) =>
        position > head.PagedTo ? head.Pages : await StreamStore.SearchAsync(
            head.FirstPage, head.Pages, async page => LastOf(stream, await PageAsync(stream, head, page, cancellation)) >= position);

    public async Task<Page> ChunkAsync(string stream, StreamHead head, int number, CancellationToken cancellation)
    {
        Stored<Page> chunk = await cells.ReadAsync<Page>(ChunkKey(stream, head, number), cancellation);
        if (chunk.Exists && chunk.Value.Number == head.Pages)
            return chunk.Value;
        StreamHead now = (await cells.ReadAsync<StreamHead>(stream, cancellation)).Value;
        throw FailureOf(stream, chunk, isOutdated: now.Id != head.Id || now.Pages > head.Pages || now.FirstChunk > number);
    }

    private async Task<Page> PageAsync(string stream, StreamHead head, long number, CancellationToken cancellation)
    {
        Stored<Page> page = await cells.ReadAsync<Page>(PageKey(stream, head, number), cancellation);
        if (page.Exists)
            return page.Value;
        StreamHead now = (await cells.ReadAsync<StreamHead>(stream, cancellation)).Value;
        throw FailureOf(stream, page, isOutdated: now.Id != head.Id || now.Pages < head.Pages || now.FirstPage > number);
    }

    private Exception FailureOf(string stream, Stored<Page> missing, bool isOutdated) =>
        isOutdated ? new HeadOutdatedException(stream) : cells.Bucket.Inconsistent(missing.Cell.Key);
}
