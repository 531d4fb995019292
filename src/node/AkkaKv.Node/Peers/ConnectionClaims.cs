using System.Net;
using System.Net.Sockets;
using AkkaKv.Node.Connections;
using AkkaKv.Node.Options;

namespace AkkaKv.Node.Peers;

/// <summary>
/// Decides between two connections that claim to come from one peer. Usually the peer has reconnected before this node noticed that
/// the old connection is dead. But any program that reaches the port may claim a name, and must not displace the peer at will: a
/// connection from the member's configured address stays when the other one comes from elsewhere.
/// </summary>
/// <remarks>This is no authentication: a program on the member's own machine has the same address.</remarks>
internal static class ConnectionClaims
{
    /// <returns>True when the new connection takes the place of the old one.</returns>
    public static async Task<bool> MayReplaceAsync(
        InboundConnection old, InboundConnection next, PeerEndpoint member, RuntimeOptions options)
    {
        if (Equals(old.Address, next.Address))
            return true;
        IPAddress[] known = await AddressesOf(member.Host, options.ConnectTimeout);
        return known.Contains(next.Address) || !known.Contains(old.Address);
    }

    // Without a result of the name lookup neither address is known. Then the newer connection wins, as it does behind a proxy.
    private static async Task<IPAddress[]> AddressesOf(string host, TimeSpan timeout)
    {
        try
        {
            using var deadline = new CancellationTokenSource(timeout);
            IPAddress[] addresses = await Dns.GetHostAddressesAsync(host, deadline.Token);
            return Array.ConvertAll(addresses, SocketConnection.Plain);
        }
        catch (Exception cause) when (cause is SocketException or OperationCanceledException or ArgumentException)
        {
            return [];
        }
    }
}
