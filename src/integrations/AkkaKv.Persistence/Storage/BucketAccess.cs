using AkkaKv.Api;

namespace AkkaKv.Persistence.Storage;

/// <summary>Finds the permissions that the journal's user lacks, and serves a user who may write but not delete.</summary>
internal sealed class BucketAccess(IStrongStore store, string bucket, TimeProvider clock)
{
    private static readonly TimeSpan ProbePause = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ExpiryPauseMax = TimeSpan.FromMilliseconds(500);
    private static readonly DateTimeOffset Past = DateTimeOffset.UnixEpoch.AddDays(1);

    // Each refusal has a line in the nodes' audit log, so a refused delete is tried again only after this time.
    private static readonly TimeSpan RefusalLifetime = TimeSpan.FromMinutes(1);

    private long _refusedAt;

    /// <summary>A warning that names the first missing permission, or null. It waits for the nodes, and changes nothing.</summary>
    public async Task<string?> FindMissingAsync(CancellationToken cancellation)
    {
        string? missing = await IsForbiddenAsync(StepKind.Get, cancellation) ? "read, so recoveries and queries fail"
            : await IsForbiddenAsync(StepKind.Put, cancellation) ? "write, so only recoveries and queries work"
            : await IsForbiddenAsync(StepKind.Delete, cancellation) ? "delete, so deletions are slower, and fail while the nodes are full"
            : null;
        return missing is null ? null : $"The journal's user lacks the permission {missing}. The full grant is read,write,delete@{bucket}.";
    }

    /// <summary>Sends one attempt of a step.</summary>
    public ValueTask<KvResult<StrongResult>> ExecuteAsync(StrongStep step, CancellationToken cancellation) =>
        step.Kind == StepKind.Delete ? DeleteAsync(step, cancellation) : SendAsync(step, cancellation);

    private ValueTask<KvResult<StrongResult>> SendAsync(StrongStep step, CancellationToken cancellation) =>
        store.ExecuteAsync(new StrongRequest(bucket, [step]), cancellation);

    private async Task<bool> IsForbiddenAsync(StepKind kind, CancellationToken cancellation)
    {
        // The key never exists, so the condition fails.
        StrongStep step = JournalBucket.StepOf(kind, "access") with { IfVersion = 1 };
        KvError? error;
        while ((error = (await SendAsync(step, cancellation)).Error) is { Retryable: true, Code: not KvErrorCode.InsufficientStorage })
            await Task.Delay(ProbePause, clock, cancellation);
        return error?.Code == KvErrorCode.Forbidden;
    }

    private async ValueTask<KvResult<StrongResult>> DeleteAsync(StrongStep step, CancellationToken cancellation)
    {
        if (_refusedAt == 0 || clock.GetElapsedTime(_refusedAt) > RefusalLifetime)
        {
            KvResult<StrongResult> result = await SendAsync(step, cancellation);
            if (result.Error?.Code != KvErrorCode.Forbidden)
                return result;
            _refusedAt = clock.GetTimestamp();
        }

        return await ExpireAsync(step, cancellation);
    }

    // The permission to write includes expiries. The key keeps its value until it expires, so other processes see a plain deletion.
    private async Task<KvResult<StrongResult>> ExpireAsync(StrongStep delete, CancellationToken cancellation)
    {
        (long expiring, TimeSpan pause) = (0, TimeSpan.FromMilliseconds(1));
        while (true)
        {
            KvResult<StrongResult> read = await SendAsync(new StrongStep(StepKind.Get, delete.Key), cancellation);
            if (read.ValueOrDefault?.Steps[0] is not { Version: > 0 } found)
                return read;
            if (found.Version != expiring)
            {
                if (expiring != 0 || found.Version != (delete.IfVersion ?? found.Version))
                    return read.Value with { Succeeded = false };
                var put = new StrongStep(StepKind.Put, delete.Key) { IfVersion = found.Version, Value = found.Value, ExpiresAt = Past };
                KvResult<StrongResult> written = await SendAsync(put, cancellation);
                if (written.Error is not null)
                    return written;
                expiring = written.Value.Succeeded ? written.Value.Steps[0].Version : 0;
            }

            await Task.Delay(pause, clock, cancellation);
            pause = pause < ExpiryPauseMax ? 2 * pause : pause;
        }
    }
}
