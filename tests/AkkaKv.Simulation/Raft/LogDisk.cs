using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

/// <summary>A key of a snapshot, as a record of the disk.</summary>
internal sealed record CopiedKey(Cell Cell) : RaftEffect;

/// <summary>The store of one node: one sequence of records for all its logs, and the state to which they replay.</summary>
internal sealed class LogDisk
{
    private readonly List<(LogPlan Log, RaftEffect Change)> _records = [];
    private readonly Dictionary<LogPlan, Image> _images = [];

    public Cell[] Cells { get; } = new Cell[LogScenario.Keys];

    public int Count => _records.Count;

    /// <summary>So many records survive the end of the process.</summary>
    public int Written { get; set; }

    /// <summary>So many records survive a power cut.</summary>
    public int Synced { get; set; }

    public void Add(LogPlan log, RaftEffect change)
    {
        _records.Add((log, change));
        Replay(log, change);
    }

    /// <summary>Drops all later records. The next opening syncs the others.</summary>
    public void Keep(int count)
    {
        _records.RemoveRange(count, _records.Count - count);
        _images.Clear();
        Array.Clear(Cells);
        foreach ((LogPlan log, RaftEffect change) in _records)
            Replay(log, change);
        (Written, Synced) = (count, count);
    }

    public StoredLog Open(LogPlan log)
    {
        Image image = ImageOf(log);
        return new StoredLog(image.State, image.Applied, image.Entries[image.CountUpTo(image.Applied.Last.Index)..]);
    }

    public LogPrefix AppliedOf(LogPlan log) => ImageOf(log).Applied;

    /// <summary>True unless the last synced state of the log says that the member remembers.</summary>
    public bool IsRecoveringIn(LogPlan log)
    {
        for (int at = Synced - 1; at >= 0; at--)
        {
            if (_records[at].Change is SaveState saved && ReferenceEquals(_records[at].Log, log))
                return saved.State.IsRecovering;
        }

        return false;
    }

    /// <summary>Makes the applied entries unreadable.</summary>
    public void Compact(LogPlan log) => ImageOf(log).CompactedUpTo = ImageOf(log).Applied.Last.Index;

    public EntriesRead? Read(LogPlan log, ReadEntries read)
    {
        Image image = ImageOf(log);
        if (read.After < Math.Max(image.Base.Index, image.CompactedUpTo) || read.After >= image.Applied.Last.Index)
            return null;
        (int first, int end, long bytes) = (image.CountUpTo(read.After), image.CountUpTo(read.After), 0);
        for (; end < image.CountUpTo(image.Applied.Last.Index) && bytes < read.BytesMax; end++)
            bytes += image.Entries[end].Bytes;
        return new EntriesRead(first == 0 ? image.Base : image.Entries[first - 1].Id, [.. image.Entries[first..end]]);
    }

    private Image ImageOf(LogPlan log) => _images.TryGetValue(log, out Image? image) ? image : _images[log] = new Image();

    private void Replay(LogPlan log, RaftEffect change)
    {
        Image image = ImageOf(log);
        switch (change)
        {
            case SaveState saved:
                image.State = saved.State;
                break;
            case SaveEntries { Entries: [var first, ..] entries }:
                int kept = image.CountUpTo(first.Id.Index - 1);
                image.Entries.RemoveRange(kept, image.Entries.Count - kept);
                image.Entries.AddRange(entries);
                break;
            case ResetLog reset:
                image.Entries.Clear();
                (image.Base, image.Applied, image.CompactedUpTo) = (reset.Prefix.Last, reset.Prefix, 0);
                break;
            case MarkApplied { Entry: var entry }:
                image.Applied = image.Applied.With(entry);
                break;
            case CopiedKey copied:
                copied.Cell.MergeInto(Cells);
                break;
            default:
                throw new InvalidOperationException($"A disk does not store {change}.");
        }
    }

    private sealed class Image
    {
        public HardState State { get; set; }

        public EntryId Base { get; set; }

        public LogPrefix Applied { get; set; }

        public long CompactedUpTo { get; set; }

        public List<LogEntry> Entries { get; } = [];

        public int CountUpTo(long index) => (int)(index - Base.Index);
    }
}
