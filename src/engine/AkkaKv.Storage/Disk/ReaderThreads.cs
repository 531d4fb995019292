namespace AkkaKv.Storage.Disk;

/// <summary>Runs the reads that wait for the disk, so that no event loop does. Threads start when they are needed.</summary>
/// <remarks>The actors bound their reads, and so the queue. The thread pool would lend its threads to the disk too slowly.</remarks>
internal sealed class ReaderThreads
{
    // Enough reads at once to use the queue of a solid-state disk.
    private const int ThreadsMax = 16;

    private readonly Queue<Action> _reads = new();
    private int _threads;
    private int _idle;
    private bool _isStopped;

    public void Run(Action read)
    {
        lock (_reads)
        {
            _reads.Enqueue(read);
            Monitor.Pulse(_reads);
            if (_reads.Count <= _idle || _threads == ThreadsMax)
                return;
            _threads++;
        }

        new Thread(Work) { Name = "akkakv-store-reader", IsBackground = true }.Start();
    }

    /// <summary>Drops the reads that have not begun.</summary>
    public void Stop()
    {
        lock (_reads)
        {
            _isStopped = true;
            Monitor.PulseAll(_reads);
        }
    }

    private void Work()
    {
        while (Next() is { } read)
            read();
    }

    private Action? Next()
    {
        lock (_reads)
        {
            _idle++;
            while (_reads.Count == 0 && !_isStopped)
                Monitor.Wait(_reads);
            _idle--;
            return _isStopped ? null : _reads.Dequeue();
        }
    }
}
