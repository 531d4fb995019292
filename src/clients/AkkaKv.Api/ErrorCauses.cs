namespace AkkaKv.Api;

/// <summary>Finds the cause of an error that a node has sent. Only the readers of messages call it.</summary>
/// <remarks>No protocol has a field for the cause, so these sentences are a part of the protocols, and must not change.</remarks>
internal static class ErrorCauses
{
    public static KvError WithCause(this KvError received) => received with { Cause = CauseOf(received) };

    private static KvErrorCause CauseOf(KvError error) => error switch
    {
        _ when Begins(error, "The command cannot go through this collection in one step.") => KvErrorCause.NeedsPieces,
        _ when Has(error, " has a new data directory, and does not vote on a strong key") => KvErrorCause.Recovering,
        { Code: KvErrorCode.InvalidMetadata } when Has(error, "An expiry must lie in the future") => KvErrorCause.Expired,
        _ => KvErrorCause.Other,
    };

    private static bool Begins(KvError error, string text) => error.Detail.StartsWith(text, StringComparison.Ordinal);

    private static bool Has(KvError error, string text) => error.Detail.Contains(text, StringComparison.Ordinal);
}
