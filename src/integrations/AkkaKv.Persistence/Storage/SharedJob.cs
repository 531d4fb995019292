namespace AkkaKv.Persistence.Storage;

/// <summary>Runs a job once at a time. The callers that arrive meanwhile share its next execution.</summary>
internal sealed class SharedJob(Func<Task> job, Scheduler scheduler)
{
    private readonly Lock _gate = new();
    private TaskCompletionSource? _next;
    private Task? _running;

    /// <summary>An execution that begins after this call.</summary>
    public Task NextAsync()
    {
        lock (_gate)
        {
            _next ??= new TaskCompletionSource(scheduler.Completion);
            if (_running is null)
                scheduler.Start(RunAsync);
            _running ??= _next.Task;
            return _next.Task;
        }
    }

    /// <summary>The running execution, or else a new one.</summary>
    public Task JoinAsync()
    {
        lock (_gate)
            return _running is { IsCompleted: false } running ? running : NextAsync();
    }

    private TaskCompletionSource? Take()
    {
        lock (_gate)
        {
            (TaskCompletionSource? taken, _running, _next) = (_next, _next?.Task, null);
            return taken;
        }
    }

    private async Task RunAsync()
    {
        while (Take() is { } callers)
        {
            Task execution = job();
            await execution.WithoutThrowing();
            callers.SetFromTask(execution);
        }
    }
}
