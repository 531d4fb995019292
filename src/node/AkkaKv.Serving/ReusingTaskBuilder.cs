using System.Runtime.CompilerServices;

namespace AkkaKv.Serving;

#pragma warning disable CA1822 // The compiler calls the members of a builder on an instance.

/// <summary>Builds an async method that every request passes, without an allocation for each call.</summary>
/// <remarks>The runtime's pooling builder keeps one frame for each thread, but all connections of an event loop wait at once.</remarks>
internal struct ReusingTaskBuilder<TResult>
{
    private AsyncFrame<TResult>? _frame;
    private TResult _result;

    public readonly ValueTask<TResult> Task => _frame is null ? new(_result) : new(_frame, _frame.Version);

    public static ReusingTaskBuilder<TResult> Create() => default;

    public void SetResult(TResult result)
    {
        _result = result;
        _frame?.SetResult(result);
    }

    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => AsyncTaskMethodBuilder.Create().Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => ArgumentNullException.ThrowIfNull(machine);

    public void SetException(Exception failure) => (_frame ??= new()).SetException(failure);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.OnCompleted(AsyncFrame<TResult, TMachine>.Suspend(ref machine, ref _frame));

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.UnsafeOnCompleted(AsyncFrame<TResult, TMachine>.Suspend(ref machine, ref _frame));
}

/// <inheritdoc cref="ReusingTaskBuilder{TResult}"/>
internal struct ReusingTaskBuilder
{
    private AsyncFrame<bool>? _frame;

    public readonly ValueTask Task => _frame is null ? default : new(_frame, _frame.Version);

    public static ReusingTaskBuilder Create() => default;

    public readonly void SetResult() => _frame?.SetResult(true);

    public readonly void Start<TMachine>(ref TMachine machine)
        where TMachine : IAsyncStateMachine => AsyncTaskMethodBuilder.Create().Start(ref machine);

    public readonly void SetStateMachine(IAsyncStateMachine machine) => ArgumentNullException.ThrowIfNull(machine);

    public void SetException(Exception failure) => (_frame ??= new()).SetException(failure);

    public void AwaitOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : INotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.OnCompleted(AsyncFrame<bool, TMachine>.Suspend(ref machine, ref _frame));

    public void AwaitUnsafeOnCompleted<TAwaiter, TMachine>(ref TAwaiter awaiter, ref TMachine machine)
        where TAwaiter : ICriticalNotifyCompletion
        where TMachine : IAsyncStateMachine => awaiter.UnsafeOnCompleted(AsyncFrame<bool, TMachine>.Suspend(ref machine, ref _frame));
}
