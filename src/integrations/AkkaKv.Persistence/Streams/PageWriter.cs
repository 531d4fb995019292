using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Streams;

/// <summary>Appends to a stream. Several processes may append the same events at once, and may stop at any step.</summary>
/// <remarks>
/// All writers of a stream have the same sequence of events, and write only the one page or chunk that follows a stored head.
/// So each can adopt the other's, although they may end at different events.
/// </remarks>
internal sealed class PageWriter(CellStore cells, PageReader reader, LayoutOptions options)
{
    /// <summary>Prepares a new head, or one of layout 1, for pages.</summary>
    public static void Identify(StreamHead head, CellStore cells)
    {
        if (head.Id == 0)
            (head.Id, head.OldPages, head.OldHighest) = (cells.Bucket.NewId(), head.Pages, head.Highest);
    }

    /// <summary>Appends to a stream that is ordered by offsets. It skips the events that the stream has had.</summary>
    public async Task AppendAsync(string stream, IReadOnlyList<StoredEvent> events)
    {
        long last = events[^1].Offset;
        for (Stored<StreamHead> head = await cells.GetAsync<StreamHead>(stream); head.Value.Highest < last;)
            head = await StepAsync(head, events, next => next.Highest = last, options.PageBytesMin);
    }

    /// <summary>Stores the next of these events, and returns the present head. The caller repeats it until that is complete.</summary>
    /// <remarks>The action changes the head that has all events.</remarks>
    public async Task<Stored<StreamHead>> StepAsync(
        Stored<StreamHead> stored, IEnumerable<StoredEvent> events, Action<StreamHead> complete, int tailBytes)
    {
        (string stream, StreamHead head) = (stored.Cell.Key, stored.Value);
        long had = Math.Max(Math.Max(head.Highest, head.DeletedTo), head.PagedTo);
        List<StoredEvent> open = [.. head.Tail, .. events.Where(one => one.PositionIn(stream) > had)];
        SwapMode mode = open.Count == head.Tail.Count ? SwapMode.Shrinking : SwapMode.Normal;
        (string? written, long page) = (null, head.Pages);
        if (Reaches(open, tailBytes) && head.Id != 0)
        {
            try
            {
                written = await StoreAsync(stream, head, open);
            }
            catch (HeadOutdatedException)
            {
                return await cells.GetAsync<StreamHead>(stream);
            }
        }

        Identify(head, cells);
        bool isComplete = !Reaches(open, tailBytes);
        head.Tail.Clear();
        head.Tail.AddRange(open.TakeWhile(one => isComplete || one.PositionIn(stream) <= head.Highest));
        if (isComplete)
            complete(head);
        (_, stored) = await cells.SwapAsync(stored.Cell, head, mode);

        // A faster process may have removed this page before this one wrote it.
        if (written is not null && (stored.Value.Id != head.Id || (head.Pages > page && page < stored.Value.FirstPage)))
            await cells.DeleteAsync(written);
        return stored;
    }

    private static bool Reaches(List<StoredEvent> events, int bytes) => events.Exists(stored => (bytes -= stored.CalculateSize()) <= 0);

    // Moves the first open events to a chunk or a page, and returns its key.
    private async Task<string> StoreAsync(string stream, StreamHead head, List<StoredEvent> open)
    {
        int chunks = head.Chunks - head.FirstChunk, room = options.PageBytesMax;
        bool isChunk = StreamNames.IsOfActor(stream) && head.Chunks < options.ChunksMax
            && !Reaches(open, chunks == 0 ? options.PageBytesMin : options.ChunkBytesMax - head.ChunkBytes);
        if (!isChunk && chunks > 0)
        {
            Page[] merged = await Task.WhenAll(
                Enumerable.Range(head.FirstChunk, chunks).Select(number => reader.ChunkAsync(stream, head, number, cells.Stopping)));
            for (int index = 0; index < chunks; index++)
                PageReader.RequireNoGap(stream, merged[index].Last, index + 1 < chunks ? merged[index + 1].After : head.PagedTo);
            open.InsertRange(0, merged.SelectMany(static chunk => chunk.Events));
        }

        Stages.RequireAscending(stream, after: 0, open);
        int count = open.FindIndex(stored => (room -= stored.CalculateSize()) <= 0) is >= 0 and var last ? last + 1 : open.Count;
        string key = isChunk ? reader.ChunkKey(stream, head, head.Chunks) : reader.PageKey(stream, head, head.Pages);
        if (head.Chunks == 0)
            head.ChunksAfter = head.PagedTo;
        Page page = await CreateAsync(stream, key, new Page
        {
            Events = { open[..count] },
            After = isChunk ? head.PagedTo : head.ChunksAfter,
            Last = open[count - 1].PositionIn(stream),
            Number = head.Pages,
            RestoreId = cells.Bucket.Guard.RestoreId,
        });
        open.RemoveAll(stored => stored.PositionIn(stream) <= page.Last);
        head.PagedTo = page.Last;
        if (isChunk)
            (head.Chunks, head.ChunkBytes) = (head.Chunks + 1, head.ChunkBytes + page.CalculateSize());
        else
            (head.Pages, head.FirstChunk, head.Chunks, head.ChunkBytes) = (head.Pages + 1, 0, 0, 0);
        head.ChunkKeys = Math.Max(head.ChunkKeys, head.Chunks);
        return key;
    }

    // The key may have a chunk of an earlier page, or what a process from before a restore has written.
    private async Task<Page> CreateAsync(string stream, string key, Page page)
    {
        Stored<Page> found = new(new Page(), CellVersion.Absent(key));
        while (!found.Exists || found.Value.Number < page.Number || found.Value.RestoreId != page.RestoreId)
        {
            (_, found) = await cells.SwapAsync(found.Cell, page, SwapMode.Direct);
            if (!found.Exists)
                throw new HeadOutdatedException(stream);
        }

        return found.Value.Number == page.Number ? found.Value : throw new HeadOutdatedException(stream);
    }
}
