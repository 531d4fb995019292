namespace AkkaKv.Core.Agreement;

/// <summary>The timeouts of a proposal.</summary>
public sealed record ProposalOptions
{
    /// <summary>The time after which it gives up. Default 10 seconds.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time after which it asks silent voters again; doubles up to <see cref="DelayMax"/>. Default 250 ms, longer than a slow
    /// disk's sync.
    /// </summary>
    public TimeSpan ResendDelay { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// The time that it waits when another proposal is ahead; doubles each time. Default 50 ms, longer than an attempt without
    /// message loss.
    /// </summary>
    public TimeSpan BackoffDelay { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// The longest of both delays. Each delay is multiplied by a random factor between 0.5 and 1.5. Default 2 seconds.
    /// </summary>
    public TimeSpan DelayMax { get; init; } = TimeSpan.FromSeconds(2);
}
