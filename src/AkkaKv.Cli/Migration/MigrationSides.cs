using System.Collections.Concurrent;
using AkkaKv.Backup.Clusters;
using AkkaKv.Cli.Rdb;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Migration;

/// <summary>How much a key's copy in the cluster is trusted.</summary>
internal enum CopyMode
{
    /// <summary>There is none yet.</summary>
    Write,

    /// <summary>Its whole value is compared, and replaced if it differs.</summary>
    Compare,

    /// <summary>The same, unless all its commands since the last comparison can be repeated.</summary>
    Update,
}

/// <summary>Redis and the cluster, and what counts as equal between them.</summary>
/// <param name="HasExpireTime">Before Redis 7.0, an expiry must be computed from two replies.</param>
internal sealed record MigrationSides(
    RespServer Source, RespServer Target, IBackupCluster Cluster, ProgressLine Progress, bool HasExpireTime)
{
    // Covers the difference between the clocks of Redis, the cluster and this machine.
    private const int SoonMillis = 5000;

    /// <summary>The keys that the cluster lacks, or has in another state, with the reasons.</summary>
    public ConcurrentDictionary<RedisKey, string> Failed { get; } = new();

    public long Now => Progress.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Must directly precede the requests of <see cref="AskForExpiry"/>.</summary>
    public Request AskForTime => Request.Of(HasExpireTime ? "ping" : "time");

    /// <returns>Null for an absent key.</returns>
    public static TimedValue? ValueOf(RespValue dump, long? expiresAt) =>
        dump.Bytes is { } payload ? new(DumpCommands.ValueOf(payload), expiresAt) : null;

    public Request AskForExpiry(RedisKey key) => key.Command(HasExpireTime ? "pexpiretime" : "pttl");

    public long? ExpiryOf(RespValue expiry, RespValue time)
    {
        long since = time.Required(Source, "time").Items is [{ Number: { } seconds }, { Number: { } micros }]
            ? (1000 * seconds) + (micros / 1000)
            : 0;
        return expiry.Required(Source, "pttl").Number is >= 0 and long millis
            ? RdbValueReader.ExpiryOf(long.CreateSaturating((Int128)since + millis))
            : null;
    }

    public bool AreEqual(ValueDigest? left, ValueDigest? right) => ValueDigest.AreEqual(left, right, HasExpireTime ? 0 : 500);

    /// <summary>True when the cluster may already hide the value, or a field of it.</summary>
    public bool MayHaveExpired(ValueDigest? value) => value?.FirstExpiry < Now + SoonMillis;

    /// <summary>Compares a key that was just written.</summary>
    public void Verify(RedisKey key, ValueDigest? written, ValueDigest? found) => Note(
        key,
        AreEqual(written, found) || MayHaveExpired(written)
            ? null
            : "It reads differently after its copy. Check the clocks, its bucket's default lifetime, and that no program writes it.");

    /// <param name="failure">Null for an equal key.</param>
    public void Note(RedisKey key, string? failure)
    {
        if (failure is null)
            Failed.TryRemove(key, out _);
        else if (Failed.TryAdd(key, failure))
            Progress.Announce($"akkakv: {key.Entry} cannot be copied: {failure}");
    }
}
