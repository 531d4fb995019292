using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Clients;

/// <param name="Watched">The version that the key must still have; null for any.</param>
internal readonly record struct UsedKey(EntryKey Key, string? Watched = null);

/// <param name="Database">The one that the commands before it have selected.</param>
internal readonly record struct QueuedCommand(Command Command, Request Request, int Database);

/// <summary>The keys that a client watches, and the commands after its MULTI. Disposing it makes it ready for the next one.</summary>
internal sealed class Transaction(RedisNode node) : IDisposable
{
    private const int CommandsMax = 100_000;
    private const int KeyOverheadBytes = 64;

    // The shortest grace of tombstones.
    private static readonly TimeSpan TombstoneAgeMin = TimeSpan.FromMinutes(5);

    private readonly RequestMemory _memory = new(node.Gate, node.LastingBytes);
    private OrderedDictionary<EntryKey, UsedKey> _keys = [];
    private List<QueuedCommand> _commands = [];
    private long _commandBytes;
    private long? _watchedAt;

    public bool IsOpen { get; set; }

    /// <summary>A command was refused, so EXEC runs none.</summary>
    public bool HasFailed { get; set; }

    /// <summary>A client that pipelines does not see the error of its WATCH before its EXEC runs.</summary>
    public bool HasFailedWatch { get; set; }

    public IReadOnlyList<UsedKey> Keys => _keys.Values;

    public IReadOnlyList<QueuedCommand> Commands => _commands;

    /// <summary>A watched key may have been created, deleted and reaped since, which leaves no trace.</summary>
    public bool OutlastsTombstones => _watchedAt is { } since && node.Clock.GetElapsedTime(since) >= TombstoneAgeMin;

    /// <summary>Precedes the read of the watched versions.</summary>
    public void BeginWatch() => _watchedAt ??= node.Clock.GetTimestamp();

    public bool Has(EntryKey key) => _keys.ContainsKey(key);

    /// <summary>Adds a key, unless the transaction has it or it cannot exist.</summary>
    /// <exception cref="RedisException">The key is one too many, or in another slot of a Redis Cluster.</exception>
    public void Use(EntryKey key, string? watched = null)
    {
        if (Has(key) || !key.CanExist)
            return;
        if (node.IsCluster && Keys is [var first, ..] && HashSlot.Of(key.Name.Span) != HashSlot.Of(first.Key.Name.Span))
            throw new RedisException("CROSSSLOT Keys in request don't hash to the same slot. "
                + "Give them the same tag, as in {user}:a and {user}:b, or use a pipeline without MULTI.");
        if (_keys.Count == TransactionErrors.KeysMax)
            throw RedisException.Of(TransactionErrors.TooManyKeys());
        _memory.Resize(_memory.Bytes + KeyOverheadBytes + key.Name.Length + (sizeof(char) * (watched?.Length ?? 0)));
        _keys.Add(key, new UsedKey(key, watched));
    }

    public void Add(QueuedCommand queued)
    {
        if (_commands.Count == CommandsMax || (_commandBytes += queued.Request.Bytes) > node.RequestBytesMax)
            throw new RedisException($"ERR a transaction must have at most {CommandsMax} commands and {node.RequestBytesMax} bytes");
        _memory.Resize(_memory.Bytes + queued.Request.Bytes);
        _commands.Add(queued);
    }

    public void Dispose()
    {
        _memory.Dispose();
        _watchedAt = null;
        (_keys, _commands, _commandBytes, IsOpen, HasFailed, HasFailedWatch) = ([], [], 0, false, false, false);
    }
}
