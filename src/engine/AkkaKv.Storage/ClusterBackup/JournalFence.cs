using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup;

/// <summary>A bucket that has a journal, or is to get one.</summary>
/// <param name="Marker">Its marker in the cluster; null without one.</param>
internal sealed record FoundJournal(string Bucket, JournalMarker? Marker)
{
    public string? State => Marker?.State;

    /// <summary>Whether it may have keys that persistent actors have written.</summary>
    public bool IsInUse => State is not (null or JournalMarker.Filling);
}

/// <summary>Keeps persistent actors away from the journals that a restore or an import writes. See ADR 115.</summary>
internal sealed class JournalFence(IAkkaKvClient store, ProgressLine progress)
{
    private const int AttemptsMax = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly string _restoreId = $"{Guid.NewGuid():N}";

    // The strong buckets that change, and whether a marker was noted in each. A journal of an earlier release has none.
    private readonly Dictionary<string, bool> _buckets = [];

    // Those that must be looked up in the cluster, because they or their markers are new.
    private readonly HashSet<string> _unread = [];

    // Those that had no marker, neither among the keys nor in the cluster.
    private readonly HashSet<string> _ordinary = [];
    private readonly HashSet<string> _journals = [];
    private readonly HashSet<string> _leftOut = [];

    /// <summary>The journals that stay as they are, because they would be mixed with the copy.</summary>
    public IReadOnlySet<string> LeftOut => _leftOut;

    /// <summary>Whether <see cref="FindAsync"/> may find a further journal.</summary>
    public bool HasUnread => _unread.Count > 0;

    /// <summary>Notes the bucket of a key that will change. Returns false for a marker, which only this fence may write.</summary>
    public bool Admits(EntryKey key)
    {
        bool isMarker = JournalMarker.IsKey(key);
        if (StrongNames.IsStrong(key.Bucket) && (!_buckets.TryGetValue(key.Bucket, out bool hasMarker) || (isMarker && !hasMarker)))
        {
            _buckets[key.Bucket] = isMarker;
            if (!_journals.Contains(key.Bucket) && !_leftOut.Contains(key.Bucket))
                _unread.Add(key.Bucket);
        }

        return !isMarker;
    }

    /// <summary>Notes a bucket whose keys will only be deleted.</summary>
    public void NoteOther(string bucket)
    {
        if (_buckets.TryAdd(bucket, false))
            _unread.Add(bucket);
    }

    /// <summary>Whether a key is one of the markers that this fence writes.</summary>
    public bool Owns(EntryKey key) => JournalMarker.IsKey(key) && _journals.Contains(key.Bucket);

    /// <summary>The journals among the buckets that were noted since the last call. It changes nothing.</summary>
    public async Task<IReadOnlyList<FoundJournal>> FindAsync(CancellationToken cancellation)
    {
        List<FoundJournal> found = [];
        foreach (string bucket in _unread)
        {
            StepResult present = await ReadAsync(bucket, cancellation);
            if (present.Version == 0 && !_buckets[bucket])
                _ordinary.Add(bucket);
            else
                found.Add(new(bucket, present.Version > 0 ? JournalMarker.Of(present) : null));
        }

        _unread.Clear();
        _journals.UnionWith(found.Select(static journal => journal.Bucket));
        _ordinary.ExceptWith(found.Select(static journal => journal.Bucket));
        return found;
    }

    /// <summary>Completes when no running process uses these journals any more.</summary>
    public async Task CloseAsync(IReadOnlyList<FoundJournal> journals, CancellationToken cancellation)
    {
        foreach (FoundJournal journal in journals)
            await MarkAsync(journal.Bucket, journal.IsInUse ? JournalMarker.Replacing : JournalMarker.Filling, cancellation);
        if (journals.Count > 0)
            await Task.Delay(JournalMarker.Lease + Pause, progress.Time, cancellation);
    }

    /// <summary>Leaves out each of these journals that has a key which the copy would not replace, and returns the others.</summary>
    /// <param name="flag">The option that replaces such a journal.</param>
    public async Task<IReadOnlyList<FoundJournal>> LeaveOutMixedAsync(
        IReadOnlyList<FoundJournal> journals, Func<EntryKey, bool> isInCopy, string flag, CancellationToken cancellation)
    {
        foreach (string bucket in journals.Where(static one => one.IsInUse).Select(static one => one.Bucket))
        {
            if (!await store.AllKeysAsync(new KeyQuery(bucket), cancellation).AnyAsync(IsOther, cancellation))
                continue;
            _leftOut.Add(bucket);
            _journals.Remove(bucket);
            progress.Announce($"akkakv: the journal in {bucket} is left out, because its present keys would be mixed with those of the "
                + $"copy. To replace it, repeat the command with {flag}");
        }

        return [.. journals.Where(one => !_leftOut.Contains(one.Bucket))];

        bool IsOther(EntryKey key) => !JournalMarker.IsKey(key) && !isInCopy(key);
    }

    /// <summary>Closes the journals that <see cref="LeaveOutMixedAsync"/> does not leave out.</summary>
    public async Task CloseUnmixedAsync(
        IReadOnlyList<FoundJournal> journals, Func<EntryKey, bool> isInCopy, string flag, CancellationToken cancellation)
    {
        journals = await LeaveOutMixedAsync(journals, isInCopy, flag, cancellation);
        await CloseAsync(journals, cancellation);

        // A running process may have added keys until it noticed the new marker.
        foreach (FoundJournal grown in journals.Except(await LeaveOutMixedAsync(journals, isInCopy, flag, cancellation)))
        {
            for (int copy = 0; copy < JournalMarker.Copies; copy++)
                await RunAsync(grown.Bucket, grown.Marker!.PutOf(copy), cancellation);
            progress.Announce($"restart the processes that have used the journal in {grown.Bucket}");
        }
    }

    /// <summary>Records that a closed journal has lost its earlier keys, so that a later run may continue to fill it.</summary>
    public Task MarkEmptiedAsync(string bucket, CancellationToken cancellation) => MarkAsync(bucket, JournalMarker.Filling, cancellation);

    /// <summary>Lets new processes use the journals that were found and closed.</summary>
    /// <param name="isWhole">False leaves them closed, because an actor whose head is missing would recover empty.</param>
    public async Task OpenAsync(bool isWhole, CancellationToken cancellation)
    {
        foreach (string bucket in _journals)
        {
            if (isWhole)
                await MarkAsync(bucket, JournalMarker.Ready, cancellation);
            progress.Announce(isWhole
                ? $"restart the processes that have used the journal in {bucket}"
                : $"the journal in {bucket} stays closed until a restore or an import of it ends without failed keys");
        }

        foreach (string bucket in _ordinary)
            await ReadAsync(bucket, cancellation);
    }

    // A journal of an earlier release is not recognized, and one in a stream only late. A process marks a bucket before it appends.
    private async Task<StepResult> ReadAsync(string bucket, CancellationToken cancellation)
    {
        StepResult marker = await RunAsync(bucket, new(StepKind.Get, Encoding.ASCII.GetBytes(JournalMarker.KeyOf(0))), cancellation);
        if (marker.Version == 0 || !_ordinary.Contains(bucket))
            return marker;
        await MarkAsync(bucket, JournalMarker.Replacing, cancellation);
        throw new BackupException($"a process has used {bucket} as a journal while its keys were being written, so that journal is "
            + "damaged and stays closed. Repeat a restore with --delete-others, or an import with --replace-journals");
    }

    private async Task MarkAsync(string bucket, string state, CancellationToken cancellation)
    {
        for (int copy = 0; copy < JournalMarker.Copies; copy++)
            await RunAsync(bucket, new JournalMarker(state, _restoreId).PutOf(copy), cancellation);
    }

    private async Task<StepResult> RunAsync(string bucket, StrongStep step, CancellationToken cancellation)
    {
        for (int attempt = 1; ; attempt++)
        {
            KvResult<StrongResult> result = await store.ExecuteAsync(new StrongRequest(bucket, [step]), cancellation);

            // A bucket that refuses the marker's name has no journal.
            if (step.Kind == StepKind.Get && result.Error is { } refusal && AkkaKvException.From(refusal) is AkkaKvRequestException)
                return new StepResult(0);
            if (result.Error is not { IsAccessDenied: false } error || attempt == AttemptsMax)
                return result.Value.Steps[0];
            await progress.WaitAsync($"retrying {bucket}: {error.Detail}", Pause, cancellation);
        }
    }
}
