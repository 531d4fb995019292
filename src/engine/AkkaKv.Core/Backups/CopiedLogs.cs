using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Backups;

/// <summary>The most up-to-date copy of each replicated log among the nodes of a backup.</summary>
public sealed class CopiedLogs
{
    private readonly OrderedDictionary<LogName, LoadedLog> _newest = [];
    private ulong _term;

    public bool IsEmpty => _newest.Count == 0;

    /// <summary>They cover the terms of all members.</summary>
    public NumberFloors Floors => new(_term * NumberFloors.RoundsPerSecond, 0, 0);

    /// <summary>A log precedes its successors.</summary>
    internal IEnumerable<LoadedLog> Newest => _newest.Values.OrderBy(static log => (log.Name.Epoch, log.Name.FirstPartition));

    /// <summary>Adds the logs of one node.</summary>
    /// <param name="keys">Those of <see cref="StoreSpace.Entries"/>.</param>
    /// <param name="recordOf">Returns no bytes for a missing record.</param>
    /// <exception cref="FormatException">A newer release wrote a record.</exception>
    public void Add(IEnumerable<StoreKey> keys, Func<StoreKey, ReadOnlyMemory<byte>> recordOf)
    {
        (var reads, List<Message> asked) = (new RecordReads(self: default), []);
        foreach (IGrouping<LogName, long> log in keys.Select(LogName.Of).GroupBy(static one => one.Log, static one => one.Index))
        {
            List<long> indexes = [.. log.Where(static index => index != LogName.HeadIndex).Order()];
            new LogLoader(log.Key, indexes, reads, loaded => Add(loaded ?? throw new FormatException($"a record of {log.Key}"))).Begin();
        }

        for (reads.Flush(asked); asked is [.., StoreReadRequest read]; reads.Flush(asked))
        {
            asked.RemoveAt(asked.Count - 1);
            reads.OnResponse(new StoreReadResponse(read.Ticket, StoreOutcome.Done, recordOf(read.Key)));
        }
    }

    /// <summary>True when a later log of a key has begun, whose start includes all that this one has committed.</summary>
    /// <remarks>Most members may have removed this log by then, so its tail on a lagging one may have dropped entries.</remarks>
    /// <param name="present">The key's log under the newest ring.</param>
    internal bool HasSuccessor(LogName log, LogName present) => log.Epoch < present.Epoch
        && _newest.TryGetValue(present, out LoadedLog? successor) && LastOf(successor).Index >= EntryId.StartIndex;

    private static EntryId LastOf(LoadedLog log) => log.Tail is [.., var last] ? last.Id : log.Head.Applied.Last;

    private void Add(LoadedLog log)
    {
        _term = Math.Max(_term, log.Head.State.Term);
        if (!_newest.TryGetValue(log.Name, out LoadedLog? known) || LastOf(known).Precedes(LastOf(log)))
            _newest[log.Name] = log;
    }
}
