using System.Net;
using System.Net.Sockets;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Options;
using AkkaKv.Serving.Budget;
using AkkaKv.Wire;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>One accepted connection. After the handshake it decodes all received bytes as one batch, and posts them to each loop.</summary>
internal sealed class InboundConnection(
    Socket socket, PeerListener listener, RuntimeOptions options, IMessageCodec codec, TimeProvider clock)
{
    private static readonly byte[] SignOfLife = MakeSignOfLife();
    private static readonly TimeSpan RoomPause = TimeSpan.FromMilliseconds(20);

    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Liveness _life = new(options.PingInterval);
    private readonly string _from = socket.RemoteEndPoint?.ToString() ?? "an unknown address";
    private readonly List<Delivery>[] _groups = [.. Enumerable.Range(0, options.Loops).Select(static _ => new List<Delivery>())];
    private readonly SocketConnection _plain = new(socket);
    private volatile bool _hasAgreed;
    private NodeId _peer;

    /// <summary>Completes when this connection posts and reports nothing more.</summary>
    public Task Ended => _ended.Task;

    /// <summary>
    /// The other end: its address until the handshake, then the peer's name. Remains after the socket was
    /// closed.
    /// </summary>
    public string From => _hasAgreed ? _peer.Name : _from;

    /// <summary>The address at the other end; null when the socket does not know it.</summary>
    public IPAddress? Address => _plain.Address;

    /// <summary>Closes the connection if its handshake or its silence has taken too long. Call it once in each ping interval.</summary>
    public void Tick()
    {
        TimeSpan silence = _life.Tick();
        if (silence > (_hasAgreed ? options.SilenceMax : options.ConnectTimeout))
            Close();

        // A loop that waits for its disk must not cost the connections of the whole node.
        else if (silence > options.PingInterval && HasUnreadBytes())
            _plain.Readiness?.EndWait();
    }

    public void Close() => _plain.Close();

    public async Task RunAsync()
    {
        // From the handshake on, because the runtime's own thread never stops polling a socket that has once waited there.
        _plain.Readiness = listener.Poller.Register(socket);
        using var buffer = new ReceiveBuffer(HandshakeCodec.BodyBytesMax);
        using TlsConnection? tls = listener.Tls?.Over(_plain, new TlsOptions("peer"));
        IConnection connection = tls is null ? _plain : tls;
        try
        {
            if (tls is not null)
                await tls.OpenAsync(CancellationToken.None);
            socket.NoDelay = true;
            if (await AgreeAsync(connection, buffer) is { } hello)
                await ReceiveAllAsync(connection, buffer, hello);
        }
        catch (WireFormatException cause)
        {
            listener.Broke(_hasAgreed ? $"{From}: {cause.Message}" : $"{Address}", $"{From}: {cause.Message}");
        }
        catch (TlsRefusedException)
        {
            Interlocked.Increment(ref listener.Counters.RefusedConnections);
        }
        catch (Exception cause) when (SocketConnection.IsEnd(cause))
        {
            // The peer or this node closed it; the peer dials again.
        }
        finally
        {
            Close();
            listener.Forget(this);
            _ended.TrySetResult();
        }
    }

    private bool HasUnreadBytes()
    {
        try
        {
            return socket.Available > 0;
        }
        catch (Exception cause) when (cause is SocketException or ObjectDisposedException)
        {
            return false;
        }
    }

    private async Task<Hello?> AgreeAsync(IConnection connection, ReceiveBuffer buffer)
    {
        Hello other = await HandshakeExchange.ReceiveAsync(connection, buffer, HandshakeCodec.ReadHello, CancellationToken.None);
        var tls = connection as TlsConnection;
        if (tls is not null && tls.Node != other.Node)
            throw tls.Refuse(NodeTls.WrongNode(tls.Node!, other.Node));
        HelloAnswer answer = listener.AnswerTo(other);
        string? refusal = answer.Refusal;
        if (refusal is null)
            listener.Welcomes(this);
        else
            _ = tls?.Refuse(refusal);
        await HandshakeExchange.SendAsync(connection, output => HandshakeCodec.Write(answer, output), CancellationToken.None);
        if (refusal is not null)
        {
            if (listener.Unknown.MayBeJoining(other, answer))
                Interlocked.Increment(ref listener.Counters.RefusedConnections);
            else
                listener.Refused($"{Address} {refusal}", $"Refused a connection of {other.Node}: {refusal}");
            return null;
        }

        listener.Unknown.Forget(other.Node);
        _peer = new NodeId(other.Node);
        _hasAgreed = true;
        _life.HeardNow();
        return other;
    }

    private async Task ReceiveAllAsync(IConnection connection, ReceiveBuffer handshakeRest, Hello hello)
    {
        if (!await listener.TakeOverAsync(this, _peer, hello.Class))
            return;

        // Large objects must not delay a loop, and a busy loop must not delay heartbeats.
        if (hello.Class != MessageClass.Data && _plain.Readiness is { } loop)
        {
            _plain.Readiness = null;
            loop.Dispose();
            await Task.Yield();
        }

        using var buffer = new ReceiveBuffer(options.BufferBytesKept);
        buffer.Append(handshakeRest.Unread);
        const int ReadsPerTurn = 16;
        int readsWithoutWait = 0;
        long answeredAt = clock.GetTimestamp();
        while (true)
        {
            // On a slow link the peer's request waits behind its messages. It must not close a connection on which they still arrive.
            if (ReadFrames(buffer, out int frameBytes) || clock.GetElapsedTime(answeredAt) > 2 * options.PingInterval)
            {
                await connection.SendAsync(SignOfLife, CancellationToken.None);
                answeredAt = clock.GetTimestamp();
            }

            if (frameBytes > options.BufferBytesKept && buffer.MustMoveFor(frameBytes))
                await AwaitRoomAsync(frameBytes);
            ValueTask<bool> filling = buffer.FillAsync(connection, frameBytes, CancellationToken.None);
            readsWithoutWait = filling.IsCompleted ? (readsWithoutWait % ReadsPerTurn) + 1 : 0;
            if (!await filling)
                return;
            // A peer that sends faster than this node reads must not keep the thread that polls all sockets.
            if (readsWithoutWait == ReadsPerTurn)
                await Task.Yield();
            _life.HeardNow();
        }
    }

    // The peer's queue fills meanwhile, and drops what follows. The wait is bounded, because stored keys may fill the heap permanently.
    private async Task AwaitRoomAsync(int frameBytes)
    {
        for (long began = clock.GetTimestamp(); !HeapRoom.Admits(frameBytes) && clock.GetElapsedTime(began) < options.SilenceMax;)
        {
            await Task.Delay(RoomPause, clock);
            _life.HeardNow();
        }
    }

    // True when the peer requested a sign of life.
    private bool ReadFrames(ReceiveBuffer buffer, out int frameBytes)
    {
        bool wasAsked = false;
        try
        {
            while (FrameCodec.TryRead(buffer.Unread, options.FrameBytesMax, out frameBytes))
            {
                if (frameBytes == FrameCodec.HeaderBytes)
                    wasAsked = true;
                else
                    Sort(buffer.Unread[FrameCodec.HeaderBytes..frameBytes]);
                buffer.Consume(frameBytes);
            }
        }
        finally
        {
            // The messages before a broken frame are valid.
            for (int loop = 0; loop < _groups.Length; loop++)
                listener.Post(loop, _groups[loop]);
        }

        return wasAsked;
    }

    private void Sort(ReadOnlySpan<byte> body)
    {
        if (codec.IsPacked(body))
        {
            for (body = body[1..]; !body.IsEmpty;)
                Sort(codec.Unpack(_peer, ref body));
        }
        else if (codec.TryDecode(_peer, body, out Received received))
        {
            Sort(received);
        }
        else
        {
            Interlocked.Increment(ref listener.Counters.UnknownKinds);
        }
    }

    private void Sort(in Received received)
    {
        if (codec.RefusalOf(received, options.RingPartitions) is { } refusal)
        {
            listener.Unfit(_peer, refusal);
            return;
        }

        int loop = LoopRoute.Of(received.Role, received.Number, _groups.Length);
        if (loop != LoopRoute.Nowhere)
            _groups[loop].Add(new Delivery(received.Role, received.Number, received.Message));
        else
            listener.PostOutsideLoops(received);
    }

    private static byte[] MakeSignOfLife()
    {
        var frame = new byte[FrameCodec.HeaderBytes];
        FrameCodec.WriteHeader(frame, []);
        return frame;
    }
}
