using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Clients;

/// <summary>The keys that a client watches, and the commands after its MULTI. Disposing it makes it ready for the next one.</summary>
internal sealed class Transaction(RedisNode node) : IDisposable
{
    private const int RequestsMax = 1024;

    private readonly RequestMemory _memory = new(node.Gate, node.LastingBytes);
    private List<UsedKey> _keys = [];
    private List<Request> _requests = [];

    public bool IsOpen { get; set; }

    /// <summary>A command was refused, so EXEC runs none.</summary>
    public bool HasFailed { get; set; }

    /// <summary>A client that pipelines does not see the error of its WATCH before its EXEC runs.</summary>
    public bool HasFailedWatch { get; set; }

    public IReadOnlyList<UsedKey> Keys => _keys;

    public IReadOnlyList<Request> Requests => _requests;

    public bool Has(EntryKey key) => _keys.Exists(used => used.Key == key);

    /// <summary>Adds a key, unless the transaction has it.</summary>
    /// <exception cref="RedisException">The key is in another slot, too long, or one too many.</exception>
    public void Use(EntryKey key, string? watched = null)
    {
        if (Has(key))
            return;
        if (node.Router.SlotOf(key) != node.Router.SlotOf(_keys is [var first, ..] ? first.Key : key))
            throw new RedisException("CROSSSLOT Keys in request don't hash to the same slot. "
                + "Give them the same tag, as in {user}:a and {user}:b, or use a pipeline without MULTI.");
        if (_keys.Count == KeyOperation.KeysMax)
            throw new RedisException($"ERR a transaction must have at most {KeyOperation.KeysMax} keys");
        _memory.Resize(_memory.Bytes + key.Name.Length + (sizeof(char) * (watched?.Length ?? 0)));
        _keys.Add(new UsedKey(key, watched));
    }

    public void Add(Request request)
    {
        if (_requests.Count == RequestsMax || _memory.Bytes + request.Bytes > node.RequestBytesMax)
            throw new RedisException($"ERR a transaction must have at most {RequestsMax} commands and {node.RequestBytesMax} bytes");
        _memory.Resize(_memory.Bytes + request.Bytes);
        _requests.Add(request);
    }

    public void Dispose()
    {
        _memory.Dispose();
        (_keys, _requests, IsOpen, HasFailed, HasFailedWatch) = ([], [], false, false, false);
    }
}
