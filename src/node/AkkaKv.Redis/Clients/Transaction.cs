using AkkaKv.Api;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <param name="Watched">The version that the key must still have; null for any.</param>
internal readonly record struct UsedKey(EntryKey Key, string? Watched = null);

/// <param name="Database">The one that the commands before it have selected.</param>
internal readonly record struct QueuedCommand(Command Command, Request Request, int Database);

/// <summary>The keys that a client watches, and the commands after its MULTI. Disposing it makes it ready for the next one.</summary>
internal sealed class Transaction(RedisNode node) : IDisposable
{
    private const int KeyOverheadBytes = 64;
    private const int SmallBytesMax = 64 << 10;

    // The shortest grace of tombstones.
    private static readonly TimeSpan TombstoneAgeMin = TimeSpan.FromMinutes(5);

    private OrderedDictionary<EntryKey, UsedKey> _keys = [];
    private List<QueuedCommand> _commands = [];
    private long _bytes;
    private long? _watchedAt;

    public bool IsOpen { get; set; }

    /// <summary>A command was refused, so EXEC runs none.</summary>
    public bool HasFailed { get; private set; }

    /// <summary>The database of its first command; null without one.</summary>
    public int? FirstDatabase { get; private set; }

    /// <summary>A client that pipelines does not see the error of its WATCH before its EXEC runs.</summary>
    public bool HasFailedWatch { get; set; }

    public IReadOnlyList<UsedKey> Keys => _keys.Values;

    public IReadOnlyList<QueuedCommand> Commands => _commands;

    /// <summary>A watched key may have been created, deleted and reaped since, which leaves no trace.</summary>
    public bool OutlastsTombstones => _watchedAt is { } since && node.Clock.GetElapsedTime(since) >= TombstoneAgeMin;

    private TransactionLimits Limits => node.Commands.TransactionLimits;

    /// <summary>Precedes the read of the watched versions.</summary>
    public void BeginWatch() => _watchedAt ??= node.Clock.GetTimestamp();

    public bool Has(EntryKey key) => _keys.ContainsKey(key);

    /// <summary>Adds a key, unless the transaction has it or it cannot exist.</summary>
    /// <exception cref="RedisException">The key is one too many, or in another slot of a Redis Cluster.</exception>
    public void Use(EntryKey key, string? watched = null)
    {
        if (Has(key) || !key.CanExist || HasFailed)
            return;
        if (node.IsCluster && Keys is [var first, ..] && HashSlot.Of(key.Name.Span) != HashSlot.Of(first.Key.Name.Span))
            throw new RedisException("CROSSSLOT Keys in request don't hash to the same slot. "
                + "Give them the same tag, as in {user}:a and {user}:b, or use a pipeline without MULTI.");
        if (_keys.Count >= Limits.Keys)
            throw RedisException.Of(Limits.TooManyKeys());

        // Any other key shares its name with a command.
        Reserve(KeyOverheadBytes + (watched is null ? 0 : key.Name.Length + (sizeof(char) * watched.Length)));
        _keys.Add(key, new UsedKey(key, watched));
    }

    /// <exception cref="RedisException">The command is one too many, or the node has no memory for it.</exception>
    public void Add(QueuedCommand queued)
    {
        FirstDatabase ??= queued.Database;
        if (HasFailed)
            return;
        if (_commands.Count >= Limits.Commands)
            throw RedisException.Of(Limits.TooManyCommands());
        Reserve(queued.Request.Bytes);
        _commands.Add(queued);
    }

    /// <summary>A command was refused. The others will never run, so their memory is free at once.</summary>
    public void Fail()
    {
        Clear();
        HasFailed = true;
    }

    public void Dispose()
    {
        Clear();
        (_watchedAt, FirstDatabase, IsOpen, HasFailed, HasFailedWatch) = (null, null, false, false, false);
    }

    // The largest transaction fits when no other large one is open, so a retry can help. A further quarter is for the small ones.
    private void Reserve(long bytes)
    {
        TransactionLimits limits = Limits;
        if (_bytes + bytes > limits.Bytes)
            throw RedisException.Of(limits.TooManyBytes());
        long allMax = limits.Bytes + (limits.Bytes / (_bytes + bytes > SmallBytesMax ? 8 : 4));
        if (Interlocked.Add(ref node.QueuedBytes.Value, bytes) > allMax)
        {
            Interlocked.Add(ref node.QueuedBytes.Value, -bytes);
            throw RedisException.Of(node.Gate.Shed($"{allMax} bytes of open transactions"));
        }

        _bytes += bytes;
    }

    private void Clear()
    {
        Interlocked.Add(ref node.QueuedBytes.Value, -_bytes);
        (_keys, _commands, _bytes) = ([], [], 0);
    }
}
