using System.Net;
using System.Net.Sockets;
using AkkaKv.Api.Sockets;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Options;
using AkkaKv.Wire;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>Exchanges one handshake with a member, before this node runs.</summary>
internal static class PeerProbe
{
    /// <returns>What the member says of itself, also if it refuses this node; null when none answers in time.</returns>
    public static async Task<Hello?> AskAsync(PeerEndpoint peer, RuntimeOptions options, NodeTls? tls)
    {
        try
        {
            using var deadline = new CancellationTokenSource(options.ConnectTimeout);
            using var buffer = new ReceiveBuffer(HandshakeCodec.BodyBytesMax);
            var dialler = new SocketDialler(TimeProvider.System);
            using Socket socket = await dialler.ConnectAsync(new DnsEndPoint(peer.Host, peer.Port), deadline.Token);
            var plain = new SocketConnection(socket);
            using TlsConnection? secured = tls?.Over(plain, new TlsOptions("peer") { IsDialled = true, Node = peer.Node.Name });
            if (secured is not null)
                await secured.OpenAsync(deadline.Token);
            IConnection connection = secured ?? (IConnection)plain;
            Hello own = new PeerTable { ClusterId = options.ClusterId }.HelloTo(peer.Node.Name, MessageClass.Bulk, options);
            await HandshakeExchange.SendAsync(connection, output => HandshakeCodec.Write(own, output), deadline.Token);
            return (await HandshakeExchange.ReceiveAsync(connection, buffer, HandshakeCodec.ReadAnswer, deadline.Token)).Hello;
        }
        catch (Exception cause) when (SocketConnection.IsEnd(cause) || cause is WireFormatException or TimeoutException)
        {
            // The dialler of the running node reports why a member is out of reach.
            return null;
        }
    }
}
