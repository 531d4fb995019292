using AkkaKv.Api;
using AkkaKv.Api.Backups;

namespace AkkaKv.Persistence.Storage;

/// <summary>Stops a process whose actors and caches remember what a restore has taken back. See ADR 115.</summary>
internal sealed class RestoreGuard(JournalBucket bucket)
{
    private readonly Lock _gate = new();
    private readonly long[] _versions = new long[JournalMarker.Copies];
    private Task _reading = Task.CompletedTask;
    private long _confirmedAt;
    private volatile bool _isOutdated;

    /// <summary>That of the journal when this process first read it.</summary>
    public string? RestoreId { get; private set; }

    /// <summary>When that restore ended, by the clock of a node. Null if the journal was never restored.</summary>
    public DateTimeOffset? RestoredAt { get; private set; }

    /// <summary>Completes if no restore had written a key before the call.</summary>
    public Task CheckAsync(CancellationToken cancellation)
    {
        TimeSpan age = bucket.Clock.GetElapsedTime(Volatile.Read(ref _confirmedAt));
        if (_isOutdated || RestoreId is null || age >= JournalMarker.Lease)
            return ConfirmAsync(cancellation);
        if (age > JournalMarker.Lease / 2)
            _ = JoinReadAsync(cancellation);
        return Task.CompletedTask;
    }

    /// <summary>Checks without relying on the lease, which an emptying does not wait for.</summary>
    public async Task ConfirmAsync(CancellationToken cancellation)
    {
        for (long called = bucket.Clock.GetTimestamp(); !_isOutdated && Volatile.Read(ref _confirmedAt) < called;)
        {
            try
            {
                await JoinReadAsync(cancellation).WaitAsync(cancellation);
            }
            catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
            {
                // The caller that began the read has left.
            }
        }

        if (_isOutdated)
            throw Unavailable("was restored or emptied while this process used it. Restart the process.");
    }

    /// <summary>Fails if the bucket has no marker.</summary>
    public async Task RequireMarkerAsync(CancellationToken cancellation)
    {
        await ConfirmAsync(cancellation);
        if (Array.TrueForAll(_versions, static version => version == 0))
            throw Unavailable("has only a part of a journal. Wait until its import or its emptying has ended, or repeat that.");
    }

    /// <summary>Creates the markers that are missing.</summary>
    public Task MarkAsync(CancellationToken cancellation) => bucket.ForEachAsync(
        Enumerable.Range(0, JournalMarker.Copies),
        async copy =>
        {
            StrongResult result = await bucket.SendAsync(JournalMarker.Initial.PutOf(copy) with { IfVersion = 0 }, this, cancellation);
            if (result.Succeeded)
                Interlocked.CompareExchange(ref _versions[copy], result.Steps[0].Version, 0);
        });

    private AkkaKvUnavailableException Unavailable(string text) => new(new KvError(KvErrorCode.NotReady, $"{bucket.Name} {text}"));

    private Task JoinReadAsync(CancellationToken cancellation)
    {
        lock (_gate)
            return _reading = _reading.IsCompleted ? bucket.Scheduler.RunAsync(() => ReadAsync(cancellation), cancellation) : _reading;
    }

    private async Task ReadAsync(CancellationToken cancellation)
    {
        (long began, long[] known) = (bucket.Clock.GetTimestamp(), [.. _versions]);
        (int copy, StepResult stored) = await Waiting.AnyCopyAsync(JournalMarker.Copies, ReadCopyAsync, bucket.Clock, cancellation);
        var marker = JournalMarker.Of(stored);
        if (RestoreId is null && marker.State != JournalMarker.Ready)
            throw Unavailable("is being restored or imported. If that was interrupted, repeat it.");
        if (RestoreId is null && marker.RestoreId.Length > 0)
            RestoredAt = stored.WrittenAt ?? bucket.Clock.GetUtcNow();
        _isOutdated |= (RestoreId ??= marker.RestoreId) != marker.RestoreId || (known[copy] != 0 && known[copy] != stored.Version);
        if (_isOutdated)
            return;
        if (marker.State == JournalMarker.Ready)
            Interlocked.CompareExchange(ref _versions[copy], stored.Version, 0);
        Volatile.Write(ref _confirmedAt, began);
    }

    private async Task<(int Copy, StepResult Stored)> ReadCopyAsync(int copy, CancellationToken cancellation) =>
        (copy, (await bucket.SendAsync(JournalBucket.StepOf(StepKind.Get, JournalMarker.KeyOf(copy)), guard: null, cancellation)).Steps[0]);
}
