using System.Collections.Immutable;
using AkkaKv.Redis.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The channels to which the clients of this node subscribe.</summary>
internal sealed class Subscriptions
{
    private const int ChannelOverheadBytes = 256;

    private readonly Lock _lock = new();
    private readonly Dictionary<byte[], ImmutableHashSet<RedisClient>> _clients = new(BytesComparer.Instance);

    /// <summary>Subscribes, and confirms it under the lock: no message precedes the confirmation, and none after it is missed.</summary>
    /// <exception cref="RedisException">The client or the node has no memory for another channel.</exception>
    public void Add(RedisClient client, byte[] channel)
    {
        long bytes = client.ChannelMemory.Bytes + (client.Channels.Contains(channel) ? 0 : channel.Length + ChannelOverheadBytes);
        if (bytes > client.Node.RequestBytesMax)
            throw new RedisException("ERR this connection has too many channels. Unsubscribe from some, or use another connection.");
        client.ChannelMemory.Resize(bytes);
        client.Channels.Add(channel);
        lock (_lock)
        {
            _clients[channel] = _clients.GetValueOrDefault(channel, []).Add(client);
            client.Output.Push(client.Resp.Push("subscribe", Reply.Bulk(channel), client.Channels.Count));
        }
    }

    public void Remove(RedisClient client, byte[] channel)
    {
        if (!client.Channels.Remove(channel))
            return;
        client.ChannelMemory.Resize(client.ChannelMemory.Bytes - channel.Length - ChannelOverheadBytes);
        lock (_lock)
        {
            if ((_clients[channel] = _clients[channel].Remove(client)).IsEmpty)
                _clients.Remove(channel);
        }
    }

    /// <summary>Delivers under the lock, so that no message follows the end of a subscription.</summary>
    /// <returns>The number of subscribers.</returns>
    public int Deliver(byte[] channel, byte[] message)
    {
        Reply[] parts = ["message", Reply.Bulk(channel), Reply.Bulk(message)];
        (Reply? ofTwo, Reply? ofThree) = (default, default);
        lock (_lock)
        {
            ImmutableHashSet<RedisClient> clients = _clients.GetValueOrDefault(channel, []);
            foreach (RedisClient client in clients)
            {
                RespVersion resp = client.Resp;
                client.Output.Push(resp.IsThree ? ofThree ??= resp.Push(parts) : ofTwo ??= resp.Push(parts));
            }

            return clients.Count;
        }
    }
}
