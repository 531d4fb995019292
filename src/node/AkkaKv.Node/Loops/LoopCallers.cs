using System.Runtime.ExceptionServices;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;

namespace AkkaKv.Node.Loops;

/// <summary>Gives the callers of an event loop their replies. One that continues on the loop's thread may call its actors.</summary>
/// <param name="handle">Runs one handler.</param>
internal sealed class LoopCallers(LoopWorld world, ActorTable actors, Action<ActorCell, Message> handle)
{
    // Set while the callers on this thread may call the actors of that loop.
    [ThreadStatic]
    private static LoopCallers? s_open;

    private readonly List<(ulong Call, Message Reply)> _replies = [];
    private ExceptionDispatchInfo? _failure;
    private bool _isAlwaysOpen;

    /// <summary>The event loop whose actors the present thread may call; 0 for none.</summary>
    public static int OpenLoop => s_open?.Loop ?? 0;

    /// <summary>A call has run a handler, whose messages and writes leave only at the end of a turn.</summary>
    public bool NeedsTurn { get; set; }

    private int Loop => actors.Loop;

    /// <summary>Lets all callers on this thread call, such as the readers of sockets. The loop's own thread does that.</summary>
    public void OpenPermanently() => (s_open, _isAlwaysOpen) = (this, true);

    public void Add(ulong call, Message reply) => _replies.Add((call, reply));

    /// <summary>Comes last in a turn, so that peers, other loops and the disk have their work while the callers continue.</summary>
    public void Complete()
    {
        s_open = this;
        for (int at = 0; at < _replies.Count; at++)
            world.Calls.Complete(_replies[at].Call, _replies[at].Reply);
        s_open = _isAlwaysOpen ? this : null;
        _replies.Clear();
        _failure?.Throw();
    }

    /// <inheritdoc cref="INodeRuntime.TryCall"/>
    /// <param name="call">A caller that gets its reply at once, if the handler sends it; 0 for none.</param>
    public bool TryCall(Address to, Message message, ulong call = 0)
    {
        if (s_open != this || _failure is not null || actors.Current is not null || actors.Find(to.Role, to.Number) is not { } cell)
            return false;
        int earlier = _replies.Count;
        if (_isAlwaysOpen)
            (actors.NowTicks, NeedsTurn) = (world.NowTicks(), true);
        try
        {
            handle(cell, message);
        }
        catch (Exception cause)
        {
            // The loop throws it, so that it stops the node and not only this caller.
            _failure = ExceptionDispatchInfo.Capture(cause);
            return false;
        }

        // The reply stays in the list, because a call ignores a second one.
        for (int at = earlier; call != 0 && at < _replies.Count; at++)
        {
            if (_replies[at].Call == call)
                world.Calls.Complete(call, _replies[at].Reply);
        }

        return true;
    }
}
