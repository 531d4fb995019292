namespace AkkaKv.Persistence;

/// <summary>Runs the writes of each persistence id or actor in order, and lets a restarted actor wait for its predecessor.</summary>
internal sealed class WriteQueues<TKey>
    where TKey : notnull
{
    private readonly Lock _gate = new();
    private readonly Dictionary<TKey, Task> _last = [];

    /// <summary>Completes when the present writes have ended, however they end.</summary>
    public Task WhenIdle(TKey key)
    {
        lock (_gate)
            return _last.GetValueOrDefault(key, Task.CompletedTask);
    }

    public async Task RunAsync(TKey key, Func<Task> write)
    {
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        Task before;
        lock (_gate)
        {
            before = WhenIdle(key);
            _last[key] = done.Task;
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
                if (_last[key] == done.Task)
                    _last.Remove(key);
            }

            done.SetResult();
        }
    }
}
