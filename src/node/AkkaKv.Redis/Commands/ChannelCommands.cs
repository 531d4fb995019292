using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Publish and subscribe. A message reaches the subscribers of all reachable nodes, at most once.</summary>
internal static class ChannelCommands
{
    public static NodeCommand[] All =>
    [
        new("subscribe", -2, SubscribeAsync) { MayWait = true },
        new("psubscribe", -2, SubscribeAsync) { MayWait = true },
        new("ssubscribe", -2, SubscribeAsync) { MayWait = true },
        NodeCommand.Immediate("unsubscribe", -1, Unsubscribe),
        NodeCommand.Immediate("punsubscribe", -1, Unsubscribe),
        NodeCommand.Immediate("sunsubscribe", -1, Unsubscribe),
        new("publish", 3, PublishAsync),
        new("spublish", 3, static async (client, request) => await client.Node.Channels.PublishToShardAsync(request[1], request[2])),
        new("pubsub", -2, DescribeAsync),
    ];

    /// <summary>True for the commands that a subscriber may send in RESP2.</summary>
    public static bool IsForSubscribers(Request request) =>
        request.Name is "ping" or "quit" or "reset" || request.Name.EndsWith("subscribe", StringComparison.Ordinal);

    /// <summary>True when its replies are pushes, which CLIENT REPLY does not suppress.</summary>
    public static bool IsUnsubscribe(Request request) => request.Name is "unsubscribe" or "punsubscribe" or "sunsubscribe";

    public static IEnumerable<Topic> TopicsOf(Request request) => request.Parts.Skip(1).Select(name => new Topic(name, KindOf(request)));

    private static TopicKind KindOf(Request request) => request.Name switch
    {
        "psubscribe" or "punsubscribe" => TopicKind.Pattern,
        "ssubscribe" or "sunsubscribe" => TopicKind.Shard,
        _ => TopicKind.Channel,
    };

    // Clients take an error to mean that they have none of its topics, and those that subscribe again after a reconnection ignore it.
    // So a refusal precedes the first topic, and any later failure ends the connection.
    private static async ValueTask<Reply> SubscribeAsync(RedisClient client, Request request)
    {
        (Topic[] topics, List<Reply> confirmations) = ([.. TopicsOf(request)], []);
        client.Node.Subscriptions.RequireRoom(client, topics);
        Array.ForEach(topics, client.Node.Events.RequireKnown);
        try
        {
            foreach (Topic topic in topics)
                await SubscribeAsync(client, topic, () => confirmations.Add(client.Node.Subscriptions.Add(client, topic)));
        }
        catch (RedisException)
        {
            client.IsQuitting = true;
            throw;
        }

        return Reply.Join(confirmations);
    }

    private static async ValueTask SubscribeAsync(RedisClient client, Topic topic, Action add)
    {
        if (topic.IsOfSentinel(client))
        {
            await client.Node.Announcer.SubscribeAsync(add);
        }
        else if (topic.IsKeyspace)
        {
            await client.Node.Notifier.SubscribeAsync(add);
            client.Node.Expiries.Start();
        }
        else
        {
            add();
        }
    }

    private static Reply Unsubscribe(RedisClient client, Request request)
    {
        (List<Reply> replies, TopicKind kind) = ([], KindOf(request));
        Topic[] topics = [.. request.Count > 1 ? TopicsOf(request) : client.Channels.Where(one => one.Kind == kind)];
        foreach (Topic topic in topics)
        {
            client.Node.Subscriptions.Remove(client, topic);
            replies.Add(client.Resp.Push(request.Name, Reply.Bulk(topic.Name), client.CountOf(kind)));
        }

        return replies.Count > 0 ? Reply.Join(replies) : client.Resp.Push(request.Name, client.Resp.Null, client.CountOf(kind));
    }

    // Waiting for the other nodes keeps a publisher's messages in order, and bounds them.
    private static async ValueTask<Reply> PublishAsync(RedisClient client, Request request)
    {
        Subscriptions.RequireChannel(request[1]);
        RedisNode node = client.Node;
        Task<long[]> others = node.Peers.PublishAsync(request[1], request[2]);
        int own = await Task.Run(() => node.Subscriptions.Deliver(request[1], request[2]), CancellationToken.None);
        return own + (await others).Sum();
    }

    // Channels that the user may not read appear to have no subscribers.
    private static async ValueTask<Reply> DescribeAsync(RedisClient client, Request request)
    {
        ClusterChannels channels = client.Node.Channels;
        TopicKind kind = request.Keyword(1) is "shardchannels" or "shardnumsub" ? TopicKind.Shard : TopicKind.Channel;
        return (request.Keyword(1), request.Count) switch
        {
            ("channels" or "shardchannels", 2 or 3) =>
                Reply.Bulks((await channels.ListAsync(kind, request.Parts.ElementAtOrDefault(2))).Where(MayRead)),
            ("numpat", 2) => (await channels.ListAsync(TopicKind.Pattern, pattern: null)).Count(MayRead),
            ("numsub" or "shardnumsub", _) => Reply.Array([.. request.Parts[2..].Zip(await channels.CountAsync(kind, request.Parts[2..]))
                .SelectMany(one => new[] { Reply.Bulk(one.First), MayRead(one.First) ? one.Second : 0 })]),
            _ => throw RedisException.Subcommand(request),
        };

        bool MayRead(byte[] name) => client.Login.Allows(Permissions.Read, Subscriptions.Bucket, name);
    }
}
