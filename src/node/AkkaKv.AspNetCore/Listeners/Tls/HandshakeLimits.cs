using AkkaKv.Listeners.Connections;
using AkkaKv.Security.Logins;

namespace AkkaKv.Listeners.Tls;

/// <summary>
/// Bounds the work for TLS handshakes. A replayed ClientHello costs its sender nothing, and the node a key exchange and a signature. A
/// client that completes the handshake has done a key exchange itself, so only the others count against their source.
/// </summary>
internal sealed class HandshakeLimits(TimeProvider clock) : IDisposable
{
    /// <summary>Pending and abandoned handshakes of one source at once: the largest burst of clients, and some failures.</summary>
    public const int UnfinishedMax = ConnectionLimits.UnauthenticatedMax + 128;

    /// <summary>The time after which a source may abandon one more.</summary>
    public static readonly TimeSpan AbandonedInterval = TimeSpan.FromMilliseconds(50);

    public AttemptLimiter Unfinished { get; } = new(UnfinishedMax, AbandonedInterval, clock);

    /// <summary>A handshake holds one while it computes, but not while it waits for its client.</summary>
    public SemaphoreSlim Cores { get; } = new(Math.Max(1, Environment.ProcessorCount / 2));

    public void Dispose() => Cores.Dispose();
}
