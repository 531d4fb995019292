using AkkaKv.Persistence.Cells;
using AkkaKv.Persistence.Storage;
using Google.Protobuf.Collections;

namespace AkkaKv.Persistence.Streams;

/// <summary>Takes events out of a stream. A repeated call finishes an interrupted one.</summary>
internal sealed class PageRemover(CellStore cells, PageReader reader, PageWriter writer)
{
    /// <summary>Returns whether any has matched.</summary>
    public static bool RemoveAll(RepeatedField<StoredEvent> events, Func<StoredEvent, bool> matches)
    {
        (int before, StoredEvent[] kept) = (events.Count, [.. events.Where(stored => !matches(stored))]);
        events.Clear();
        events.AddRange(kept);
        return kept.Length < before;
    }

    /// <summary>Deletes up to a position, also on a full store.</summary>
    /// <remarks>A head with another id belongs to an entity that was erased and has begun again.</remarks>
    public async Task DeleteAsync(string stream, ulong id, long to)
    {
        Stored<StreamHead> stored = await cells.GetAsync<StreamHead>(stream);
        while (stored is { Exists: true, Value: var head } && head.DeletedTo < to && (id == 0 || head.Id == id))
        {
            try
            {
                head.FirstPage = await reader.SeekAsync(stream, head, to + 1, cells.Stopping);
            }
            catch (HeadOutdatedException)
            {
                stored = await cells.GetAsync<StreamHead>(stream);
                continue;
            }

            head.DeletedTo = to;
            RemoveAll(head.Tail, one => one.PositionIn(stream) <= to);
            if (to >= head.PagedTo)
                (head.FirstChunk, head.ChunkBytes) = (head.Chunks, 0);
            (_, stored) = await cells.SwapAsync(stored.Cell, head, SwapMode.Shrinking);
        }

        await CollectAsync(stream, stored);
    }

    /// <summary>Deletes a stream whose events are all deleted, with what a crashed writer has left after its head.</summary>
    public async Task DropAsync(Stored<StreamHead> stored)
    {
        (string stream, StreamHead head) = (stored.Cell.Key, stored.Value);
        Invariant.Require(head.Stage() == ActorStage.Erasing, "only a marked head is dropped", stream);
        Invariant.Require(head.DeletedTo >= head.Highest, "a head is dropped after its events", (stream, head.DeletedTo, head.Highest));
        IEnumerable<string> chunks = Enumerable.Range(0, head.ChunkKeys + 1).Select(number => reader.ChunkKey(stream, head, number));
        await cells.Bucket.ForEachAsync(chunks.Append(reader.PageKey(stream, head, head.Pages)), cells.DeleteAsync);
        await cells.Bucket.DeleteAsync(stream, stored.Cell.Version, cells.Stopping);
    }

    /// <summary>Removes events from a stream that is ordered by offsets. No further ones may be on their way.</summary>
    /// <remarks>Pages before the given offset are not read.</remarks>
    public async Task EraseAsync(string stream, long from, Func<StoredEvent, bool> matches)
    {
        // An indexer may have written the tail to the next page already. It would be adopted with these events.
        Stored<StreamHead> stored = await cells.GetAsync<StreamHead>(stream);
        while (stored.Value.Tail.Any(matches))
            stored = await writer.StepAsync(stored, [], static _ => { }, tailBytes: 1);
        await CollectAsync(stream, stored);
        StreamHead head = stored.Value;
        long first;
        try
        {
            first = await reader.SeekAsync(stream, head, from, cells.Stopping);
        }
        catch (HeadOutdatedException)
        {
            first = head.FirstPage;
        }

        await cells.Bucket.ForEachAsync(
            Enumerable.Sequence(first, head.Pages, 1),
            number => cells.UpdateAsync<Page>(reader.PageKey(stream, head, number), Erase, SwapMode.Shrinking));

        bool Erase(Page page)
        {
            if (page.Events.Count > 0)
                page.Last = PageReader.LastOf(stream, page);
            return RemoveAll(page.Events, matches);
        }
    }

    private async Task CollectAsync(string stream, Stored<StreamHead> stored)
    {
        StreamHead head = stored.Value;
        IEnumerable<int> unused = Enumerable.Range(0, head.ChunkKeys).Where(number => number < head.FirstChunk || number >= head.Chunks);
        await cells.Bucket.ForEachAsync(unused, async number =>
        {
            (Page chunk, CellVersion cell) = await cells.GetAsync<Page>(reader.ChunkKey(stream, head, number));
            if (cell.Version > 0 && (chunk.Number < head.Pages || (chunk.Number == head.Pages && number < head.FirstChunk)))
                await cells.Bucket.DeleteAsync(cell.Key, cell.Version, cells.Stopping);
        });
        if (head.RemovedPages == head.FirstPage)
            return;
        await cells.Bucket.ForEachAsync(
            Enumerable.Sequence(head.RemovedPages, head.FirstPage - 1, 1), page => cells.DeleteAsync(reader.PageKey(stream, head, page)));
        head.RemovedPages = head.FirstPage;
        await cells.SwapAsync(stored.Cell, head, SwapMode.Shrinking);
    }
}
