using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;

namespace AkkaKv.Backup;

/// <summary>Keeps persistent actors away from the journals that a restore writes. See ADR 115.</summary>
internal sealed class JournalFence(IStrongStore store, ProgressLine progress)
{
    private const int AttemptsMax = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly string _restoreId = $"{Guid.NewGuid():N}";

    // The strong buckets of the backup, and whether each has a marker there. A journal of an earlier release has none.
    private readonly Dictionary<string, bool> _buckets = [];

    // The state of each journal's markers during the restore.
    private readonly Dictionary<string, string> _journals = [];

    /// <summary>Notes the bucket of an entry. Returns false for a marker, which must not be restored.</summary>
    public bool Admits(KeyValues entry)
    {
        bool isMarker = JournalMarker.IsKey(entry.Key);
        if (StrongNames.IsStrong(entry.Key.Bucket))
            _buckets[entry.Key.Bucket] = isMarker || _buckets.GetValueOrDefault(entry.Key.Bucket);
        return !isMarker;
    }

    /// <summary>Whether a key is one of the markers that this restore writes.</summary>
    public bool Owns(EntryKey key) => JournalMarker.IsKey(key) && _journals.ContainsKey(key.Bucket);

    /// <summary>Finds the journals among the noted buckets, and changes nothing.</summary>
    public async Task FindAsync(bool deletesOthers, CancellationToken cancellation)
    {
        var read = new StrongStep(StepKind.Get, Encoding.ASCII.GetBytes(JournalMarker.KeyOf(0)));
        foreach ((string bucket, bool hasMarker) in _buckets)
        {
            StepResult present = await RunAsync(bucket, read, cancellation);
            bool replaces = present.Version > 0 && JournalMarker.Of(present).State != JournalMarker.Filling;
            if (replaces && !deletesOthers)
            {
                throw new BackupException($"{bucket} has a journal, whose newer keys would damage the restored one, so nothing was "
                    + "changed. Add --delete-others, or restore the other buckets with --bucket");
            }

            if (hasMarker || present.Version > 0)
                _journals[bucket] = replaces ? JournalMarker.Replacing : JournalMarker.Filling;
        }
    }

    /// <summary>Completes when no running process uses the journals any more.</summary>
    public async Task CloseAsync(CancellationToken cancellation)
    {
        foreach ((string bucket, string state) in _journals)
            await MarkAsync(bucket, state, cancellation);
        if (_journals.Count > 0)
            await Task.Delay(JournalMarker.Lease + Pause, progress.Time, cancellation);
    }

    /// <summary>Lets new processes use the journals.</summary>
    /// <param name="isWhole">False leaves them closed, because an actor whose head is missing would recover empty.</param>
    public async Task OpenAsync(bool isWhole, CancellationToken cancellation)
    {
        foreach (string bucket in _journals.Keys)
        {
            if (isWhole)
                await MarkAsync(bucket, JournalMarker.Ready, cancellation);
            progress.Announce(isWhole
                ? $"restart the processes that have used the journal in {bucket}"
                : $"the journal in {bucket} stays closed until a restore of it ends without failed keys");
        }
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
            if (result.Error is not { IsAccessDenied: false } error || attempt == AttemptsMax)
                return result.Value.Steps[0];
            await progress.WaitAsync($"retrying {bucket}: {error.Detail}", Pause, cancellation);
        }
    }
}
