namespace AkkaKv.Persistence;

/// <summary>Runs the writes of each persistence id in order, and lets a restarted actor wait for those of its predecessor.</summary>
internal sealed class WriteQueues
{
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task> _last = [];

    /// <summary>Completes when the present writes have ended, however they end.</summary>
    public Task WhenIdle(string persistenceId)
    {
        lock (_gate)
            return _last.GetValueOrDefault(persistenceId, Task.CompletedTask);
    }

    public async Task RunAsync(string persistenceId, Func<Task> write)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before;
        lock (_gate)
        {
            before = WhenIdle(persistenceId);
            _last[persistenceId] = done.Task;
        }

        try
        {
            await before;
            await write();
        }
        finally
        {
            lock (_gate)
            {
                if (_last[persistenceId] == done.Task)
                    _last.Remove(persistenceId);
            }

            done.SetResult();
        }
    }
}
