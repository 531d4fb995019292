using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Migration;

/// <summary>Makes keys equal to those of Redis by pipelines of DUMP and RESTORE. Repeating that does no harm.</summary>
internal sealed class SmallKeyCopy(MigrationSides sides, LargeKeyCopy large)
{
    private const int Absent = -2;

    /// <param name="keys">Of one database.</param>
    /// <returns>The number of keys that it has changed.</returns>
    public async Task<int> CopyAsync(RedisKey[] keys, CopyMode mode)
    {
        int changed = 0;
        foreach (IGrouping<Shard, RedisKey> some in keys.GroupBy(sides.Source.View.ShardOf))
        {
            foreach (RedisKey key in some.Where(static key => !HasValidName(key)))
                await RefuseNameAsync(some.Key, key);
            changed += await CopyAsync(some.Key, keys[0].Database, [.. some.Where(HasValidName)], mode);
        }

        return changed;
    }

    private static bool HasValidName(RedisKey key) => key.Name.Length <= EntryKey.StoredNameBytesMax;

    // The cluster is not asked, because a long name does not even fit a URL.
    private async Task RefuseNameAsync(Shard shard, RedisKey key) => sides.Note(
        key,
        (await shard.Server.RequireAsync(key.Database, "exists", key.Name)).Number == 0
            ? null
            : $"A key must have at most {EntryKey.StoredNameBytesMax} bytes; found {key.Name.Length}.");

    private async Task<int> CopyAsync(Shard shard, int database, RedisKey[] keys, CopyMode mode)
    {
        // The sizes come first, because Redis would have to buffer the dumps of many large keys. Without one, the dump shows it.
        RespValue[] sizes = await shard.Server.AskAsync(database, [.. keys.Select(key => Request.Of("memory", [.. "usage"u8], key.Name))]);
        List<RedisKey> others = [.. keys.Where((key, at) => sizes[at].Number > LargeKeyCopy.BytesMin || large.Knows(key))];
        List<Dump> dumps = await ReadAsync(shard, database, [.. keys.Except(others)], others);
        if (mode != CopyMode.Write)
        {
            dumps = (await DifferencesAsync(database, dumps, others)).FindAll(one => sides.MayOverwrite(one.Dump.Key, one.Found))
                .ConvertAll(one => one.Dump with { IsExpiring = sides.ExpiryExplains(one.Wanted, one.Found, mode) });
        }

        dumps.ForEach(dump => sides.Copied.Forget(dump.Key));
        RespValue[] replies = await sides.Target.AskAsync(database, dumps.ConvertAll(static dump => dump.Value.Bytes is { } payload
            ? dump.Key.Command("restore", dump.ExpiresAt ?? 0, payload, "replace", "absttl")
            : dump.Key.Command("del")));
        Array.Find(replies, static reply => reply.ErrorKind == "NOPERM").Required(sides.Target, "restore");

        // The other way has higher limits, and names the reason of a refusal.
        others.AddRange(dumps.Where((_, at) => replies[at].IsError).Select(static dump => dump.Key));
        dumps = [.. dumps.Where((_, at) => !replies[at].IsError)];

        // A cache is read at once, so that the first comparison notices its evictions.
        bool verifies = mode != CopyMode.Write || sides.CacheBytes.ContainsKey(database);
        foreach (var (dump, written, found) in await DifferencesAsync(database, verifies ? dumps : [], others))
        {
            sides.Copied.Remember(dump.Key, found);
            sides.Verify(dump.Key, written, found);
        }

        int changed = dumps.Count(dump => !dump.IsExpiring && !sides.Failed.ContainsKey(dump.Key));
        foreach (RedisKey key in others)
            changed += await large.CopyAsync(shard, key, mode) ? 1 : 0;
        return changed;
    }

    // A write between the two reads of a key makes the key be copied again.
    private async Task<List<Dump>> ReadAsync(Shard shard, int database, RedisKey[] keys, List<RedisKey> others)
    {
        RespValue[] replies = await shard.Server.AskAsync(
            database, [sides.AskForTime, .. keys.Select(sides.AskForExpiry), .. keys.Select(static key => key.Command("dump"))]);
        var dumps = new List<Dump>(keys.Length);
        foreach ((int at, RedisKey key) in keys.Index())
        {
            RespValue value = replies[1 + keys.Length + at];
            if (value.Required(shard.Server, "dump").Bytes?.Length > LargeKeyCopy.BytesMin)
                others.Add(key);
            else
                dumps.Add(new Dump(key, value, MigrationSides.ExpiryOf(replies[1 + at], replies[0])));
        }

        return dumps;
    }

    /// <param name="others">Gets the keys that cannot be compared here.</param>
    private async Task<List<(Dump Dump, ValueDigest? Wanted, ValueDigest? Found)>> DifferencesAsync(
        int database, List<Dump> dumps, List<RedisKey> others)
    {
        RespValue[] replies = await sides.Target.AskAsync(
            database, [.. dumps.SelectMany(static one => new[] { one.Key.Command("dump"), one.Key.Command("pexpiretime") })]);
        (List<(Dump, ValueDigest?, ValueDigest?)> different, long now) = ([], sides.Now);
        foreach ((int at, Dump dump) in dumps.Index())
        {
            try
            {
                if (replies[(2 * at) + 1] is { IsError: true } refusal)
                    throw new RedisException(refusal.Text);
                long? end = replies[(2 * at) + 1].Number is > 0 and var millis ? millis : null;
                if (end == dump.ExpiresAt && DumpCommands.HaveSameBody(dump.Value.Bytes, replies[2 * at].Bytes)
                    && sides.Copied.Knows(dump.Key))
                {
                    sides.Note(dump.Key, failure: null);
                    continue;
                }

                var wanted = ValueDigest.Of(MigrationSides.ValueOf(dump.Value, dump.ExpiresAt), now);

                // The key may have expired between the two reads.
                ValueDigest? found = replies[(2 * at) + 1].Number == Absent
                    ? null
                    : ValueDigest.Of(MigrationSides.ValueOf(replies[2 * at], end), now);
                if (!sides.AreEqual(wanted, found))
                {
                    different.Add((dump, wanted, found));
                    continue;
                }

                sides.Copied.Remember(dump.Key, found);
                sides.Note(dump.Key, failure: null);
            }
            catch (Exception unreadable) when (unreadable is RdbException or RedisException)
            {
                others.Add(dump.Key);
            }
        }

        return different;
    }

    private sealed record Dump(RedisKey Key, RespValue Value, long? ExpiresAt, bool IsExpiring = false);
}
