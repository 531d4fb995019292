namespace AkkaKv.Cli.Bench;

/// <summary>The phase that the workers are in: warm-up, measurement or end.</summary>
/// <param name="operations">The measurement ends after this many operations; null for no limit.</param>
internal sealed class BenchPhase(int? operations = null)
{
    private readonly TaskCompletionSource _stopped = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _recording;
    private long _counted;

    public Task Stopped => _stopped.Task;

    public bool IsStopped => Stopped.IsCompleted;

    public void BecomeRecording() => _recording = true;

    public void BecomeStopped()
    {
        _recording = false;
        _stopped.TrySetResult();
    }

    /// <summary>Counts an operation that has ended. Returns false if it is not part of the measurement.</summary>
    public bool TryCount()
    {
        if (!_recording)
            return false;
        if (operations is null)
            return true;
        long counted = Interlocked.Increment(ref _counted);
        if (counted == operations)
            BecomeStopped();
        return counted <= operations;
    }
}
