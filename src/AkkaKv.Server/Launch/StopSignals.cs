using System.Runtime.InteropServices;

namespace AkkaKv.Server.Launch;

/// <summary>
/// SIGTERM, SIGINT and SIGQUIT for a node. The first signal requests a clean stop, the second
/// stops the node immediately.
/// </summary>
internal sealed class StopSignals : IDisposable
{
    private readonly TaskCompletionSource first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly CancellationTokenSource second = new();
    private readonly PosixSignalRegistration[] registrations;
    private int count;

    public StopSignals() => registrations = Array.ConvertAll(
        [PosixSignal.SIGTERM, PosixSignal.SIGINT, PosixSignal.SIGQUIT], signal => PosixSignalRegistration.Create(signal, Take));

    /// <summary>Completes at the first signal.</summary>
    public Task First => first.Task;

    /// <summary>Cancelled at the second.</summary>
    public CancellationToken Second => second.Token;

    public void Dispose()
    {
        foreach (PosixSignalRegistration registration in registrations)
            registration.Dispose();
        second.Dispose();
    }

    private void Take(PosixSignalContext context)
    {
        context.Cancel = true;
        if (Interlocked.Increment(ref count) == 1)
            first.TrySetResult();
        else
            second.Cancel();
    }
}
