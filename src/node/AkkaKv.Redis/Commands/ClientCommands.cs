using System.Text;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>CLIENT, for the clients of this node.</summary>
internal static class ClientCommands
{
    private const int NameBytesMax = 256;

    public static NodeCommand[] All => [new("client", -2, RunAsync)];

    public static string NameOf(byte[] name)
    {
        if (name.Length > NameBytesMax)
            throw new RedisException($"ERR a name must have at most {NameBytesMax} bytes; found {name.Length}");
        if (name.AsSpan().ContainsAnyExceptInRange((byte)'!', (byte)'~'))
            throw new RedisException("ERR Client names cannot contain spaces, newlines or special characters.");
        return Encoding.ASCII.GetString(name);
    }

    private static async ValueTask<Reply> RunAsync(RedisClient client, Request request) =>
        request.Count > 2 && request.Keyword(1) == "tracking" ? await TrackingCommands.SwitchAsync(client, request) : Run(client, request);

    private static Reply Run(RedisClient client, Request request) => (request.Keyword(1), request.Count) switch
    {
        ("id", 2) => client.Id,
        ("getname", 2) => client.Name.Length == 0 ? client.Resp.Null : client.Name,
        ("info", 2) => LineOf(client),
        ("list", 2) => List(client, static _ => true),
        ("list", 4) when (request.Keyword(2), request.Keyword(3)) is ("type", "normal" or "pubsub") =>
            List(client, each => request.Keyword(3) == (each.Channels.Count > 0 ? "pubsub" : "normal")),
        ("list", > 3 and < 1024) when request.Keyword(2) == "id" =>
            List(client, each => Enumerable.Range(3, request.Count - 3).Any(at => request.Integer(at) == each.Id)),
        ("kill", 3) => Kill(client, each => each.Address == request.Shown(2)) > 0 ? Reply.Ok : Reply.Error("ERR No such client"),
        ("kill", 4 or 6 or 8 or 10) => KillByFilters(client, request),
        ("unblock", 3 or 4) => Unblock(client, request),
        ("caching", 3) => TrackingCommands.MakeException(client.Tracking, request.Keyword(2)),
        ("getredir", 2) => client.Tracking?.Options.Redirect ?? -1,
        ("trackinginfo", 2) => TrackingCommands.Describe(client),
        _ => Set(client, request),
    };

    private static Reply Unblock(RedisClient client, Request request)
    {
        if (request.Count == 4 && request.Keyword(3) is not ("timeout" or "error"))
            return Reply.Error("ERR CLIENT UNBLOCK reason should be TIMEOUT or ERROR");
        bool hasEnded = client.Node.Clients.GetValueOrDefault(request.Integer(2)) is { Unblocking: { } wait } other && wait.TryEnd(
            request.Keyword(3) == "error" ? Reply.Error("UNBLOCKED client unblocked via CLIENT UNBLOCK") : other.Resp.NullArray);
        client.Login.AuditChange("CLIENT UNBLOCK", $"Clients unblocked: {(hasEnded ? 1 : 0)}.");
        return hasEnded ? 1 : 0;
    }

    private static string List(RedisClient client, Func<RedisClient, bool> isChosen) =>
        string.Concat(client.Node.Clients.Values.Where(isChosen).OrderBy(static each => each.Id).Select(LineOf));

    private static Reply Set(RedisClient client, Request request)
    {
        switch (request.Keyword(1), request.Keyword(2), request.Count)
        {
            case ("setname", _, 3): client.Name = NameOf(request[2]); break;
            case ("setinfo", "lib-name", 4): client.LibraryName = NameOf(request[3]); break;
            case ("setinfo", "lib-ver", 4): client.LibraryVersion = NameOf(request[3]); break;
            case ("reply", "on", 3): client.RepliesToSkip = 0; break;
            case ("reply", "off", 3): client.RepliesToSkip = long.MaxValue; break;
            case ("reply", "skip", 3): client.RepliesToSkip = Math.Max(client.RepliesToSkip, 2); break;
            case ("no-touch", "on" or "off", 3): client.Options = client.Options with { WithoutUse = request.Keyword(2) == "on" }; break;
            case ("no-evict", "on" or "off", 3): client.IsKept = request.Keyword(2) == "on"; break;
            default: throw RedisException.Subcommand(request);
        }

        return Reply.Ok;
    }

    private static int KillByFilters(RedisClient client, Request request)
    {
        var filters = new List<Func<RedisClient, bool>>();
        bool skipsOwn = true;
        foreach (Request filter in request.Parts.Skip(2).Chunk(2).Select(static pair => new Request(pair)))
        {
            switch (filter.Name, filter.Keyword(1))
            {
                case ("id", _): filters.Add(each => each.Id == filter.Integer(1)); break;
                case ("addr", var address): filters.Add(each => each.Address == address); break;
                case ("laddr", var address): filters.Add(each => each.LocalAddress == address); break;
                case ("user", _): filters.Add(each => each.Login.UserName == filter.Shown(1)); break;
                case ("type", "normal"): filters.Add(static each => each.Channels.Count == 0); break;
                case ("type", "pubsub"): filters.Add(static each => each.Channels.Count > 0); break;
                case ("skipme", "yes" or "no"): skipsOwn = filter.Keyword(1) == "yes"; break;
                default: throw RedisException.Syntax;
            }
        }

        return Kill(client, each => filters.TrueForAll(filter => filter(each)) && !(skipsOwn && each == client));
    }

    private static int Kill(RedisClient client, Func<RedisClient, bool> isChosen)
    {
        RedisClient[] chosen = [.. client.Node.Clients.Values.Where(isChosen)];
        client.Login.AuditChange("CLIENT KILL", $"Connections closed: {chosen.Length}.");
        client.IsQuitting |= chosen.Contains(client);
        foreach (RedisClient other in chosen.Where(each => each != client))
            other.Output.Abort();
        return chosen.Length;
    }

    private static string LineOf(RedisClient client)
    {
        char flag = client.IsWaiting ? 'b' : client.Transaction.IsOpen ? 'x' : client.Channels.Count > 0 ? 'P' : 'N';
        int queued = client.Transaction.IsOpen ? client.Transaction.Commands.Count : -1;
        return $"id={client.Id} addr={client.Address} laddr={client.LocalAddress} name={client.Name} age={Since(client.ConnectedAt)} "
            + $"idle={Since(client.UsedAt)} flags={flag} db={client.Database} "
            + $"sub={Count(TopicKind.Channel)} psub={Count(TopicKind.Pattern)} ssub={Count(TopicKind.Shard)} "
            + $"multi={queued} omem={client.Output.QueuedBytes} "
            + $"user={client.Login.UserName} resp={client.Resp.Number} "
            + $"lib-name={client.LibraryName} lib-ver={client.LibraryVersion}\n";

        int Count(TopicKind kind) => client.TopicCounts[(int)kind];

        long Since(long timestamp) => (long)client.Node.Clock.GetElapsedTime(timestamp).TotalSeconds;
    }
}
