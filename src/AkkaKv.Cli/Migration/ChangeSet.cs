using System.Collections.Frozen;
using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Values;

namespace AkkaKv.Cli.Migration;

/// <summary>What Redis has changed since it was copied: the names of keys, and for large ones their commands. For any thread.</summary>
/// <remarks>It never waits for the cluster. At its limits it keeps less, which costs a further copy or scan.</remarks>
/// <param name="onlyDatabase">Null for all.</param>
internal sealed class ChangeSet(int? onlyDatabase)
{
    private const long BytesMax = 128 << 20;
    private const int KeyOverheadBytes = 64;
    private const int GuessedKeyBytesMax = EntryKey.StoredNameBytesMax;

    // In the form that Redis sends to its replicas, each depends only on its key, and changes no expiry.
    private static readonly FrozenSet<string> Repeatable = """
        append setrange setbit bitfield lpush rpush lpushx rpushx lpop rpop lset linsert lrem ltrim
        sadd srem zadd zincrby zrem zpopmin zpopmax zremrangebyrank zremrangebyscore zremrangebylex geoadd
        xadd xdel xtrim xsetid xgroup xack xclaim
        """.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).ToFrozenSet(StringComparer.Ordinal);

    private readonly Lock _lock = new();
    private readonly Dictionary<RedisKey, List<(long Offset, Request Command)>> _recorded = [];
    private HashSet<RedisKey> _keys = [];
    private long _keyBytes;
    private long _commandBytes;
    private string? _gap;

    /// <summary>The one that the user has named; null for all.</summary>
    public int? OnlyDatabase => onlyDatabase;

    /// <summary>So much has gathered that a scan should stop for it.</summary>
    public bool IsCrowded => Volatile.Read(ref _keyBytes) + Volatile.Read(ref _commandBytes) > BytesMax / 64;

    /// <param name="offset">The place after the command in the replication stream.</param>
    public void Add(int database, Request command, long offset)
    {
        lock (_lock)
        {
            if (command.Name is "flushall" or "swapdb" or "eval" or "evalsha" or "sflush"
                || (command.Name == "flushdb" && Covers(database)))
                NoteGap($"Redis has run {command.Name.ToUpperInvariant()}");
            foreach (RedisKey key in KeysOf(database, command).Where(key => Covers(key.Database)).Distinct())
            {
                _keyBytes += _keys.Add(key) ? key.Name.Length + KeyOverheadBytes : 0;
                if (!_recorded.TryGetValue(key, out var commands) || command.Name is "expire" or "pexpire" or "pexpireat" or "persist")
                    continue;
                if (PartOf(command, key) is { } part && _commandBytes + part.Bytes <= BytesMax)
                {
                    commands.Add((offset, part));
                    _commandBytes += part.Bytes;
                }
                else
                {
                    StopRecording(key);
                }
            }

            if (_keyBytes > BytesMax)
                NoteGap("too many keys have changed");
        }
    }

    /// <summary>Any key may have changed.</summary>
    public void NoteGap(string reason)
    {
        lock (_lock)
        {
            _recorded.Clear();
            (_keys, _keyBytes, _commandBytes, _gap) = ([], 0, 0, reason);
        }
    }

    /// <returns>The reason of a gap since the last call; null for none.</returns>
    public string? TakeGap() => Interlocked.Exchange(ref _gap, null);

    public IReadOnlySet<RedisKey> TakeKeys()
    {
        lock (_lock)
        {
            (HashSet<RedisKey> taken, _keys, _keyBytes) = (_keys, [], 0);
            return taken;
        }
    }

    /// <summary>Keeps the further commands of a key, until one of them cannot be repeated. Its expiry is left to the caller.</summary>
    /// <returns>True when it has done so since the last call.</returns>
    public bool Record(RedisKey key)
    {
        lock (_lock)
            return !_recorded.TryAdd(key, []);
    }

    public void StopRecording(RedisKey key)
    {
        lock (_lock)
            _ = (TakeCommands(key, long.MaxValue), _recorded.Remove(key));
    }

    /// <summary>The commands that <see cref="TakeCommands"/> would hand out; none when some are missing.</summary>
    public Request[] PeekCommands(RedisKey key, long lastOffset = long.MaxValue)
    {
        lock (_lock)
            return [.. _recorded.GetValueOrDefault(key)?.TakeWhile(one => one.Offset <= lastOffset).Select(one => one.Command) ?? []];
    }

    /// <summary>Hands out each command once.</summary>
    /// <returns>Null when some are missing.</returns>
    public Request[]? TakeCommands(RedisKey key, long lastOffset)
    {
        lock (_lock)
        {
            if (!_recorded.TryGetValue(key, out var commands))
                return null;
            Request[] taken = PeekCommands(key, lastOffset);
            commands.RemoveRange(0, taken.Length);
            _commandBytes -= taken.Sum(static one => one.Bytes);
            return taken;
        }
    }

    public bool Covers(int database) => (onlyDatabase ?? database) == database;

    // Any argument of an unknown command may be a key. A wrong guess costs one comparison.
    private static IEnumerable<RedisKey> KeysOf(int database, Request command) => command.Name switch
    {
        "ping" or "replconf" or "publish" or "spublish" or "script" or "function" or "flushdb" or "flushall" or "swapdb" => [],
        "move" => [new(database, command[1]), new((int)command.Integer(2), command[1])],
        "rename" or "renamenx" => [new(database, command[1]), new(database, command[2])],
        "bitop" => [new(database, command[2])],
        "sort" => command.Parts.Where((_, at) => at > 2 && command.Keyword(at - 1) == "store").Select(name => new RedisKey(database, name)),
        "copy" => Enumerable.Range(3, command.Count).Where(at => command.Keyword(at) == "db").Select(at => (int)command.Integer(at + 1))
            .DefaultIfEmpty(database).Select(other => new RedisKey(other, command[2])),
        _ => (KeyCommand.ByName.GetValueOrDefault(command.Name) is { } known && known.Fits(command)
                ? known.KeysOf(command).Take(command.Name.EndsWith("store", StringComparison.Ordinal) ? 1 : int.MaxValue)
                : command.Parts.Skip(1).Where(static (part, at) => at == 0 || part.Length <= GuessedKeyBytesMax))
            .Select(name => new RedisKey(database, name)),
    };

    // The effect of a command on one of its keys. Redis does not say which element a move between lists has pushed.
    private static Request? PartOf(Request command, RedisKey key) => command.Name switch
    {
        "rpoplpush" or "lmove" when command[1].SequenceEqual(command[2]) => command,
        "rpoplpush" or "lmove" when command[1].SequenceEqual(key.Name) => key.Command(command.Keyword(3) == "left" ? "lpop" : "rpop"),
        "rpoplpush" or "lmove" => key.Command(command.Keyword(4) == "right" ? "rpush" : "lpush", ListEnds.Placeholder),
        "smove" => key.Command(command[2].SequenceEqual(key.Name) ? "sadd" : "srem", command[3]),
        _ => Repeatable.Contains(command.Name) || HashFieldCopy.FieldsOf(command) is not null ? command : null,
    };
}
