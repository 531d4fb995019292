using System.Net;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Execution;

namespace AkkaKv.Redis.Commands;

/// <summary>The numbers travel between nodes.</summary>
internal enum ProgramKind : byte
{
    /// <summary>A script, or a command with several keys.</summary>
    Command = 1,

    /// <summary>Consecutive scripts of a pipeline.</summary>
    Scripts = 2,

    /// <summary>The keys of an EXEC, and then its commands.</summary>
    Exec = 3,
}

/// <summary>Encodes a transaction with the state of its connection, for the node that runs it. See ADR 103.</summary>
/// <remarks>
/// A program is its kind, its database and its version of RESP in a byte each, a flag for a login, and then requests in RESP. With a login,
/// the first has the user, the client's address, and the permissions, bucket and prefix of each grant.
/// </remarks>
internal static class ProgramCodec
{
    private const int HeadBytes = 4;

    /// <returns>Empty when it is too large, or when the client has no user any more.</returns>
    public static ReadOnlyMemory<byte> Encode(RedisClient client, ProgramKind kind, IReadOnlyList<Request> requests)
    {
        long bytes = requests.Sum(static request => request.Bytes);

        // Only this node can track the keys that a script reads.
        if (bytes > AttemptOptions.ProgramBytesMax || client.Tracking?.Scripts.Count > 0 || client.Login.Principal is not { } user)
            return default;
        var output = new RespWriter((int)bytes);
        output.Append([(byte)kind, (byte)client.Database, (byte)(client.Resp.IsThree ? 3 : 2), (byte)(client.Login.IsRequired ? 1 : 0)]);
        if (client.Login.IsRequired)
            output.Bulks(LoginOf(user, client.Login.Source.Address));
        foreach (Request request in requests)
            output.Bulks(request.Parts);
        return output.Written;
    }

    /// <summary>Gives a client without a connection the state of the program's own.</summary>
    /// <returns>Null when this node cannot check its permissions as its origin would.</returns>
    /// <exception cref="RedisException">The program is malformed.</exception>
    public static (ProgramKind Kind, IReadOnlyList<Request> Requests)? Decode(ReadOnlyMemory<byte> body, RedisClient client)
    {
        if (body.Span is not [var kind, var database, var resp, var hasLogin, _, ..] || hasLogin == 1 != client.Login.IsRequired)
            return null;
        IReadOnlyList<Request> requests = RequestParser.ReadAll(body[HeadBytes..]);
        (client.Database, client.Resp) = (RedisClient.DatabaseOf(database), new RespVersion(resp == 3));
        if (!client.Login.IsRequired)
            return ((ProgramKind)kind, requests);
        byte[][] login = requests[0].Parts;
        Grant[] grants = [.. login.Skip(2).Chunk(3).Select(static one =>
            new Grant((Permissions)new Request(one).Integer(0), TextOrNull(one[1]), Encoding.UTF8.GetString(one[2])))];
        client.Login.ActFor(new Principal(Encoding.UTF8.GetString(login[0]), grants), login[1] is [] ? null : new IPAddress(login[1]));
        return ((ProgramKind)kind, [.. requests.Skip(1)]);
    }

    /// <summary>The bucket, the name and the watched version of each key.</summary>
    public static Request RequestOf(IReadOnlyList<UsedKey> keys)
    {
        (byte[][] parts, string? bucket) = (new byte[1 + (3 * keys.Count)][], null);
        parts[0] = "keys"u8.ToArray();
        for (int at = 0, part = 1; at < keys.Count; bucket = keys[at++].Key.Bucket, part += 3)
        {
            parts[part] = keys[at].Key.Bucket == bucket ? parts[part - 3] : Bytes(keys[at].Key.Bucket);
            (parts[part + 1], parts[part + 2]) = (keys[at].Key.Name.ToArray(), WatchOf(keys[at]));
        }

        return new Request(parts);
    }

    public static UsedKey[] KeysOf(Request request)
    {
        var keys = new UsedKey[request.Count / 3];
        for (int at = 0, part = 1; at < keys.Length; at++, part += 3)
        {
            bool isSameBucket = at > 0 && request[part].AsSpan().SequenceEqual(request[part - 3]);
            string bucket = isSameBucket ? keys[at - 1].Key.Bucket : Encoding.UTF8.GetString(request[part]);
            keys[at] = new UsedKey(new(bucket, request[part + 1]), TextOrNull(request[part + 2])?[1..]);
        }

        return keys;
    }

    // An absent strong key has an empty version, which must differ from no watch.
    private static byte[] WatchOf(UsedKey used) => used.Watched is null ? [] : Bytes($"={used.Watched}");

    private static byte[][] LoginOf(Principal user, IPAddress? address) =>
    [
        Bytes(user.Name), address?.GetAddressBytes() ?? [],
        .. user.Grants.SelectMany(static one => new[] { Request.Digits((int)one.Permissions), Bytes(one.Bucket), Bytes(one.Prefix) }),
    ];

    private static byte[] Bytes(string? text) => Encoding.UTF8.GetBytes(text ?? "");

    private static string? TextOrNull(byte[] bytes) => bytes is [] ? null : Encoding.UTF8.GetString(bytes);
}
