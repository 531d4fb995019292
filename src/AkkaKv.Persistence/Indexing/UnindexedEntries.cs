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

    /// <summary>Whether another process may have committed one of the entries, if they end with this process's last.</summary>
    public bool HasForeign => cursor < log.OwnAfter;

    /// <summary>Orders entries by their times, and each after the releases that it names, until the targets are reached.</summary>
    /// <returns>The log of each entry.</returns>
    public static List<int> PlanOf(UnindexedEntries[] logs, long[] targets)
    {
        List<int> plan = [];
        long[] planned = [.. logs.Select(static one => one.Last - one.Entries.Count)];
        int[] active = [.. Enumerable.Range(0, logs.Length).Where(log => logs[log].Entries.Count > 0)];
        while (Array.Exists(active, log => planned[log] < targets[log]))
        {
            int next = active.Where(log => planned[log] < logs[log].Last).OrderBy(log => NextOf(log).Ticks).FirstOrDefault(IsReady, -1);
            if (next < 0)
                break;
            plan.Add(next);

            // The log's unread entries may be earlier than the others.
            if (++planned[next] == logs[next].Last && logs[next].End == ReadEnd.Limit)
                break;
        }

        return plan;

        LogEntry NextOf(int log) => logs[log].Entries[^(int)(logs[log].Last - planned[log])];

        bool IsReady(int log) => NextOf(log).Changes.All(change => change.After is not { } after || after.Number <= planned[after.Log]);
    }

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
            Entries.Add(entry.Value);
            _bytes += entry.Bytes;
            return Last < to && Last != log.Known.Checkpoint && hasRoom();
        }
    }
}
