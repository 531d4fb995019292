namespace AkkaKv.Api.Strong;

/// <summary>How a lock is taken and held.</summary>
public sealed record LockOptions
{
    /// <summary>
    /// How long the lock outlives a holder that has died; at most one hour. A quarter of it must be enough for a request.
    /// </summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The time after which no further attempt begins. Zero tries once; null waits until the call is cancelled.</summary>
    public TimeSpan? Wait { get; init; }

    /// <summary>Shows others who holds the lock. A random part is added. Default: the machine's name and the process id.</summary>
    public string Label { get; init; } = $"{Environment.MachineName}:{Environment.ProcessId}";

    /// <summary>Receives the reason for the wait, whenever it changes.</summary>
    public Action<string>? OnWaiting { get; init; }
}
