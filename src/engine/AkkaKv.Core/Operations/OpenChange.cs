using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Operations;

/// <summary>What some commands have made of a collection or a counter. Later commands can continue it, and share its one write.</summary>
/// <remarks>It is immutable, so a transaction that continues it and aborts leaves no trace.</remarks>
/// <param name="Base">The object from which the value was read.</param>
/// <param name="Found">The siblings of that object.</param>
/// <param name="Commands">Those that have changed the value.</param>
/// <param name="AddedBytes">More than the entries that they add.</param>
internal sealed record OpenChange(
    SiblingSet Base, IReadOnlyList<Sibling> Found, StoredValue Read, StoredValue Value, int Commands, long AddedBytes)
{
    // Far below every limit of a write, so that the write is not refused after its commands have their replies.
    private const long BytesMax = 512 << 10;
    private const int RemovedMax = 4096;

    /// <summary>True when its write may wait.</summary>
    /// <param name="shareBytesMax">What one write may add.</param>
    public bool IsSmall(int shareBytesMax) =>
        AddedBytes <= Math.Min(BytesMax, shareBytesMax) && Value.ExpiresAt is null && Value.Collection switch
        {
            null => Value.Counter is not null && Value.ChangesFrom(Read, hasContext: true) is not null,
            var all => all.Follows(Read.Collection) && Read.Collection!.Count - all.Count <= RemovedMax && Read.Size - all.Bytes <= BytesMax
                && all.Count < StructureLimits.SizeMax.Entries / 8 && all.Bytes < StructureLimits.SizeMax.Bytes / 8,
        };

    /// <summary>More than the entries that a command adds. Any command that may set an expiry or copy items exceeds the limit.</summary>
    public static long AddedBytesOf(Request request) => request.Name
        is "hset" or "hmset" or "hsetnx" or "hdel" or "hincrby" or "sadd" or "srem" or "zadd" or "zincrby" or "zrem" or "zpopmin"
        or "zpopmax" or "lpush" or "rpush" or "lpop" or "rpop" or "lrem" or "ltrim" or "xadd" or "xtrim" or "incr" or "decr" or "incrby"
        or "decrby"
        ? (8 * request.Bytes) + (256L * request.Count)
        : BytesMax + 1;
}
