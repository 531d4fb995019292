using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

internal static class ConnectionCommands
{
    public static NodeCommand[] All =>
    [
        NodeCommand.Immediate("ping", -1, Ping),
        NodeCommand.Immediate("echo", 2, static (_, request) => Reply.Bulk(request[1])),
        new("hello", -1, HelloAsync),
        new("auth", -2, static (client, request) => LoginAsync(client, request.Parts[1..])),
        NodeCommand.Immediate("select", 2, Select),
        NodeCommand.Immediate("quit", -1, Quit),
        NodeCommand.Immediate("reset", 1, Reset),
    ];

    // Accepting any password would let an operator believe that the node is protected.
    private static RedisException NoPasswords => new(
        "ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?");

    private static Reply Ping(RedisClient client, Request request) => request.Count switch
    {
        > 2 => throw RedisException.Arity(request.Name),
        _ when client.IsOnlySubscriber => Reply.Array("pong", Reply.Bulk(request.Parts.ElementAtOrDefault(1))),
        2 => Reply.Bulk(request[1]),
        _ => Reply.Status("PONG"),
    };

    private static async ValueTask<Reply> LoginAsync(RedisClient client, byte[][] credentials)
    {
        if (!client.Login.IsRequired)
            throw NoPasswords;
        if (credentials.Length > 2)
            throw RedisException.Syntax;
        return await client.Login.TryLoginAsync(credentials is [var user, _] ? user : null, credentials[^1], client.Node.Stopping)
            ? Reply.Ok
            : throw new RedisException("WRONGPASS invalid username-password pair or user is disabled.");
    }

    private static async ValueTask<Reply> HelloAsync(RedisClient client, Request request)
    {
        long version = request.Count > 1 ? request.Integer(1) : client.Resp.Number;
        if (version is not (2 or 3))
            return Reply.Error("NOPROTO unsupported protocol version");
        (string name, byte[][]? credentials) = (client.Name, null);
        for (int at = 2; at < request.Count; at++)
        {
            switch (request.Keyword(at))
            {
                case "setname" when at + 1 < request.Count: name = ClientCommands.NameOf(request[++at]); break;
                case "auth" when at + 2 < request.Count: credentials = [request[++at], request[++at]]; break;

                // The argument may be a misplaced password, and clients log errors.
                default: throw new RedisException("ERR Syntax error in HELLO option. Use HELLO version [AUTH user secret] [SETNAME name].");
            }
        }

        if (credentials is not null)
            await LoginAsync(client, credentials);
        else if (client.Login.Principal is null)
            throw Authorization.WithoutLogin(client, request);
        (client.Resp, client.Name) = (new RespVersion(version == 3), name);
        return client.Resp.Map(
            "server", "redis", "version", client.Node.Version, "proto", version, "id", client.Id, "mode", client.Mode,
            "role", client.Node.Role.IsMaster ? "master" : "replica", "modules", Reply.Array());
    }

    private static Reply Select(RedisClient client, Request request)
    {
        client.Database = RedisClient.DatabaseOf(request.Integer(1));
        return Reply.Ok;
    }

    private static Reply Quit(RedisClient client, Request request)
    {
        client.IsQuitting = true;
        return Reply.Ok;
    }

    private static Reply Reset(RedisClient client, Request request)
    {
        client.Reset();
        return Reply.Status("RESET");
    }
}
