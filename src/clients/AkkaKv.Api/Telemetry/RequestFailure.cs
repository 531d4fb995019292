namespace AkkaKv.Api.Telemetry;

/// <summary>How a request failed, as labels.</summary>
/// <param name="Type">From a closed list. Never the text of an error, which may name a key.</param>
/// <param name="Outcome">Whether the request may have had an effect.</param>
internal sealed record RequestFailure(string Type, KvOutcome Outcome)
{
    /// <summary>The caller has stopped waiting.</summary>
    public static RequestFailure Cancelled { get; } = new("cancelled", KvOutcome.Indeterminate);

    /// <returns>Null for a success.</returns>
    public static RequestFailure? Of(KvError? error) => error is null ? null : new(error.Slug, error.Outcome);

    public static RequestFailure Of(Exception cause) =>
        cause is OperationCanceledException ? Cancelled : new(cause.GetType().FullName!, KvOutcome.Indeterminate);
}
