using System.Runtime.CompilerServices;

namespace AkkaKv.Redis.Scripting;

/// <summary>Threads for long scripts, so that endless ones take neither an event loop nor the thread pool. Idle threads end.</summary>
/// <remarks>A method that awaits this object continues on one of them.</remarks>
internal sealed class ScriptThreads(int threadsMax) : INotifyCompletion
{
    // For the deepest values and patterns that this folder allows.
    private const int StackBytes = 8 << 20;

    private static readonly TimeSpan IdleTimeout = TimeSpan.FromSeconds(30);

    // An interpreter has at most one continuation.
    private readonly Queue<Action> _waiting = new();
    private int _threads;
    private int _idle;

#pragma warning disable CA1822, MA0038, MA0041 // The compiler needs these on the instance.
    public bool IsCompleted => false;

    public void GetResult()
    {
    }
#pragma warning restore CA1822, MA0038, MA0041

    public ScriptThreads GetAwaiter() => this;

    public void OnCompleted(Action continuation)
    {
        lock (_waiting)
        {
            _waiting.Enqueue(continuation);
            if (_waiting.Count <= _idle)
                Monitor.Pulse(_waiting);
            else if (_threads < threadsMax)
                AddThread();
        }
    }

    private void AddThread()
    {
        try
        {
            new Thread(Serve, StackBytes) { IsBackground = true, Name = "akkakv-script" }.UnsafeStart();
            _threads++;
        }
        catch (OutOfMemoryException)
        {
            // The system has no thread left, and an exception of an awaiter would end the process.
            if (_threads == 0)
                _ = Task.Run(_waiting.Dequeue());
        }
    }

    private void Serve()
    {
        while (Take() is { } continuation)
            continuation();
    }

    private Action? Take()
    {
        lock (_waiting)
        {
            _idle++;
            for (bool isNeeded = true; isNeeded && _waiting.Count == 0;)
                isNeeded = Monitor.Wait(_waiting, IdleTimeout);
            _idle--;
            if (!_waiting.TryDequeue(out Action? continuation))
                _threads--;
            return continuation;
        }
    }
}
