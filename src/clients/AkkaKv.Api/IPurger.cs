namespace AkkaKv.Api;

/// <summary>Purges the whole cluster through one node.</summary>
internal interface IPurger
{
    /// <summary>Each member purges once from now on. It is safe to repeat.</summary>
    Task<KvResult<PurgeStatus>> StartPurgeAsync(CancellationToken cancellationToken);

    /// <summary>Any member takes the <see cref="PurgeStatus.Id"/>.</summary>
    Task<KvResult<PurgeStatus>> PurgeStatusAsync(string? id, CancellationToken cancellationToken);
}

/// <summary>Runs a purge to its end, for the command line, the client and embedded nodes.</summary>
internal static class PurgeRun
{
    // A node that restarts refuses for some seconds.
    private const int FailuresMax = 20;

    private static readonly TimeSpan PollPause = TimeSpan.FromMilliseconds(500);

    /// <returns>A status that is clean or incomplete.</returns>
    /// <exception cref="AkkaKvException">The node has refused.</exception>
    public static async Task<PurgeStatus> FollowAsync(
        IPurger purger, Action<PurgeStatus> report, TimeProvider clock, CancellationToken cancellationToken)
    {
        PurgeStatus status = (await purger.StartPurgeAsync(cancellationToken).ConfigureAwait(false)).Value;
        for (int failures = 0; ;)
        {
            report(status);
            if (status.State != PurgeState.Running)
                return status;
            await Task.Delay(PollPause, clock, cancellationToken).ConfigureAwait(false);
            KvResult<PurgeStatus> next = await purger.PurgeStatusAsync(status.Id, cancellationToken).ConfigureAwait(false);
            failures = next.IsSuccess ? 0 : failures + 1;
            status = next.Error is { Retryable: true } && failures < FailuresMax ? status : next.Value;
        }
    }

    /// <exception cref="AkkaKvException">The node has refused, or a member is not clean.</exception>
    public static async Task RequireCleanAsync(IPurger purger, IProgress<PurgeStatus>? progress, CancellationToken cancellationToken)
    {
        PurgeStatus status = await FollowAsync(purger, next => progress?.Report(next), TimeProvider.System, cancellationToken)
            .ConfigureAwait(false);
        if (status.State == PurgeState.Clean)
            return;
        string remains = string.Join(' ', status.Members.SelectMany(static one => one.Remains.Select(text => $"{one.Name}: {text}")));
        throw new AkkaKvException(
            new KvError(KvErrorCode.NotReady, $"The purge is incomplete. {remains}", Outcome: KvOutcome.Indeterminate, Retryable: true));
    }
}
