using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;

namespace AkkaKv.Backup.Restores;

/// <summary>Keeps persistent actors away from the journals that a restore or an import writes. See ADR 115.</summary>
internal sealed class JournalFence(IAkkaKvClient store, ProgressLine progress)
{
    private const int AttemptsMax = 5;
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    private readonly string _restoreId = $"{Guid.NewGuid():N}";

    // The marker that each closed journal had; null for none.
    private readonly Dictionary<string, JournalMarker?> _closed = [];

    /// <returns>Null for a bucket without a journal.</returns>
    public async Task<JournalMarker?> ReadAsync(string bucket, CancellationToken cancellation) =>
        await RunAsync(bucket, new(StepKind.Get, Encoding.ASCII.GetBytes(JournalMarker.KeyOf(0))), cancellation) is { Version: > 0 } stored
            ? JournalMarker.Of(stored)
            : null;

    /// <summary>Completes when no running process uses these journals any more.</summary>
    public async Task CloseAsync(IEnumerable<(string Bucket, JournalMarker? Marker)> journals, CancellationToken cancellation)
    {
        foreach ((string bucket, JournalMarker? marker) in journals)
        {
            _closed[bucket] = marker;
            await MarkAsync(bucket, new(marker is null ? JournalMarker.Filling : JournalMarker.Replacing, _restoreId), cancellation);
        }

        if (_closed.Count > 0)
            await Task.Delay(JournalMarker.Lease + Pause, progress.Time, cancellation);
    }

    /// <summary>Lets new processes use the closed journals.</summary>
    /// <param name="isChanged">False if no key of them was written. One that an earlier run has left closed then stays so.</param>
    public async Task OpenAsync(bool isChanged, CancellationToken cancellation)
    {
        foreach ((string bucket, JournalMarker? before) in _closed)
        {
            await MarkAsync(bucket, isChanged ? new(JournalMarker.Ready, _restoreId) : before ?? JournalMarker.Initial, cancellation);
            progress.Announce($"restart the processes that have used the journal in {bucket}");
        }
    }

    /// <summary>Requires that a bucket which had no journal, and was written, still has none.</summary>
    /// <remarks>A journal of an earlier release has no markers, so it was not closed. A process marks a bucket before it appends.</remarks>
    public async Task RequireUnusedAsync(string bucket, CancellationToken cancellation)
    {
        if (await ReadAsync(bucket, cancellation) is null)
            return;
        await MarkAsync(bucket, new(JournalMarker.Replacing, _restoreId), cancellation);
        throw new BackupException($"a process has used {bucket} as a journal while its keys were being written, so that journal is "
            + "damaged and stays closed. Repeat a restore with --delete-others, or an import with --replace-journals");
    }

    private async Task MarkAsync(string bucket, JournalMarker marker, CancellationToken cancellation)
    {
        for (int copy = 0; copy < JournalMarker.Copies; copy++)
            await RunAsync(bucket, marker.PutOf(copy), cancellation);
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
