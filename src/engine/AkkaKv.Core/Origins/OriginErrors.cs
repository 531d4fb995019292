using AkkaKv.Api;

namespace AkkaKv.Core.Origins;

/// <summary>The failures of requests for logged keys.</summary>
internal static class OriginErrors
{
    public static KvError NotMerged() => new(
        KvErrorCode.QuorumNotReached,
        "The owners have the write, but the key's leader did not confirm it in time. A command may not see it yet. Read the key before "
        + "you write again.",
        KvOutcome.Indeterminate,
        Retryable: true);
}
