using AkkaKv.Api;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The key that a client watches, and the commands after its MULTI. Disposing it makes it ready for the next one.</summary>
internal sealed class Transaction(RedisNode node) : IDisposable
{
    private const int RequestsMax = 1024;

    private readonly RequestMemory _memory = new(node.Gate, node.LastingBytes);
    private List<Request> _requests = [];

    public static RedisException SeveralKeys =>
        new("CROSSSLOT Keys in request don't hash to the same slot. A transaction of AkkaKv has one key; use a pipeline without MULTI.");

    public bool IsOpen { get; set; }

    /// <summary>A command was refused, so EXEC runs none.</summary>
    public bool HasFailed { get; set; }

    public EntryKey? Key { get; private set; }

    /// <summary>The version of the key at WATCH; null without WATCH.</summary>
    public string? Watched { get; set; }

    public IReadOnlyList<Request> Requests => _requests;

    /// <exception cref="RedisException">The transaction has another key, or this one is too long.</exception>
    public void Use(EntryKey key)
    {
        if (key.Name.Length > node.Api.Limits.KeyBytesMax)
            throw RedisException.Of(RequestErrors.KeyLength(key.Name.Length, node.Api.Limits.KeyBytesMax));
        Key = (Key ?? key) == key ? key : throw SeveralKeys;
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
        (_requests, IsOpen, HasFailed, Key, Watched) = ([], false, false, null, null);
    }
}
