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
internal sealed class LargeKeyCopy(MigrationSides sides, ChangeSet changes, CancellationToken stop)
{
    public const int BytesMin = 64 << 10;

    private const int UploadsMax = 3;
    private const int ReadingsMax = 5;

    private readonly OwnerReads _reads = new(sides.Cluster, sides.Progress);

    // Invariant: the cluster has these keys as Redis had them before their recorded commands. A key is absent while it is worked on, so
    // after any failure its whole value is compared, and no command is sent a second time.
    private readonly ConcurrentDictionary<RedisKey, ValueDigest> _known = new();

    // Those of the known keys, as read after their last copy. Each write changes a key's context, whatever it does to the value.
    private readonly ConcurrentDictionary<RedisKey, CausalContext?> _contexts = new();

    public bool Knows(RedisKey key) => _known.ContainsKey(key);

    /// <returns>Whether it has changed the key.</returns>
    public async Task<bool> CopyAsync(Shard shard, RedisKey key, CopyMode mode)
    {
        // Another program has written the key. A command of Redis could undo that, so the key gets none, and must be equal as it is.
        if (_contexts.TryRemove(key, out CausalContext? left) && !sides.IsSoon(_known[key].FirstExpiry)
            && !sides.Doubtful.GetValueOrDefault(key) && left != await ContextOfAsync(key) && _known.TryRemove(key, out var last))
        {
            sides.Doubtful.TryRemove(key, out _);
            sides.Copied.ExpectEqual(key, last.FirstExpiry);
        }

        bool hasChanged = await UpdateAsync(shard, key, mode);
        if (Knows(key))
            _contexts[key] = await ContextOfAsync(key);
        return hasChanged;
    }

    private async Task<CausalContext?> ContextOfAsync(RedisKey key) => (await _reads.HeadAsync(key.Entry, stop)).Value.Context;

    private async Task<bool> UpdateAsync(Shard shard, RedisKey key, CopyMode mode)
    {
        bool wasRecorded = shard.Feed is not null && changes.Record(key);
        ValueDigest? known = _known.TryRemove(key, out ValueDigest? earlier) && wasRecorded ? earlier : null;
        bool needsValue = known is null || mode != CopyMode.Update;
        Reading reading = await ReadAsync(shard, key, known, needsValue);
        if (known is not null && reading.Commands is not null)
            sides.Copied.Forget(key);
        (ValueDigest? updated, bool hasChanged) = known is null || reading.Commands is null ? default
            : known.Type == CollectionType.Hash ? await CopyFieldsAsync(shard, key, known, reading)
            : (await TryRepeatAsync(key, known, reading) ? known : null, reading.Commands is [_, ..]);

        // Redis changes a stream without telling its replicas, and a hash's fields may be newer than the commands that name them.
        if (needsValue && updated is { Type: not CollectionType.Stream } && reading.Commands is [])
            ExpectEqual(key, updated, reading);
        if (needsValue)
            return await ReplaceAsync(key, reading, mode) || hasChanged;

        // Only Redis decides that a key has expired. The cluster may have hidden it before a prolongation arrived.
        if (updated is null || sides.IsSoon(updated.ExpiresAt))
            return await UpdateAsync(shard, key, mode) || hasChanged;
        _known[key] = updated with { ExpiresAt = reading.ExpiresAt ?? long.MaxValue };
        return hasChanged || !sides.AreEqual(known, _known[key]);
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
    private static Request PositionOf(RedisKey key, RespValue group) => RespConnection.RequestOf(
        "xgroup", "setid", key.Name, group.Entry("name").Bytes!, group.Entry("last-delivered-id").Text,
        "entriesread", group.Entry("entries-read").Number ?? -1);

    // If the key has no command between the offsets before and after the reads, they include exactly the earlier ones.
    // MULTI would ensure that, but a Redis above its maxmemory refuses it.
    private async Task<Reading> ReadAsync(Shard shard, RedisKey key, ValueDigest? known, bool needsValue)
    {
        Request nothing = Request.Of("ping"), offset = shard.Feed is null ? nothing : RespConnection.RequestOf("info", "replication");
        for (int attempt = 1; ; attempt++)
        {
            ListEnds ends = known is null ? default : ListEnds.Of(changes.PeekCommands(key)).Widened;
            RespValue[] replies = await shard.Server.AskAsync(key.Database,
            [
                offset, sides.AskForTime, sides.AskForExpiry(key), needsValue ? key.Command("dump") : nothing,
                known is null ? nothing : LengthOf(key, known),
                known?.Type == CollectionType.Stream ? RespConnection.RequestOf("xinfo", "groups", key.Name) : nothing,
                .. ends.ReadsOf(key), offset,
            ]);
            var reading = new Reading(replies[3].Required(shard.Server, "dump"), MigrationSides.ExpiryOf(replies[2], replies[1]))
            {
                Length = replies[4].Number, Groups = replies[5].Items, Ends = replies[6..8],
            };
            if (shard.Feed is not { } feed)
                return reading;
            (long before, long after) = (await feed.CatchUpAsync(replies[0]), await feed.CatchUpAsync(replies[^1]));
            Request[] included = changes.PeekCommands(key, before);
            bool isExact = included.Length == changes.PeekCommands(key, after).Length;

            // An error means that the key has another type by now, or that the user may only dump it.
            if (attempt == ReadingsMax || Array.Exists(replies, static reply => reply.IsError))
                changes.StopRecording(key);
            else if (!isExact || (known is not null && !ends.Covers(ListEnds.Of(included))))
                continue;
            return reading with { Commands = changes.TakeCommands(key, before) };
        }
    }

    private async Task<(ValueDigest?, bool)> CopyFieldsAsync(Shard shard, RedisKey key, ValueDigest known, Reading reading)
    {
        var fields = new HashFieldCopy(shard.Server, sides.Target, key, known.FirstFieldExpiry);
        bool isDone = await fields.TryCopyAsync(reading.Commands!)
            && await SendAsync(key, known, [reading.ExpiryOf(key, known)]) is not null;
        return (isDone ? known with { FirstFieldExpiry = fields.FirstExpiry } : null, fields.HasChanged);
    }

    /// <returns>False when a command has failed, or the lengths differ afterwards.</returns>
    private async Task<bool> TryRepeatAsync(RedisKey key, ValueDigest known, Reading reading)
    {
        Request[] commands =
            [.. reading.Commands!, .. reading.Groups.Select(group => PositionOf(key, group)), reading.ExpiryOf(key, known)];
        if (await SendAsync(key, known, commands) is not { } found || reading.Length is not { } wanted)
            return false;
        if (ListEnds.Of(reading.Commands!) is not { IsEmpty: false } ends)
        {
            if (found != wanted)
                ExpectEqual(key, known, reading);
            return found == wanted;
        }

        // An LREM that has missed a placeholder may have removed an equal element elsewhere.
        sides.Doubtful.TryAdd(key, false);
        return ends.ReplacementOf(key, reading.Ends, wanted, found - wanted) is { } writes && await SendAsync(key, known, writes) == wanted;
    }

    private void ExpectEqual(RedisKey key, ValueDigest known, Reading reading) =>
        sides.Copied.ExpectEqual(key, Math.Min(known.FirstExpiry, reading.ExpiresAt ?? long.MaxValue));

    /// <returns>The key's length afterwards; null when a command has failed.</returns>
    private async Task<long?> SendAsync(RedisKey key, ValueDigest known, Request[] commands)
    {
        RespValue[] replies = await sides.Target.AskAsync(key.Database, [.. commands, LengthOf(key, known)]);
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
                if (mode != CopyMode.Write && !sides.MayOverwrite(key, found))
                {
                    changes.StopRecording(key);
                    return false;
                }

                sides.Copied.Forget(key);
                await WriteAsync(key, wanted is null ? null : reading);
                hasChanged = !sides.ExpiryExplains(wanted, found, mode);
                found = mode == CopyMode.Write ? wanted : await FindAsync(key, now);
            }

            if (mode != CopyMode.Write)
                sides.Copied.Remember(key, found);
            sides.Verify(key, wanted, found);
            sides.Doubtful.TryRemove(KeyValuePair.Create(key, false));

            // Fields may have expired during the upload, and a hash in which that never stops must be followed too.
            if (wanted is not null && (sides.AreEqual(wanted, found) || (found is not null && sides.IsSoon(wanted.FirstFieldExpiry))))
                _known[key] = wanted;
        }
        catch (Exception failure) when (failure is RdbException or RedisException or AkkaKvException { Error.Code: KvErrorCode.InvalidKey })
        {
            sides.Copied.Forget(key);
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
    /// <param name="Value">Its dump, if that was requested.</param>
    private sealed record Reading(RespValue Value, long? ExpiresAt)
    {
        public required long? Length { get; init; }

        public required RespValue[] Groups { get; init; }

        /// <summary>The replies to <see cref="ListEnds.ReadsOf"/>.</summary>
        public required RespValue[] Ends { get; init; }

        /// <summary>Those since its previous reading; null when they are unknown.</summary>
        public Request[]? Commands { get; init; }

        public TimedValue? Dumped => MigrationSides.ValueOf(Value, ExpiresAt);

        /// <summary>It leaves an unchanged key alone, whose expiry another program may have set.</summary>
        public Request ExpiryOf(RedisKey key, ValueDigest known) =>
            Commands is [] && (ExpiresAt ?? long.MaxValue) == known.ExpiresAt ? key.Command("exists")
            : ExpiresAt is { } end ? key.Command("pexpireat", end) : key.Command("persist");
    }
}
