using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>Sends consecutive messages of one connection to each node in one call.</summary>
/// <remarks>The connection's next command waits for all nodes. That keeps its messages in order, and bounds them.</remarks>
internal static class PublishPipeline
{
    private const int MessagesMax = 256;

    // So a batch is no larger burst for a subscriber than a single message of this size.
    private const int BytesMax = 32 << 10;

    /// <summary>The number of requests from this one on that can travel together. Any that may be refused runs alone.</summary>
    public static int CountAt(RedisClient client, IReadOnlyList<Request> requests, int first)
    {
        if (!IsMessage(requests[first]) || client.Transaction.IsOpen || client.IsOnlySubscriber)
            return 0;
        (int count, long bytes) = (0, 0);
        foreach (Request next in requests.Skip(first).Take(MessagesMax))
        {
            bytes += next.Bytes;
            if (!IsMessage(next) || bytes > BytesMax || !Authorization.Allows(client, CommandTable.Find(next), next))
                break;
            count++;
        }

        return count;
    }

    /// <returns>One reply for each request.</returns>
    public static async ValueTask<Reply[]> RunAsync(RedisClient client, Request[] requests)
    {
        try
        {
            long[] receivers = await client.Node.Channels.PublishAllAsync(Array.ConvertAll(requests, MessageOf));
            return Array.ConvertAll(receivers, static count => (Reply)count);
        }
        catch (RedisException error)
        {
            return Array.ConvertAll(requests, _ => error.Reply);
        }
    }

    private static bool IsMessage(Request request) =>
        request is { Name: "publish" or "spublish", Parts: [_, { Length: <= Subscriptions.ChannelBytesMax }, _] };

    private static (Topic Channel, byte[] Body) MessageOf(Request request) =>
        (new Topic(request[1], request.Name == "publish" ? TopicKind.Channel : TopicKind.Shard), request[2]);
}
