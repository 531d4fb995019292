using AkkaKv.Api;

namespace AkkaKv.Core.Gateway;

/// <summary>Decides whether a refused command on one key runs again. <see cref="AttemptLoop"/> does that for a transaction.</summary>
internal static class RetryPolicy
{
    private const int CommandTriesMax = 3;

    /// <summary>A register has tried all its owners already.</summary>
    public static bool RepeatsCommand(KvError error, int tries, string bucket, RequestOptions options) =>
        error is { Code: KvErrorCode.QuorumNotReached, Outcome: KvOutcome.NotAttempted }
        && options.Timeout is null && tries < CommandTriesMax && !StrongNames.IsStrong(bucket);
}
