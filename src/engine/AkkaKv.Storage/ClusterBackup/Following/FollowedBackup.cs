using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;

namespace AkkaKv.Backup.Following;

/// <summary>A base to which the follower adds instants. For one caller at a time.</summary>
internal sealed class FollowedBackup
{
    private readonly InstantFile _instants;
    private readonly TimeSpan _interval;
    private readonly Dictionary<string, NodeTail> _nodes;

    /// <summary>Continues after the last instant of the backup. Records that were copied after that are copied again.</summary>
    public FollowedBackup(BackupFolder backup, TimeSpan interval)
    {
        (Backup, _instants, _interval) = (backup, backup.ReadInstants(), interval);
        Dictionary<string, ulong> ends = _instants.LastEnds();
        _nodes = backup.Manifest.Nodes.Zip(backup.Manifest.Logs!, TailOf).ToDictionary(static node => node.Name);

        NodeTail TailOf(CheckpointInfo node, LogEnd log)
        {
            LogPosition start = backup.StartOf(node.Node), end = LogPosition.Unpack(ends.GetValueOrDefault(node.Node, start.Packed));
            var writer = new TailWriter(new LocalDisk(backup.FolderOf(node)), start, end);
            return new NodeTail(log, writer, backup.TailBytesOf(node)) { BaseBytes = node.Files.Sum(static file => file.Bytes) };
        }
    }

    public BackupFolder Backup { get; }

    /// <summary>By node, the segment in which its copy ends. Nodes whose copies cannot be continued are left out.</summary>
    public Dictionary<string, uint> Segments() =>
        _nodes.Values.Where(static node => !node.IsLost).ToDictionary(static node => node.Name, static node => node.End.Segment);

    /// <summary>Why a reachable member needs a new base; null when none does.</summary>
    public string? BaseReasonIn(SettledCluster members) => members.Reachable
        .Select(name => _nodes.TryGetValue(name, out NodeTail? node) ? node.BaseReason : $"the last base lacks {name}")
        .FirstOrDefault(static reason => reason is not null);

    /// <summary>Makes a cut, copies the records up to it, and adds it as an instant.</summary>
    /// <exception cref="AkkaKvException">The cut failed, the members change, or too many of them are left out.</exception>
    /// <exception cref="IOException">The disk of the backup failed.</exception>
    public async Task<BackupInstant> AddInstantAsync(FollowerCalls calls, SettledCluster members, int leftOutMax, CancellationToken stop)
    {
        Dictionary<string, uint> from = Segments().IntersectBy(members.Reachable, static node => node.Key).ToDictionary();

        // No write should wait for a cut that cannot be used.
        Require(BackupRun.GapOf([.. members.Names.Except(from.Keys)], unfilled: [], leftOutMax), failures: []);
        BackupReceipt cut = await calls.CutAsync(from, members, stop);
        try
        {
            ClusterMember[] paused = [.. members.Status.Members.Where(member => from.ContainsKey(member.Name))];
            string?[] failures = await Task.WhenAll(paused.Select(member => Task.Run(
                () => _nodes[member.Name].CopyAsync(cut, calls.DirectTo(member), calls.RelayedTo(member), stop), stop)));

            // The checkpoints of some nodes of a cut are of one instant too.
            string[] copied = [.. paused.Where((_, index) => failures[index] is null).Select(static member => member.Name)];
            string[] without = [.. members.Names.Except(copied)];
            string[] unfilled = [.. cut.Logs!.Where(static log => log.MayLackWrites).Select(static log => log.Node).Intersect(copied)];
            Require(BackupRun.GapOf(without, unfilled, cut.LeftOutMax), failures);
            return Record(cut, copied, without);
        }
        finally
        {
            await calls.CloseAsync(cut);
        }
    }

    private static void Require(string? gap, string?[] failures)
    {
        if (gap is null)
            return;
        string detail = string.Join(' ', failures.OfType<string>().Prepend(gap));
        throw AkkaKvException.From(new KvError(KvErrorCode.NoCheckpoint, detail, Retryable: true));
    }

    private BackupInstant Record(BackupReceipt cut, IEnumerable<string> nodes, IReadOnlyList<string> without)
    {
        Dictionary<string, ulong> ends = nodes.ToDictionary(static name => name, name => _nodes[name].End.Packed);
        var instant = new BackupInstant(BackupInstant.TimeOf(cut), (long)_interval.TotalMilliseconds, ends, without);

        // A file system may lose a write when the file is closed, and .NET ignores the errors of that call.
        BackupFolder copies = Backup.At(instant);
        if (copies.Manifest.Nodes.SelectMany(copies.ShortTailsOf).FirstOrDefault() is { } damage)
            throw new BackupException($"{damage}") { IsDamage = true };
        _instants.Append(instant);
        return instant;
    }
}
