using Akka.Persistence;
using AkkaKv.Persistence.Storage;

namespace AkkaKv.Persistence;

/// <summary>Whether an actor could recover now. Akka's own check looks only at a circuit breaker, which these plugins never open.</summary>
/// <remarks>The read waits during an outage.</remarks>
internal sealed class PluginHealth(JournalBucket bucket, Func<string?> warning, Func<Task> read)
{
    // Above the timeout of one request, so that the result names its cause.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    private readonly Lock _lock = new();

    // The checks of an outage share it.
    private Task _reading = Task.CompletedTask;

    public async Task<PersistenceHealthCheckResult> CheckAsync(CancellationToken cancellation)
    {
        Task reading;
        lock (_lock)
            reading = _reading = _reading.IsCompleted ? read() : _reading;
        await reading.WaitAsync(Patience, bucket.Clock, cancellation).WithoutThrowing();
        if (reading.IsCompletedSuccessfully)
            return warning() is { } text ? new(PersistenceHealthStatus.Degraded, text) : new(PersistenceHealthStatus.Healthy, "OK.");
        Exception? failure = reading.Exception?.InnerException;
        string cause = failure?.Message ?? bucket.LastError?.Detail ?? $"No node has responded within {Patience.TotalSeconds} s.";
        return new(PersistenceHealthStatus.Unhealthy, $"The journal cannot be read. {cause}", failure);
    }
}
