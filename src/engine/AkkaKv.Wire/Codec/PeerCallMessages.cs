using AkkaKv.Core.Gateway;

namespace AkkaKv.Wire.Codec;

/// <summary>The bounds of calls between the facades of nodes.</summary>
internal static class PeerCallMessages
{
    private const int HostCharsMax = 255;

    [Checks]
    public static void Check(PeerEndpointResponse endpoint)
    {
        Fields.TextOf(endpoint.Host, HostCharsMax, "a host has at most 255 characters");
        Fields.Require(endpoint.Port <= ushort.MaxValue, "a port is 0 to 65535", endpoint.Port);
    }
}
