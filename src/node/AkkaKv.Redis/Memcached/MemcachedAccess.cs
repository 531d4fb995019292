using System.Collections.Frozen;
using System.Text;
using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Commands;
using static AkkaKv.Api.Security.Permissions;

namespace AkkaKv.Redis.Memcached;

/// <summary>Logins and permissions of memcached clients. Source: "Authentication" in doc/protocol.txt of memcached.</summary>
internal static class MemcachedAccess
{
    private const string Mechanism = "PLAIN";

    /// <summary>A node with authentication refuses a command that is missing here.</summary>
    public static FrozenDictionary<string, AccessRule> Rules { get; } = new[]
    {
        new AccessRule(AccessScope.Public).For("quit"),
        new AccessRule(AccessScope.Node).For("mn version verbosity"),
        new AccessRule(AccessScope.Node, Operator).For("stats"),
        new AccessRule(AccessScope.Keys, Read).For("get gets me"),
        new AccessRule(AccessScope.Keys, Read) { OfOptions = static get => ItemRequest.ChangesItem(get) ? Write : None }.For("mg"),
        new AccessRule(AccessScope.Keys, Write).For("set add replace append prepend cas touch ms"),
        new AccessRule(AccessScope.Keys, Read | Write).For("gat gats incr decr ma"),
        new AccessRule(AccessScope.Keys, Delete).For("delete md"),
        new AccessRule(AccessScope.Database, Read).For("lru_crawler"),
        new AccessRule(AccessScope.Database, Delete).For("flush_all"),
    }.SelectMany(static group => group).ToDictionary(StringComparer.Ordinal).ToFrozenDictionary(StringComparer.Ordinal);

    /// <summary>Whether a client with a certificate sends its password or a token too. These must not be stored.</summary>
    public static bool IsLogin(RedisClient client, ReadOnlySpan<byte> value) => client.Login is { IsRequired: true, Principal: { } user }
        && (value.StartsWith(Encoding.UTF8.GetBytes($"{user.Name} ")) || value[(value.IndexOf((byte)' ') + 1)..].StartsWith("akv_"u8));

    /// <param name="value">The value of a set before the login: a user, a space and its secret, or only a token.</param>
    /// <exception cref="RedisException">The login has failed.</exception>
    public static ValueTask<Reply> LoginAsync(RedisClient client, byte[] value)
    {
        int space = Array.IndexOf(value, (byte)' ');
        return LoginAsync(client, space < 0 ? null : value[..space], value[(space + 1)..]);
    }

    /// <summary>Answers a request of SASL. Source: RFC 4616.</summary>
    /// <exception cref="RedisException">The login has failed.</exception>
    public static ValueTask<Reply> RunSaslAsync(RedisClient client, BinaryRequest request)
    {
        // Clients with credentials take this error to mean that they need none.
        if (!client.Login.IsRequired)
            throw MemcachedText.UnknownCommand;
        if (request.Command.Name == BinaryCommand.ListMechanisms)
            return new(MemcachedText.Line(Mechanism));
        if (MemcachedText.Of(request.Key) != Mechanism || request.Value.Length > BeforeLogin.BytesMax
            || MemcachedText.Of(request.Value).Split('\0') is not [var actsFor, var user, var secret] || (actsFor != "" && actsFor != user))
            throw MemcachedText.ClientError($"authentication failure: the mechanism must be {Mechanism}, and no user may act for another");
        return LoginAsync(client, user == "" ? null : MemcachedText.BytesOf(user), MemcachedText.BytesOf(secret));
    }

    /// <param name="onItems">The translated request, whose keys are decoded; null when it has none.</param>
    /// <returns>The permissions that the request needs.</returns>
    /// <exception cref="RedisException">The request is refused, which is audited, or it is unknown.</exception>
    public static Permissions Require(RedisClient client, Request request, ItemRequest? onItems)
    {
        AccessRule? rule = Rules.GetValueOrDefault(request.Name);
        if (rule is { Scope: AccessScope.Public })
            return None;
        Principal user = client.Login.Principal
            ?? throw MemcachedText.ClientError($"unauthenticated. {client.RefuseWithoutLogin(rule is null ? "(unknown)" : request.Name)}");
        if (rule is null || (rule.Scope == AccessScope.Keys && onItems is null))
            throw MemcachedText.UnknownCommand;
        (Permissions needed, string? bucket) = (rule.NeededBy(request), rule.Scope == AccessScope.Node ? null : MemcachedDispatcher.Bucket);
        return Array.TrueForAll(onItems?.Keys ?? [[]], key => user.Has(needed, bucket, key))
            ? needed
            : throw MemcachedText.ClientError($"permission denied. {client.RefuseWithout(new Grant(needed, bucket), request.Name)}");
    }

    private static async ValueTask<Reply> LoginAsync(RedisClient client, byte[]? user, byte[] secret) =>
        await client.Login.TryLoginAsync(user, secret, client.Node.Stopping)
            ? MemcachedText.Line("STORED")
            : throw MemcachedText.ClientError("authentication failure");
}
