using AkkaKv.Core.Kernel;
using AkkaKv.Node.Events;
using AkkaKv.Node.Tracing;

namespace AkkaKv.Node.Callers;

/// <summary>The callers that wait for a reply, by number. Bounded; safe for several threads.</summary>
internal sealed class CallTable(int callsMax, bool runAsynchronously, ulong seed)
{
    /// <summary>The low bits of a call's number are its slot.</summary>
    public const int SlotsMax = 1 << SlotBits;

    private const int SlotBits = 24;

    private readonly Lock _gate = new();
    private readonly PendingCall?[] _calls = new PendingCall[callsMax];
    private readonly Stack<PendingCall> _free = new();

    // Starts at a random number above zero, so that a late reply to a request of an earlier process matches no caller.
    private ulong _nextGeneration = (new RandomSource(seed).NextUInt64() >> (SlotBits + 1)) + 1;
    private int _made;
    private bool _closed;

    /// <summary>Callers waiting now.</summary>
    public int Waiting
    {
        get
        {
            lock (_gate)
                return _made - _free.Count;
        }
    }

    /// <summary>Opens a call. Null when too many callers wait, or when the node has stopped.</summary>
    public PendingCall? TryOpen(out ulong number)
    {
        lock (_gate)
        {
            number = 0;
            if (_closed || (_free.Count == 0 && _made == _calls.Length))
                return null;
            if (!_free.TryPop(out PendingCall? call))
            {
                call = new PendingCall(this, _made, runAsynchronously);
                _calls[_made++] = call;
            }

            number = (_nextGeneration++ << SlotBits) | (uint)call.Slot;
            call.Open(number);
            return call;
        }
    }

    /// <summary>Implements <see cref="INodeRuntime.TryAsk"/> on a host that can post.</summary>
    /// <param name="caller">The number of the call among the node's callers.</param>
    public bool TryAsk<TState>(
        INodeRuntime host,
        Address to,
        Address caller,
        TState state,
        Func<TState, Address, Message> makeRequest,
        CancellationToken cancellation,
        out ValueTask<Message> reply,
        bool isAtOnce = false)
    {
        reply = default;
        PendingCall? call = TryOpen(out ulong number);
        if (call is null)
            return false;
        ValueTask<Message> task = call.Task;
        call.CancelWith( cancellation);
        Message request = RequestSpan.Attach(makeRequest(state, caller with { Number = number }));
        bool isPosted = isAtOnce ? host.TryPostAtOnce(to, request, number) : host.TryPost(to, request);

        // If something else has ended the call meanwhile, it has its result, and it can be reused only after it was awaited.
        if (!isPosted && call.TryWithdraw(number))
            return false;
        reply = task;
        return true;
    }

    /// <summary>Gives a caller its reply. Ignored when no caller waits under this number.</summary>
    public void Complete(ulong number, Message reply)
    {
        int slot = (int)(number & (SlotsMax - 1));
        if (slot < _calls.Length)
            Volatile.Read(ref _calls[slot])?.TryComplete(number, reply);
    }

    /// <summary>Fails all waiting callers, and refuses new calls.</summary>
    public void Close()
    {
        lock (_gate)
            _closed = true;
        for (int slot = 0; slot < _made; slot++)
        {
            if (_calls[slot] is { } call)
                call.TryFail(call.Number, new NodeStoppedException());
        }
    }

    public void Free(PendingCall call)
    {
        lock (_gate)
            _free.Push(call);
    }
}
