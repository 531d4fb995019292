using AkkaKv.Storage.Compaction;
using AkkaKv.Storage.Encryption;
using AkkaKv.Storage.Log;

namespace AkkaKv.Storage;

/// <summary>Moves an encrypted log to the current key, as steps between those of the compaction.</summary>
/// <remarks>
/// The state is in the manifest and in the headers of the files, so the work continues after a crash at any point:
/// 1. List the new key in the manifest. Then the writer uses it.
/// 2. Wait for a commit, and note the segment after the active one as the first without older keys.
/// 3. Rewrite each file that may have an older key. Seal the active segment first, if it is one of them.
/// 4. Make the deletion of the replaced files durable, and take the older keys out of the manifest.
/// </remarks>
internal sealed class KeyRotation(
    StoreEncryption encryption, CompactionScope scope, StoreOptions options, DiskSpace space, DamagedFiles damaged)
{
    private static readonly TimeSpan LineInterval = TimeSpan.FromMinutes(1);

    private readonly Reencryption _reencryption = new(encryption.NewDecryptor(), encryption.NewEncryptor());
    private volatile string? _fault;
    private (ulong Key, int OlderKeys) _logged;
    private long _loggedAt;

    public EncryptionStatus Status
    {
        get
        {
            KeyUse use = encryption.Use;
            long bytesLeft = scope.Segments.Files.Where(use.IsStale).Sum(static file => file.Bytes);
            return new(EncryptionKey.TextOf(use.Current), [.. use.Older.Select(EncryptionKey.TextOf)], bytesLeft, _fault);
        }
    }

    /// <summary>Whether the last <see cref="Steps"/> rewrote a file, so that the next may follow at once.</summary>
    public bool HasRewritten { get; private set; }

    private IEnumerable<LogFile> Stale => scope.Segments.Files.Where(encryption.Use.IsStale);

    /// <summary>Other compactions copy records as they are, because on a full disk a plain record must not grow.</summary>
    public RunEncryption ForCopyOf(IReadOnlyList<LogFile> run) =>
        run.Any(encryption.Use.IsStale) ? default : new RunEncryption(encryption.Use.Current, Reencryption: null);

    /// <summary>Reloads the keys and rewrites at most one file, so that other compactions never wait for a whole rotation.</summary>
    /// <param name="lastSealed">The loops were sent all completions of the segments up to this one.</param>
    /// <param name="isFull">The remaining space is for the compactions that free more.</param>
    public IEnumerable<CompactionStep> Steps(
        uint lastSealed, bool isFull, Func<LogFile, RunEncryption, IEnumerable<CompactionStep>> rewrite)
    {
        HasRewritten = false;
        string? keyFault = FaultOf(encryption.Reload);
        string? diskFault = null;
        if (encryption.Use.FirstSegment == KeyUse.UnknownSegment)
        {
            yield return new CompactionStep(SyncsLog: true);
            diskFault = FaultOf(() => encryption.Save(encryption.Use with { FirstSegment = scope.Floor().Segment + 1 }));
        }
        else if (encryption.Use.Older.Count > 0 && !Stale.Any())
        {
            diskFault = FaultOf(Finish);
        }

        LogFile? next = isFull || diskFault is not null ? null : Stale.FirstOrDefault(CanRewrite);
        ReportFault(keyFault ?? diskFault);
        ReportProgress(isWaiting: next is null);
        if (next is null)
            yield break;
        HasRewritten = next.Name.Last <= lastSealed;
        if (next.Name.Last == scope.Floor().Segment)
            yield return new CompactionStep(SealsSegment: true);
        foreach (CompactionStep step in HasRewritten ? rewrite(next, new RunEncryption(encryption.Use.Current, _reencryption)) : [])
            yield return step;
    }

    /// <summary>Reports a bad key file, and changes nothing. A store that has stopped compacting needs its keys for the restart.</summary>
    public void CheckKeys() => ReportFault(FaultOf(() => encryption.ReadKeys()));

    private bool CanRewrite(LogFile file) => !file.IsHeld && !damaged.Files.Contains(file) && space.ForCompaction >= SpaceFor(file);

    // A plain file may grow to twice its size, and afterwards the node must still accept writes.
    private long SpaceFor(LogFile file) => encryption.Use.HasPlain ? file.Bytes + space.BytesToResumeWith(2 * file.Bytes) : file.Bytes;

    private string ReasonToWait()
    {
        long needed = Stale.Select(SpaceFor).DefaultIfEmpty().Min();
        return encryption.Use.HasPlain && space.ForCompaction < needed
            ? "The rotation waits for disk space: encrypted values are larger, and the node must still accept writes. "
                + $"It continues when {CompactionReport.Megabytes(needed)} are free."
            : "The rotation waits for disk space, the end of a backup, or the repair of damage.";
    }

    private void Finish()
    {
        CompactedFile.DeleteLeftovers(scope);
        encryption.Save(encryption.Use with { Older = [] });
    }

    // A failure must not keep the compaction from freeing space. The next look tries again.
    private static string? FaultOf(Action change)
    {
        try
        {
            change();
            return null;
        }
        catch (EncryptionKeyException refused)
        {
            return $"{refused.Message} The node continues with the keys in its memory, but would not start again.";
        }
        catch (IOException failure)
        {
            return $"The key rotation cannot change the data directory: {failure.Message}. It is tried again. Check the disk.";
        }
    }

    private void ReportFault(string? fault)
    {
        if (fault == _fault)
            return;
        _fault = fault;
        if (fault is null)
            _logged = default;
        else
            options.Encryption!.Failed?.Invoke(fault);
    }

    private void ReportProgress(bool isWaiting)
    {
        KeyUse use = encryption.Use;
        bool isDue = use.Older.Count > 0 && options.Time.GetElapsedTime(_loggedAt) >= LineInterval;
        if (!isDue && _logged == (use.Current, use.Older.Count))
            return;
        (_logged, _loggedAt) = ((use.Current, use.Older.Count), options.Time.GetTimestamp());
        EncryptionStatus status = Status;
        options.Encryption!.Progressed?.Invoke(use.Older.Count == 0
            ? $"All values are encrypted with key {status.CurrentKey}. This node needs no other key; older backups may."
            : $"New values are encrypted with key {status.CurrentKey}. {CompactionReport.Megabytes(status.BytesLeft)} of the log are left "
                + $"to rewrite (from: {string.Join(", ", status.OlderKeys)}). Keep the older keys until then."
                + (isWaiting ? " " + ReasonToWait() : ""));
    }
}
