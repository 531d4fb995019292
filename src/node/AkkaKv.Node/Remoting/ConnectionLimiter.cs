using Akka.Event;
using AkkaKv.Node.Connections;
using DotNetty.Buffers;
using DotNetty.Transport.Channels;

namespace AkkaKv.Node.Remoting;

/// <summary>
/// Limits the connections that Akka.Remote accepts. It is the first handler of the listening channel, and all its connections run on that
/// channel's thread.
/// </summary>
internal sealed class ConnectionLimiter(int connectionsMax, int handshakesMax, ILoggingAdapter log) : ChannelHandlerAdapter
{
    // A handshake has an address and a number, but a frame may have megabytes.
    private const int HandshakeBytesMax = 64 << 10;

    // Akka.Remote starts an actor for each connection, which may outlive it by 15 s. The pause bounds their number, and gives the handshake
    // of a member some time. A full backlog of 4,096 connections still drains before that member's timeout.
    private static readonly TimeSpan EvictionPause = TimeSpan.FromMilliseconds(2);

    private readonly AcceptedConnections<IChannel> _accepted = new(connectionsMax, handshakesMax);

    public override void ChannelRead(IChannelHandlerContext context, object message)
    {
        var accepted = (IChannel)message;
        foreach (IChannel closed in _accepted.ToArray().Where(static connection => !connection.Open))
            _accepted.Remove(closed);
        if (!_accepted.TryAdd(accepted, out IChannel? displaced))
        {
            log.Warning($"Refused a connection, because {connectionsMax} actor systems are connected. Raise the limit of open files "
                + "(ulimit -n), or akka.remote.dot-netty.tcp.connections-max.");
            accepted.Unsafe.CloseForcibly();
            return;
        }

        if (displaced is not null)
        {
            _ = displaced.CloseAsync();
            IChannelConfiguration listening = context.Channel.Configuration;
            listening.AutoRead = false;
            _ = context.Executor.Schedule(() => listening.AutoRead = true, EvictionPause);
        }

        accepted.Pipeline.AddFirst(new HandshakeObserver(_accepted));
        context.FireChannelRead(accepted);
    }

    /// <summary>Akka.Remote first writes to a connection when it answers the handshake.</summary>
    private sealed class HandshakeObserver(AcceptedConnections<IChannel> accepted) : ChannelHandlerAdapter
    {
        private int _bytes;

        public override void ChannelRead(IChannelHandlerContext context, object message)
        {
            _bytes += ((IByteBuffer)message).ReadableBytes;
            context.FireChannelRead(message);
            if (_bytes > HandshakeBytesMax)
                _ = context.CloseAsync();
        }

        public override Task WriteAsync(IChannelHandlerContext context, object message)
        {
            if (accepted.EndHandshake(context.Channel))
                context.Channel.Pipeline.Remove(this);
            return context.WriteAsync(message);
        }
    }
}
