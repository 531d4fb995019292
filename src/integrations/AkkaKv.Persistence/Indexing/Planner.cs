using AkkaKv.Persistence.Logs;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence.Indexing;

/// <summary>Merges the unindexed entries of the logs into the order of their offsets.</summary>
/// <remarks>
/// Logs are read at different moments. An entry is settled once the logs of its possible predecessors were read after it was found.
/// Only then are all entries known that must precede it.
/// An entry from a time without an order names the ends of the logs instead. Its predecessors are before them, and its successors after
/// them. So it comes as soon as those ends are reached.
/// </remarks>
internal static class Planner
{
    /// <summary>Reads further entries until some can be planned. Empty if entries are missing.</summary>
    /// <returns>The log of each entry.</returns>
    public static async Task<List<int>> PlanAsync(UnindexedEntries[] logs, long[] targets)
    {
        for (bool isFirst = true; ; isFirst = false)
        {
            int[] settled = [.. logs.Select(static log => log.Entries.Count)];
            ulong earlier = logs.SelectMany(static log => log.Entries).Aggregate(0UL, static (all, entry) => all | LogsBefore(entry));
            await Task.WhenAll(logs.Where((_, log) => (earlier & (1UL << log)) != 0).Select(static log => log.ReadAsync(long.MaxValue)));
            int[] taken = new int[logs.Length];
            List<int> plan = Merge(logs, settled, taken);

            // One more pass is cheaper than one more plan.
            bool suffices = !isFirst || logs.Index().All(log => log.Item.Cursor + taken[log.Index] >= targets[log.Index]);
            if ((suffices && plan.Count > 0) || logs.Sum(static log => log.Entries.Count) == settled.Sum())
                return plan;
        }
    }

    private static ulong LogsBefore(LogEntry entry) => entry.EarlierLogs == 0 ? ulong.MaxValue : entry.Changes.Aggregate(
        entry.EarlierLogs, static (logs, change) => change.After is { } release ? logs | (1UL << release.Log) : logs);

    private static List<int> Merge(UnindexedEntries[] logs, int[] settled, int[] taken)
    {
        int[] active = [.. Enumerable.Range(0, logs.Length).Where(log => logs[log].Entries.Count > 0)];
        List<int> plan = [];
        while (true)
        {
            int[] ready =
            [
                .. active.Where(log => taken[log] < logs[log].Entries.Count && (!IsSettled(log) || FollowsItsPredecessors(log)))
                    .OrderBy(log => (NextOf(log).Stamp, NextOf(log).Ticks)),
            ];
            int next = ready.Where(log => NextOf(log).LogEnds.Count > 0 && !Array.Exists(ready, other => MayPrecede(other, NextOf(log))))
                .Concat(ready.Where(log => NextOf(log).LogEnds.Count == 0)).FirstOrDefault(-1);
            if (next < 0 || !IsSettled(next))
                return plan;
            plan.Add(next);

            // The log's unread entries may be earlier than the others.
            if (++taken[next] == logs[next].Entries.Count && logs[next].End == ReadEnd.Limit)
                return plan;
        }

        LogEntry NextOf(int log) => logs[log].Entries[taken[log]];

        bool IsSettled(int log) => taken[log] < settled[log];

        bool IsTaken(int log, long entry) => entry <= logs[log].Cursor + taken[log];

        bool FollowsItsPredecessors(int log) =>
            NextOf(log).Changes.All(change => change.After is not { } release || IsTaken(release.Log, release.Number))
            && NextOf(log).LogEnds.Index().All(end => IsTaken(end.Index, end.Item - 1));

        // Only the clocks are left for a log that the entry's writer could not read.
        bool MayPrecede(int log, LogEntry entry) => entry.LogEnds.ElementAtOrDefault(log) == 0 && NextOf(log).Ticks < entry.Ticks;
    }
}
