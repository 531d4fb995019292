using System.Net;
using System.Net.Sockets;
using AkkaKv.Api.Sockets;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Options;
using AkkaKv.Wire;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Frames;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>
/// Keeps one connection to one peer open. When it breaks, it waits and dials again. The peer answers each
/// sign of life with another one, and sends nothing else on this connection.
/// </summary>
internal sealed class PeerDialler(
    PeerLink link, MessageClass group, PeerTable peers, RuntimeOptions options, RuntimeHooks hooks, IMessageCodec codec, TimeProvider clock,
    ulong seed)
{
    private readonly RandomSource _random = new(seed);

    // When this node started, or when the peer closed its connection: the peer may now be away for a moment. Null once it was reached.
    private long? _mayBeAwaySince = clock.GetTimestamp();

    public async Task RunAsync(CancellationToken stop)
    {
        int failures = 0;
        while (!stop.IsCancellationRequested)
        {
            Task dialNow = link.DialNow;
            if (link.Endpoint.Port != 0 && await TryConnectAndCarryAsync(stop))
                failures = 0;
            if (!stop.IsCancellationRequested)
                await WaitAsync(failures++, dialNow, stop);
        }
    }

    // True when the connection was open, no matter how it ended.
    private async Task<bool> TryConnectAndCarryAsync(CancellationToken stop)
    {
        using var buffer = new ReceiveBuffer(HandshakeCodec.BodyBytesMax);
        bool stood = false;
        try
        {
            // A process without free file descriptors gets no socket. This passes, like any fault of the network.
            var dialler = new SocketDialler(clock) { Open = hooks.OpenSocket };
            using var deadline = new CancellationTokenSource(options.ConnectTimeout, clock);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(stop, deadline.Token);
            using Socket socket = await dialler.ConnectAsync(new DnsEndPoint(link.Endpoint.Host, link.Endpoint.Port), either.Token);
            var plain = new SocketConnection(socket);
            using TlsConnection? tls = hooks.Tls?.Over(plain, new TlsOptions("peer") { IsDialled = true, Node = link.Node.Name });
            if (tls is not null)
                await tls.OpenAsync(either.Token);
            IConnection connection = tls is null ? plain : tls;
            ulong process = await AgreeAsync(connection, buffer, either.Token);
            stood = true;
            _mayBeAwaySince = null;
            await CarryAsync(connection, process, buffer, stop);
        }
        catch (Exception cause) when (IsOfTheNetwork(cause))
        {
            if (stood && IsClosedByPeer(cause))
                _mayBeAwaySince = clock.GetTimestamp();
            if (!stop.IsCancellationRequested)
            {
                Interlocked.Increment(ref link.Counters.ConnectionsFailed);
                link.Trouble(group, TextOf(cause), IsExpected(cause));
            }
        }

        return stood;
    }

    // Returns the number of the peer's process.
    private async Task<ulong> AgreeAsync(IConnection connection, ReceiveBuffer buffer, CancellationToken deadline)
    {
        Hello own = peers.HelloTo(link.Node.Name, group, options);
        await HandshakeExchange.SendAsync(connection, output => HandshakeCodec.Write(own, output), deadline);
        HelloAnswer answer = await HandshakeExchange.ReceiveAsync(connection, buffer, HandshakeCodec.ReadAnswer, deadline);
        peers.Met(answer.Hello.ClusterId);
        bool disowns = UnknownPeers.IsOfSameCluster(own, answer) || UnknownPeers.IsLateFounder(own, answer);
        peers.Answered(link.Node.Name, disowns, hooks.RemovalChanged);
        ThrowIfShutOut();
        string? refusal = answer.Refusal ?? own.RefusalOf(answer.Hello);
        if (refusal is not null)
            throw UnknownPeers.IsOfSameCluster(own, answer) ? new PeerClosedException(refusal) : new WireFormatException(refusal);
        return answer.Hello.Process;
    }

    private void ThrowIfShutOut()
    {
        if (peers.IsShutOut)
            throw new WireFormatException(Hello.FoundedWithout(options.Self.Name));
    }

    private async Task CarryAsync(IConnection connection, ulong process, ReceiveBuffer buffer, CancellationToken stop)
    {
        var sender = new PeerSender(connection, group, options, codec, link.Counters, peers.UnsentOf(group), clock);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var life = new Liveness(options.PingInterval);
        link.Up(group, sender, process);
        Task watching = WatchAsync(sender, life, ended.Token);
        Task reading = ReadSignsOfLifeAsync(connection, buffer, life, ended.Token);
        try
        {
            // Another dialler may have closed all connections just before this one was up.
            ThrowIfShutOut();
            await await Task.WhenAny(watching, reading);
        }
        catch (Exception cause) when (IsOfTheNetwork(cause) && sender.Failure is { } failure && IsClosedByPeer(failure))
        {
            // A write noticed the end first and closed the socket, so the read was only aborted.
            throw new PeerClosedException($"{link.Node} closed the connection.");
        }
        finally
        {
            link.Down(group);
            sender.Dispose();
            await ended.CancelAsync();
            await Task.WhenAll(watching, reading).ContinueWith(static _ => { }, TaskScheduler.Default);
        }
    }

    private async Task ReadSignsOfLifeAsync(IConnection connection, ReceiveBuffer buffer, Liveness life, CancellationToken ended)
    {
        while (true)
        {
            while (FrameCodec.TryRead(buffer.Unread, bodyBytesMax: 0, out int frameBytes))
                buffer.Consume(frameBytes);
            if (!await buffer.FillAsync(connection, FrameCodec.HeaderBytes, ended))
                throw new PeerClosedException($"{link.Node} closed the connection.");
            life.HeardNow();
        }
    }

    private async Task WatchAsync(PeerSender sender, Liveness life, CancellationToken ended)
    {
        using var timer = new PeriodicTimer(options.PingInterval, clock);
        long lastTick = clock.GetTimestamp();
        while (await timer.WaitForNextTickAsync(ended))
        {
            // A write that makes progress is also a sign of life, because the answer to a ping may wait behind a large batch.
            if (sender.IsBusy && sender.ProgressAt > lastTick)
                life.HeardNow();
            lastTick = clock.GetTimestamp();
            TimeSpan silence = life.Tick();
            if (silence > options.SilenceMax)
            {
                throw new TimeoutException(
                    $"{link.Node} showed no sign of life for {silence.TotalSeconds:F1} s; the limit is "
                        + $"{options.SilenceMax.TotalSeconds:F1} s.");
            }

            link.ReportDrops();
            sender.Ping();
        }
    }

    private async Task WaitAsync(int failures, Task dialNow, CancellationToken stop)
    {
        double doubled = options.BackoffFirst.TotalMilliseconds * Math.Pow(2, Math.Min(failures, 30));
        double millis = Math.Min(doubled, options.BackoffMax.TotalMilliseconds) * (0.5 + (_random.NextDouble() / 2));
        using var either = CancellationTokenSource.CreateLinkedTokenSource(stop);
        await Task.WhenAny(Task.Delay(TimeSpan.FromMilliseconds(millis), clock, either.Token), dialNow);
        await either.CancelAsync();
    }

    private static bool IsOfTheNetwork(Exception cause) =>
        SocketConnection.IsEnd(cause) || cause is WireFormatException or PeerClosedException or TimeoutException;

    // The operating system closes the connections of a process that ends.
    private static bool IsClosedByPeer(Exception cause) => cause
        is PeerClosedException
        or SocketException
        {
            SocketErrorCode: SocketError.ConnectionReset or SocketError.ConnectionAborted or SocketError.Shutdown,
        };

    // Nodes often start together, and a restart closes the connections. So a peer that is away for a moment is not logged.
    private bool IsExpected(Exception cause) => _mayBeAwaySince is { } since
        && (IsClosedByPeer(cause) || cause is SocketException { SocketErrorCode: SocketError.ConnectionRefused })
        && clock.GetElapsedTime(since) < options.PeerStartMax;

    private string TextOf(Exception cause) => cause switch
    {
        OperationCanceledException =>
            $"no agreement within {options.ConnectTimeout.TotalSeconds:F1} s at {link.Endpoint.Host}:{link.Endpoint.Port}.",
        SocketException => $"{link.Endpoint.Host}:{link.Endpoint.Port}: {cause.Message}.",
        _ => cause.Message,
    };
}

/// <summary>The peer closed a connection in the regular way, or because it has not learned of this node's join.</summary>
internal sealed class PeerClosedException(string message) : Exception(message);
