using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Entries;
using AkkaKv.Cli.Rdb;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Cli.Migration;

/// <summary>Copies a large key as a restore does, and from then on repeats its commands. See ADR 116.</summary>
/// <param name="feed">Null without replication.</param>
internal sealed class LargeKeyCopy(MigrationSides sides, ChangeSet changes, ReplicationFeed? feed, CancellationToken stop)
{
    public const int BytesMin = 64 << 10;

    private const int UploadsMax = 3;

    private readonly OwnerReads _reads = new(sides.Cluster, sides.Progress);

    // Invariant: the cluster has these keys as Redis had them before their recorded commands. A key is absent while it is worked on, so
    // after any failure its whole value is compared, and no command is sent a second time.
    private readonly ConcurrentDictionary<RedisKey, ValueDigest> _known = new();

    public bool Knows(RedisKey key) => _known.ContainsKey(key);

    /// <returns>Whether it has changed the key.</returns>
    public async Task<bool> CopyAsync(RedisKey key, CopyMode mode)
    {
        bool wasRecorded = feed is not null && changes.Record(key);
        ValueDigest? known = _known.TryRemove(key, out ValueDigest? earlier) && wasRecorded ? earlier : null;
        bool needsValue = known is null || mode != CopyMode.Update;
        Reading reading = await ReadAsync(key, needsValue ? key.Command("dump") : LengthOf(key, known!), known);
        long? length = known is null || reading.Commands is null ? null : await RepeatAsync(key, known, reading);
        if (needsValue)
            return await ReplaceAsync(key, reading, mode) || reading.Commands is [_, ..];

        // Only Redis decides that a key has expired. The cluster may have hidden it before a prolongation arrived.
        if (length is null || length != reading.Value.Number || sides.MayHaveExpired(known))
            return await CopyAsync(key, mode) || reading.Commands is [_, ..];
        _known[key] = known! with { ExpiresAt = reading.ExpiresAt ?? long.MaxValue };
        return reading.Commands is [_, ..] || !sides.AreEqual(known, _known[key]);
    }

    private static Request LengthOf(RedisKey key, ValueDigest value) => key.Command(value.Type switch
    {
        CollectionType.Hash => "hlen",
        CollectionType.List => "llen",
        CollectionType.Set => "scard",
        CollectionType.SortedSet => "zcard",
        CollectionType.Stream => "xlen",
        _ => "strlen",
    });

    // Redis does not tell its replicas how many entries a group has read.
    private static Request PositionOf(RedisKey key, RespValue group)
    {
        var fields = group.Items.Chunk(2).ToDictionary(pair => pair[0].Text, pair => pair[1], StringComparer.Ordinal);
        long read = fields.GetValueOrDefault("entries-read").Number ?? -1;
        return RespConnection.RequestOf(
            "xgroup", "setid", key.Name, fields["name"].Bytes!, fields["last-delivered-id"].Text, "entriesread", read);
    }

    // One transaction also reads the offset, which says exactly which commands the value includes.
    private async Task<Reading> ReadAsync(RedisKey key, Request value, ValueDigest? known)
    {
        Request groups = known?.Type == CollectionType.Stream ? RespConnection.RequestOf("xinfo", "groups", key.Name) : Request.Of("ping");
        Request[] requests = [sides.AskForTime, sides.AskForExpiry(key), value, groups];
        if (feed is not null)
            requests = [Request.Of("multi"), .. requests, RespConnection.RequestOf("info", "replication"), Request.Of("exec")];
        RespValue[] replies = await sides.Source.AskAsync(key.Database, requests);
        Array.Find(replies, static reply => reply.IsError).Required(sides.Source, value.Name);
        replies = feed is null ? replies : replies[^1].Items;
        Request[]? commands = feed is null ? null : changes.TakeCommands(key, await feed.CatchUpAsync(replies[^1]));
        return new Reading(replies[2], sides.ExpiryOf(replies[1], replies[0]), replies[3].Items, commands);
    }

    /// <returns>The key's length afterwards; null when a command has failed.</returns>
    private async Task<long?> RepeatAsync(RedisKey key, ValueDigest known, Reading reading)
    {
        Request expiry = reading.ExpiresAt is { } end ? key.Command("pexpireat", end) : key.Command("persist");
        RespValue[] replies = await sides.Target.AskAsync(
            key.Database, [.. reading.Commands!, .. reading.Groups.Select(group => PositionOf(key, group)), expiry, LengthOf(key, known)]);
        return Array.Exists(replies, static reply => reply.IsError) ? null : replies[^1].Number;
    }

    private async Task<bool> ReplaceAsync(RedisKey key, Reading reading, CopyMode mode)
    {
        (long now, bool hasChanged) = (sides.Now, false);
        try
        {
            ValueDigest? wanted = ValueDigest.Of(reading.Dumped, now), found = mode == CopyMode.Write ? null : await FindAsync(key, now);
            if (!sides.AreEqual(wanted, found))
            {
                await WriteAsync(key, wanted is null ? null : reading);
                (found, hasChanged) = (mode == CopyMode.Write ? wanted : await FindAsync(key, now), true);
            }

            sides.Verify(key, wanted, found);
            if (wanted is not null && sides.AreEqual(wanted, found))
                _known[key] = wanted;
        }
        catch (Exception failure) when (failure is RdbException or RedisException or AkkaKvException { Error.Code: KvErrorCode.InvalidKey })
        {
            sides.Note(key, reading.Value.Bytes is null && failure is AkkaKvException ? null : failure.Message);
        }

        if (!Knows(key))
            changes.StopRecording(key);
        return hasChanged && !sides.Failed.ContainsKey(key);
    }

    private async Task<ValueDigest?> FindAsync(RedisKey key, long now) =>
        ValueDigest.Of(await ClusterValues.ReadAsync(_reads, key.Entry, stop), now);

    private async Task WriteAsync(RedisKey key, Reading? reading)
    {
        // An ordered write, so that it also undoes commands whose outcome was unknown.
        if (await sides.Target.AskAsync(key.Database, [key.Command("del")]) is [{ IsError: true } refusal])
            throw new RedisException(refusal.Text);

        // An owner that has lost the earlier pieces refuses the upload, and the pieces of one entry can be read only once.
        for (int upload = 1; reading?.Dumped is { } value; upload++)
        {
            KeyValues entry = RdbEntries.Of((ulong)key.Database, key.Name, value, sides.Progress.Time.GetUtcNow());
            var writer = new KeyWriter(sides.Cluster.Store, _reads, sides.Progress, entry, stop);
            if (entry.Damage is null && await writer.WriteAsync() != KeyOutcome.Failed)
                return;
            if (entry.Pieces is null || upload == UploadsMax)
                throw new RedisException(entry.Damage ?? "The cluster has refused it.");
        }
    }

    /// <summary>A key of Redis at one offset.</summary>
    /// <param name="Value">Its dump or its length.</param>
    /// <param name="Commands">Those since its previous reading; null when they are unknown.</param>
    private sealed record Reading(RespValue Value, long? ExpiresAt, RespValue[] Groups, Request[]? Commands)
    {
        public TimedValue? Dumped => MigrationSides.ValueOf(Value, ExpiresAt);
    }
}
