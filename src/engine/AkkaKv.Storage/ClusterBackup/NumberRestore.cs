using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Backup.Folders;

namespace AkkaKv.Backup;

/// <summary>Lets a cluster continue above the versions, fencing tokens and ids of a backup or an export. See ADR 89.</summary>
internal sealed class NumberRestore(IBackupCluster cluster, RestoreOptions options, ProgressLine progress)
{
    // A later mark comes from a clock that was wrong. Waiting for it could stop all Snowflake ids for years.
    private const long MarkAheadMillisMax = 600_000;

    private readonly long _sequenceGap = options.SequenceGap >= 0
        ? options.SequenceGap
        : throw new BackupException($"--sequence-gap must be at least 0; found {options.SequenceGap}");

    /// <summary>In a dry run it receives the step instead of the cluster; else null.</summary>
    public Action<string>? Preview { get; init; }

    /// <summary>The copy is of this cluster.</summary>
    public bool IsSameCluster { get; private set; }

    /// <summary>No number of the copy can repeat.</summary>
    public bool Continues { get; private set; }

    /// <summary>Raises the floors if the copy is of another cluster. Call it before the first key of the copy is written.</summary>
    /// <param name="highest">Finds the highest numbers in the copy.</param>
    /// <exception cref="AkkaKvException">The cluster cannot raise them.</exception>
    public async Task BeginAsync(string clusterId, DateTimeOffset copiedAt, Func<SavedNumbers> highest, CancellationToken cancellation)
    {
        IsSameCluster = clusterId.Length > 0 && clusterId == await cluster.IdentityAsync(cancellation);
        Continues = IsSameCluster || !options.Skip.HasFlag(BackupParts.Numbers);
        if (IsSameCluster || !Continues)
            return;
        if (Preview is { } preview)
            preview("raise versions, fencing tokens and ids above those of the old cluster");
        else
            await RaiseAsync(highest(), copiedAt.ToUnixTimeMilliseconds(), cancellation);
    }

    /// <summary>The entry as the cluster is to get it.</summary>
    /// <remarks>Without the floors, an old token would shut out the new holders of a lock.</remarks>
    public KeyValues Adjust(KeyValues entry) =>
        Continues ? Sequences.Advance(entry, IsSameCluster ? 0 : _sequenceGap) : entry with { FencingToken = 0 };

    private async Task RaiseAsync(SavedNumbers highest, long taken, CancellationToken cancellation)
    {
        (long mark, long now) = (highest.Millis, progress.Time.GetUtcNow().ToUnixTimeMilliseconds());
        long seen = Math.Clamp(mark, taken, taken + MarkAheadMillisMax);
        if (mark > seen)
            progress.Announce($"warning: a clock of the old cluster was {(mark - taken) / 1000} s ahead. Its Snowflake ids may repeat");
        var order = new FloorsOrder(highest.Round, highest.Counter, seen, now, options.TicketsFrom);
        if (!(await cluster.RaiseFloorsAsync(order, cancellation)).TryGetValue(out FloorsReceipt? floors, out KvError? error))
            throw StateRestore.Failure("numbers", error with { Detail = $"Versions, fencing tokens and ids could repeat. {error.Detail}" });
        progress.Announce($"Versions and fencing tokens continue above {floors.Version}, tickets and increments from {floors.Counter}.");
        if (floors.Unconfirmed.Count > 0)
            progress.Announce($"warning: {string.Join(", ", floors.Unconfirmed)} may issue lower ones. Start all members before clients");
    }
}
