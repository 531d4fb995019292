using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Publish and subscribe. A message reaches the subscribers of all reachable nodes, at most once.</summary>
internal static class ChannelCommands
{
    public static NodeCommand[] All =>
    [
        new("subscribe", -2, SubscribeAsync),
        new("psubscribe", -2, SubscribeAsync),
        NodeCommand.Immediate("unsubscribe", -1, Unsubscribe),
        NodeCommand.Immediate("punsubscribe", -1, Unsubscribe),
        new("publish", 3, PublishAsync),
    ];

    /// <summary>True for the commands that a subscriber may send in RESP2.</summary>
    public static bool IsForSubscribers(Request request) =>
        request.Name is "subscribe" or "psubscribe" or "unsubscribe" or "punsubscribe" or "ping" or "quit" or "reset";

    public static IEnumerable<Topic> TopicsOf(Request request) =>
        request.Parts.Skip(1).Select(name => new Topic(name, IsPattern: request.Name[0] == 'p'));

    private static async ValueTask<Reply> SubscribeAsync(RedisClient client, Request request)
    {
        foreach (Topic topic in TopicsOf(request))
        {
            if (topic.IsKeyspace)
                await client.Node.Notifier.SubscribeAsync(() => client.Node.Subscriptions.Add(client, topic));
            else
                client.Node.Subscriptions.Add(client, topic);
        }

        return Reply.None;
    }

    private static Reply Unsubscribe(RedisClient client, Request request)
    {
        var replies = new List<Reply>();
        Topic[] topics =
            [.. request.Count > 1 ? TopicsOf(request) : client.Channels.Where(one => one.IsPattern == (request.Name[0] == 'p'))];
        foreach (Topic topic in topics)
        {
            client.Node.Subscriptions.Remove(client, topic);
            replies.Add(client.Resp.Push(request.Name, Reply.Bulk(topic.Name), client.Channels.Count));
        }

        return replies.Count > 0 ? Reply.Join(replies) : client.Resp.Push(request.Name, client.Resp.Null, client.Channels.Count);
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
}
