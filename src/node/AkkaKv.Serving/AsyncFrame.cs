using System.Runtime.CompilerServices;
using System.Threading.Tasks.Sources;

namespace AkkaKv.Serving;

/// <summary>A call of an async method that has had to wait. It is reused once its result is read.</summary>
internal class AsyncFrame<TResult> : IValueTaskSource<TResult>, IValueTaskSource
{
    private ManualResetValueTaskSourceCore<TResult> _core;

    public short Version => _core.Version;

    public void SetResult(TResult result) => _core.SetResult(result);

    public void SetException(Exception failure) => _core.SetException(failure);

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    // A frame that has failed is left to the garbage collector.
    public TResult GetResult(short token)
    {
        TResult result = _core.GetResult(token);
        _core.Reset();
        Free();
        return result;
    }

    void IValueTaskSource.GetResult(short token) => GetResult(token);

    protected virtual void Free()
    {
    }
}

/// <inheritdoc/>
internal sealed class AsyncFrame<TResult, TMachine> : AsyncFrame<TResult>
    where TMachine : IAsyncStateMachine
{
    private const int FreeMax = 256;

    [ThreadStatic]
    private static Stack<AsyncFrame<TResult, TMachine>>? s_free;

    private readonly Action _resume;
    private TMachine? _machine;
    private ExecutionContext? _context;

    private AsyncFrame() => _resume = Resume;

    /// <summary>Moves the method into a frame at its first wait.</summary>
    /// <param name="field">A field within the machine, so it is set before the machine is copied.</param>
    /// <returns>The continuation.</returns>
    public static Action Suspend(ref TMachine machine, ref AsyncFrame<TResult>? field)
    {
        if (field is not AsyncFrame<TResult, TMachine> frame)
        {
            field = frame = s_free is { Count: > 0 } free ? free.Pop() : new();
            frame._machine = machine;
        }

        frame._context = ExecutionContext.Capture();
        return frame._resume;
    }

    protected override void Free()
    {
        _machine = default;
        _context = null;
        if ((s_free ??= new()) is { Count: < FreeMax } free)
            free.Push(this);
    }

    private void Resume()
    {
        if (_context is null)
            _machine!.MoveNext();
        else
            ExecutionContext.Run(_context, static frame => ((AsyncFrame<TResult, TMachine>)frame!)._machine!.MoveNext(), this);
    }
}
