using System.Threading.Tasks.Sources;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Callers;

/// <summary>
/// One caller that waits for a reply. Reused for another caller after its result was read.
/// </summary>
/// <remarks>
/// The number is the call's generation above and its slot below. The thread that moves <c>_open</c> from that number to 0
/// may set the result: so exactly one of a reply, a cancellation and the end of the node wins, and a late one finds the
/// next call's number and does nothing.
/// </remarks>
internal sealed class PendingCall(CallTable table, int slot, bool runAsynchronously) : IValueTaskSource<Message>
{
    private ManualResetValueTaskSourceCore<Message> _core = new() { RunContinuationsAsynchronously = runAsynchronously };
    private CancellationTokenRegistration _registration;
    private CancellationToken _cancellation;
    private ulong _open;

    public int Slot { get; } = slot;

    public ulong Number => Volatile.Read(ref _open);

    public ValueTask<Message> Task => new(this, _core.Version);

    public void Open(ulong number) => Volatile.Write(ref _open, number);

    public void CancelWith(CancellationToken cancellation)
    {
        if (!cancellation.CanBeCanceled)
            return;
        _cancellation = cancellation;
        _registration = cancellation.UnsafeRegister(static call => ((PendingCall)call!).OnCancelled(), this);
    }

    public bool TryComplete(ulong number, Message reply)
    {
        if (number == 0 || Interlocked.CompareExchange(ref _open, 0, number) != number)
            return false;
        _core.SetResult(reply);
        return true;
    }

    public bool TryFail(ulong number, Exception cause)
    {
        if (number == 0 || Interlocked.CompareExchange(ref _open, 0, number) != number)
            return false;
        _core.SetException(cause);
        return true;
    }

    /// <summary>Cancels the call when its request was refused. False when something else ended it first.</summary>
    public bool TryWithdraw(ulong number)
    {
        if (Interlocked.CompareExchange(ref _open, 0, number) != number)
            return false;
        Recycle();
        return true;
    }

    public Message GetResult(short token)
    {
        // Also throws for a token of an earlier call. A caller that asks too early or twice must not return a call to
        // the table that is still open or already belongs to another caller.
        if (_core.GetStatus(token) == ValueTaskSourceStatus.Pending)
            throw new InvalidOperationException("A reply must be awaited, exactly once. This one has not arrived yet.");
        try
        {
            return _core.GetResult(token);
        }
        finally
        {
            Recycle();
        }
    }

    public ValueTaskSourceStatus GetStatus(short token) => _core.GetStatus(token);

    public void OnCompleted(Action<object?> continuation, object? state, short token, ValueTaskSourceOnCompletedFlags flags) =>
        _core.OnCompleted(continuation, state, token, flags);

    // It may run late, for an earlier caller. The number is read first, so the token is never that of an earlier one than the number.
    private void OnCancelled()
    {
        ulong number = Number;
        if (_cancellation is { IsCancellationRequested: true } token)
            TryFail(number, new OperationCanceledException(token));
    }

    private void Recycle()
    {
        // Unregister does not wait for a cancellation that runs.
        _registration.Unregister();
        (_registration, _cancellation) = (default, default);
        _core.Reset();
        table.Free(this);
    }
}
