using Akka.Event;
using DotNetty.Buffers;
using DotNetty.Transport.Channels;

namespace AkkaKv.Node.Remoting;

/// <summary>
/// Limits the connections that Akka.Remote accepts. At a limit it closes the oldest one without a completed handshake, so that silent
/// strangers keep no member out. It is the first handler of the listening channel, and all its connections run on that channel's thread.
/// </summary>
internal sealed class ConnectionLimiter(int connectionsMax, int handshakesMax, ILoggingAdapter log) : ChannelHandlerAdapter
{
    // A handshake has an address and a number, but a frame may have megabytes.
    private const int HandshakeBytesMax = 64 << 10;

    // Akka.Remote starts an actor for each connection, which may outlive it by 15 s. The pause bounds their number, and gives the handshake
    // of a member some time. A full backlog of 4,096 connections still drains before that member's timeout.
    private static readonly TimeSpan EvictionPause = TimeSpan.FromMilliseconds(2);

    private readonly List<IChannel> _all = [];

    // The oldest first.
    private readonly List<IChannel> _handshakes = [];

    public override void ChannelRead(IChannelHandlerContext context, object message)
    {
        var accepted = (IChannel)message;
        ForgetClosed();
        if (_handshakes is [var oldest, ..] && (_handshakes.Count >= handshakesMax || _all.Count >= connectionsMax))
        {
            _ = oldest.CloseAsync();
            ForgetClosed();
            IChannelConfiguration listening = context.Channel.Configuration;
            listening.AutoRead = false;
            _ = context.Executor.Schedule(() => listening.AutoRead = true, EvictionPause);
        }

        if (_all.Count >= connectionsMax)
        {
            log.Warning($"Refused a connection, because {_all.Count} actor systems are connected. Raise the limit of open files "
                + "(ulimit -n), or akka.remote.dot-netty.tcp.connections-max.");
            accepted.Unsafe.CloseForcibly();
            return;
        }

        _all.Add(accepted);
        _handshakes.Add(accepted);
        accepted.Pipeline.AddFirst(new HandshakeObserver(_handshakes));
        context.FireChannelRead(accepted);
    }

    private void ForgetClosed()
    {
        _all.RemoveAll(static connection => !connection.Open);
        _handshakes.RemoveAll(static connection => !connection.Open);
    }

    /// <summary>Akka.Remote first writes to a connection when it answers the handshake.</summary>
    private sealed class HandshakeObserver(List<IChannel> handshakes) : ChannelHandlerAdapter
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
            if (handshakes.Remove(context.Channel))
                context.Channel.Pipeline.Remove(this);
            return context.WriteAsync(message);
        }
    }
}
