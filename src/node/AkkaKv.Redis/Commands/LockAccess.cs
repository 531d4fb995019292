using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Lets a script use its one strong key as a lock with only "write": to know the value is to hold the lock.</summary>
/// <remarks>
/// GET returns a value that is among the script's arguments, and then PTTL and DEL are allowed. Without "read" any other value appears
/// absent. A script must not build on that, so it may then only return 0.
/// </remarks>
internal sealed class LockAccess(RedisClient client, byte[][] keys, byte[][] arguments)
{
    private readonly string _bucket = client.Bucket;
    private bool _isHeld;

    /// <summary>The GET whose value the script has not seen; null for none.</summary>
    public Request? Hidden { get; private set; }

    public bool Allows(Request request) =>
        client.Login.IsRequired && (request.Name is "get" or "exists" || (_isHeld && request.Name is "pttl" or "del"))
        && request.Count == 2 && keys is [var key] && key.SequenceEqual(request[1])
        && client.Bucket == _bucket && StrongNames.IsStrong(_bucket) && client.Login.Allows(Permissions.Write, _bucket, key);

    /// <summary>The reply that the script may see, for a request that this class <see cref="Allows"/>.</summary>
    public Reply Filter(Request request, Reply reply)
    {
        if (request.Name != "get" || reply.IsNull || reply.IsError)
            return reply;
        ReadOnlyMemory<byte> value = reply.Content;
        _isHeld = Array.Exists(arguments, argument => value.Span.SequenceEqual(argument));
        if (_isHeld || client.Login.Allows(Permissions.Read, _bucket, request[1]))
            return reply;
        Hidden = request;
        return client.Resp.Null;
    }

    /// <exception cref="RedisException">The script's reply needs a value that it has not seen.</exception>
    public Reply Check(Reply reply)
    {
        if (Hidden is not null && !reply.Bytes.Span.SequenceEqual(":0\r\n"u8))
            Authorization.Require(client, Hidden);
        return reply;
    }
}
