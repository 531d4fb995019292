using System.Net;
using System.Net.Sockets;
using AkkaKv.Node.Connections;
using AkkaKv.Wire;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>Listens at the peer port of an empty node, before it founds a cluster alone. See ADR 78.</summary>
/// <remarks>The node knows no other member. But if it has lost its disk, the members of its former cluster keep dialling it.</remarks>
internal sealed class FormerPeers(string cluster, string self, IPEndPoint listen, NodeTls? tls)
{
    // A dialler pauses for at most 2 s, after an attempt of at most 2 s.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(4);

    private const int HandshakesMax = 64;

    /// <returns>The handshake of a member that expects this node; null when none has dialled.</returns>
    /// <exception cref="SocketException">The peer port cannot be taken.</exception>
    public async Task<Hello?> ListenAsync(CancellationToken cancellation)
    {
        using var socket = new Socket(listen.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        socket.Bind(listen);
        socket.Listen(HandshakesMax);
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        end.CancelAfter(Patience);
        Hello?[] heard = await Task.WhenAll(Enumerable.Range(0, HandshakesMax).Select(_ => AcceptAsync(socket, end)));
        cancellation.ThrowIfCancellationRequested();
        return Array.Find(heard, static hello => hello is not null);
    }

    private async Task<Hello?> AcceptAsync(Socket socket, CancellationTokenSource end)
    {
        while (!end.IsCancellationRequested)
        {
            Hello? hello = await TryReadAsync(socket, end.Token);
            if (hello is { ClusterId: not 0 } && hello.Cluster == cluster && hello.ExpectedPeer == self)
            {
                await end.CancelAsync();
                return hello;
            }
        }

        return null;
    }

    private async Task<Hello?> TryReadAsync(Socket socket, CancellationToken end)
    {
        try
        {
            using Socket accepted = await socket.AcceptAsync(end);
            using var buffer = new ReceiveBuffer(HandshakeCodec.BodyBytesMax);
            var plain = new SocketConnection(accepted);
            using TlsConnection? secured = tls?.Over(plain, new TlsOptions("peer"));
            if (secured is not null)
                await secured.OpenAsync(end);
            return await HandshakeExchange.ReceiveAsync(secured ?? (IConnection)plain, buffer, HandshakeCodec.ReadHello, end);
        }
        catch (Exception cause) when (SocketConnection.IsEnd(cause) || cause is WireFormatException or TimeoutException)
        {
            // The time is over, or the caller was no peer.
            return null;
        }
    }
}
