namespace AkkaKv.Listeners.Connections;

/// <summary>The limits on clients' connections.</summary>
/// <param name="ConnectionsMax">Open connections.</param>
/// <param name="DescriptorMax">
/// The highest file descriptor of a client's connection. The system uses the lowest free one, so a socket with the
/// number n means that at least n descriptors are in use.
/// </param>
internal sealed record ConnectionLimits(int ConnectionsMax, int DescriptorMax)
{
    /// <summary>Additional connections that serve only the operators' routes: a few probes and a few people.</summary>
    public const int ReservedMax = 16;

    /// <summary>Connections in their handshake or without a login: as many as the queue of the system delivers at once.</summary>
    public const int UnauthenticatedMax = 512;

    /// <summary>As many are accepted past the limits, because only a login entitles a client to the place of another one.</summary>
    public const int UnauthenticatedMin = ReservedMax / 2;

    /// <summary>The time for the handshake and the login. A burst of clients must fit into it on a busy node.</summary>
    public static readonly TimeSpan LoginTimeout = TimeSpan.FromSeconds(20);
}
