using System.Runtime.CompilerServices;
using AkkaKv.Commands.Protocol;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Redis.Execution;

/// <summary>Bytes of a client that the node holds, counted in the same budget as the bodies of HTTP requests.</summary>
/// <param name="lasting">For bytes that a client may keep without a time limit: their sum, which gets a quarter of the budget.</param>
internal sealed class RequestMemory(RequestGate gate, StrongBox<long>? lasting = null) : IDisposable
{
    /// <summary>So many bytes of a connection's input are not counted. The number of connections bounds them.</summary>
    public const int UncountedBytes = 96 << 10;

    public long Bytes { get; private set; }

    /// <exception cref="RedisException">The budget has no space.</exception>
    public void Resize(long bytes)
    {
        if (!TryResize(bytes))
            throw RedisException.Of(gate.TooManyBytes());
    }

    public bool TryResize(long bytes)
    {
        long more = bytes - Bytes;
        if (more < 0)
            gate.Release(-more);
        else if (more > 0 && (lasting?.Value + more > gate.Limits.RequestBytesInFlightMax / 4 || !gate.TryReserve(more, bytes)))
            return false;
        if (lasting is not null)
            Interlocked.Add(ref lasting.Value, more);
        Bytes = bytes;
        return true;
    }

    public void Dispose() => Resize(0);
}
