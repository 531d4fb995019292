using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Indexing;

/// <summary>The next entries of one log after the index's cursor.</summary>
internal sealed class UnindexedEntries(AppendLog log, long cursor)
{
    private const int BytesMax = 1 << 20;
    private const int EntriesMax = 512;

    private long _bytes;

    public List<LogEntry> Entries { get; } = [];

    public ReadEnd End { get; private set; }

    public long Last => cursor + Entries.Count;

    /// <summary>The last entry of this log that has its offsets.</summary>
    public long Cursor => cursor;

    /// <summary>Continues to this entry, or to a limit that keeps a plan small.</summary>
    public Task ReadAsync(long to) => ReadAsync(to, () => _bytes < BytesMax && Entries.Count < EntriesMax);

    /// <summary>Reads the entries of another process's plan.</summary>
    public Task ReadPlannedAsync(int count) => ReadAsync(cursor + count, static () => true);

    private async Task ReadAsync(long to, Func<bool> hasRoom)
    {
        while (Last < to && hasRoom())
        {
            Backlog known = log.Known;
            if (known.Checkpoint <= Last && Last < known.Last)
                Take(known.Entries[(int)(Last - known.Checkpoint)]);
            else if ((End = await log.Keys.ReadAsync(Last, Take)) != ReadEnd.Limit)
                return;
        }

        End = Last < to ? ReadEnd.Limit : ReadEnd.EndOfLog;

        bool Take(BacklogEntry entry)
        {
            Invariant.Require(entry.Value.Number == Last + 1, "the indexer skips no entry", (log.Number, Last, entry.Value.Number));
            Entries.Add(entry.Value);
            log.Stamper.Observe(entry.Value);
            _bytes += entry.Bytes;
            return Last < to && Last != log.Known.Checkpoint && hasRoom();
        }
    }
}
