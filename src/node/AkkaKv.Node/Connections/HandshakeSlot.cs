using System.Runtime.CompilerServices;

namespace AkkaKv.Node.Connections;

/// <summary>
/// Moves the cryptography of one handshake to the thread pool, away from the threads that poll sockets. The handshake leaves its slot
/// while it waits for bytes, so a silent stranger holds none.
/// </summary>
/// <param name="slots">Limits the handshakes that compute at the same time; null for one that no stranger has started.</param>
internal sealed class HandshakeSlot(SemaphoreSlim? slots)
{
    private Task? _entry;

    public ConfiguredTaskAwaitable EnterAsync(CancellationToken cancellation)
    {
        _entry = slots?.WaitAsync(cancellation);
        return (_entry ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
    }

    public void Leave()
    {
        if (_entry is { IsCompletedSuccessfully: true })
            slots?.Release();
        _entry = null;
    }
}
