namespace AkkaKv.Api;

/// <summary>A host's report on an attempt of a transaction that has ended with an error.</summary>
internal sealed record FailedAttempt(KvError Error)
{
    /// <summary>The keys of its commands.</summary>
    public IEnumerable<EntryKey> Used { get; init; } = [];

    /// <summary>The time since an outage last ended a transaction of its client; null for never.</summary>
    public TimeSpan? SinceOutage { get; init; }

    /// <summary>Its client has left, or its node stops.</summary>
    public bool IsAbandoned { get; init; }
}
