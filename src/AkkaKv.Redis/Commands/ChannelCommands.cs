using AkkaKv.Redis.Clients;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Commands;

/// <summary>Publish and subscribe. A message reaches the subscribers of all reachable nodes, at most once.</summary>
internal static class ChannelCommands
{
    public static NodeCommand[] All =>
    [
        NodeCommand.Immediate("subscribe", -2, Subscribe),
        NodeCommand.Immediate("unsubscribe", -1, Unsubscribe),
        new("publish", 3, PublishAsync),
    ];

    private static Reply Subscribe(RedisClient client, Request request)
    {
        foreach (byte[] channel in request.Parts.Skip(1))
            client.Node.Subscriptions.Add(client, channel);
        return Reply.None;
    }

    private static Reply Unsubscribe(RedisClient client, Request request)
    {
        var replies = new List<Reply>();
        foreach (byte[] channel in request.Count > 1 ? request.Parts[1..] : [.. client.Channels])
        {
            client.Node.Subscriptions.Remove(client, channel);
            replies.Add(client.Resp.Push("unsubscribe", Reply.Bulk(channel), client.Channels.Count));
        }

        return replies.Count > 0 ? Reply.Join(replies) : client.Resp.Push("unsubscribe", client.Resp.Null, 0);
    }

    // Waiting for the other nodes keeps a publisher's messages in order, and bounds them.
    private static async ValueTask<Reply> PublishAsync(RedisClient client, Request request)
    {
        RedisNode node = client.Node;
        Task<Reply[]> others = node.Peers.CallAllAsync(Reply.Bulks(request.Parts));
        int own = await Task.Run(() => node.Subscriptions.Deliver(request[1], request[2]), CancellationToken.None);
        return own + (await others).Sum(static count => count.Bytes.Span is [(byte)':', ..] ? count.Number : 0);
    }
}
