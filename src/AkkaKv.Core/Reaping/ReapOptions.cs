namespace AkkaKv.Core.Reaping;

/// <summary>Settings of the removal of deleted and expired keys.</summary>
/// <param name="Grace">
/// Time between the two agreements of all members that a key is dead, during which all members reach each other. Must be
/// longer than the lifetime of hints and of any message in flight. Default one day.
/// </param>
/// <param name="SweepInterval">Time between two sweeps of a partition for dead keys. Default one hour.</param>
/// <param name="BatchKeysMax">Maximum number of dead keys in one request to the members. Default 64, a few kilobytes.</param>
/// <param name="AgreedMax">
/// Maximum number of dead keys of one partition in their grace period; more wait for the next sweep. Default 65,536.
/// </param>
public sealed record ReapOptions(TimeSpan Grace, TimeSpan SweepInterval, int BatchKeysMax = 64, int AgreedMax = 65_536)
{
    /// <summary>
    /// Maximum number of concurrent checks of a partition; further ones are answered with <see cref="ReapVerdict.Unsure"/>.
    /// </summary>
    public const int ChecksMax = 8;

    public static ReapOptions Default { get; } = new(TimeSpan.FromDays(1), TimeSpan.FromHours(1));

    /// <summary>The grace of deleted keys while a node is short of space; at most the usual one. Default five minutes.</summary>
    public TimeSpan ShortGrace { get => field < Grace ? field : Grace; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Time limit for the members' responses.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(5);
}
