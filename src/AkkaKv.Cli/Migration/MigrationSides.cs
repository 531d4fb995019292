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
    RedisSource Source, RespServer Target, IBackupCluster Cluster, ProgressLine Progress, bool HasExpireTime)
{
    /// <summary>The reason of the <see cref="Failed"/> keys that another program has written.</summary>
    public const string ChangedByProgram = "Another program has changed it in the cluster, so it stays as it is there.";

    // Covers the difference between the clocks of Redis, the cluster and this machine.
    private const int SoonMillis = 5000;

    /// <summary>The keys that the cluster lacks, or has in another state, with the reasons.</summary>
    public ConcurrentDictionary<RedisKey, string> Failed { get; } = new();

    /// <summary>The keys whose whole values must be compared once more: a write may arrive late (true), or was inferred.</summary>
    public ConcurrentDictionary<RedisKey, bool> Doubtful { get; } = new();

    public CopiedStates Copied { get; } = new();

    /// <summary>The sizes of the claimed databases that evict.</summary>
    public ConcurrentDictionary<int, long> CacheBytes { get; } = new();

    public long Now => Progress.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>Must directly precede the requests of <see cref="AskForExpiry"/>.</summary>
    public Request AskForTime => Request.Of(HasExpireTime ? "ping" : "time");

    /// <returns>Null for an absent key.</returns>
    public static TimedValue? ValueOf(RespValue dump, long? expiresAt) =>
        dump.Bytes is { } payload ? new(DumpCommands.ValueOf(payload), expiresAt) : null;

    public Request AskForExpiry(RedisKey key) => key.Command(HasExpireTime ? "pexpiretime" : "pttl");

    public static long? ExpiryOf(RespValue expiry, RespValue time)
    {
        long since = time.Required("Redis", "time").Items is [{ Number: { } seconds }, { Number: { } micros }]
            ? (1000 * seconds) + (micros / 1000)
            : 0;
        return expiry.Required("Redis", "pttl").Number is >= 0 and long millis
            ? RdbValueReader.ExpiryOf(long.CreateSaturating((Int128)since + millis))
            : null;
    }

    public bool AreEqual(ValueDigest? left, ValueDigest? right) => ValueDigest.AreEqual(left, right, HasExpireTime ? 0 : 500);

    /// <summary>True when the cluster may already hide the value, or a field of it.</summary>
    public bool MayHaveExpired(ValueDigest? value) => IsSoon(value?.FirstExpiry);

    public bool IsSoon(long? millis) => millis < Now + SoonMillis;

    /// <summary>The two sides are read at different times. A difference that this explains is corrected, but shows no writer.</summary>
    public bool ExpiryExplains(ValueDigest? wanted, ValueDigest? found, CopyMode mode) => mode switch
    {
        CopyMode.Compare => MayHaveExpired(wanted) || MayHaveExpired(found),
        CopyMode.Update => wanted is null && MayHaveExpired(found),
        _ => false,
    };

    /// <summary>Compares a key that was just written.</summary>
    /// <exception cref="MigrationException">The cluster has evicted it.</exception>
    public void Verify(RedisKey key, ValueDigest? written, ValueDigest? found)
    {
        bool isEqual = AreEqual(written, found) || MayHaveExpired(written);
        if (!isEqual)
            RequireNoEviction(key, found);
        Note(key, isEqual
            ? null
            : "It reads differently after its copy. Check the clocks, its bucket's default lifetime, and that no program writes it.");
    }

    /// <summary>For a key that differs from Redis. One that another program has written counts as failed instead.</summary>
    /// <exception cref="MigrationException">The cluster has evicted it.</exception>
    public bool MayOverwrite(RedisKey key, ValueDigest? found)
    {
        if (Doubtful.ContainsKey(key) || !Copied.HasChanged(key, found, IsSoon))
            return true;
        RequireNoEviction(key, found);
        Note(key, ChangedByProgram);
        return false;
    }

    /// <param name="failure">Null for an equal key.</param>
    public void Note(RedisKey key, string? failure)
    {
        if (failure is null)
            Failed.TryRemove(key, out _);
        else if (Failed.TryAdd(key, failure))
            Progress.Announce($"akkakv: {key.Entry} cannot be copied: {failure}");
    }

    // Another copy would only evict other keys.
    private void RequireNoEviction(RedisKey key, ValueDigest? found)
    {
        if (found is null && CacheBytes.TryGetValue(key.Database, out long bytes))
        {
            throw new MigrationException($"database {key.Database} of the cluster is a cache of {Shown.Count(bytes)} bytes, "
                + $"and has lost {key.Entry}. {BucketFit.RemedyOf(key.Database)}");
        }
    }
}
