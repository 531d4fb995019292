using System.Runtime.ExceptionServices;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;

namespace AkkaKv.Node.Loops;

/// <summary>Gives the callers of an event loop their replies. One that continues on the loop's thread may call its actors.</summary>
internal sealed class LoopCallers(LoopWorld world, ActorTable actors)
{
    // Set while this thread is between two handlers of that loop.
    [ThreadStatic]
    private static LoopCallers? s_completing;

    private readonly List<(ulong Call, Message Reply)> _replies = [];
    private ExceptionDispatchInfo? _failure;

    public void Add(ulong call, Message reply) => _replies.Add((call, reply));

    /// <summary>Comes last in a turn, so that peers, other loops and the disk have their work while the callers continue.</summary>
    public void Complete()
    {
        s_completing = this;
        for (int at = 0; at < _replies.Count; at++)
            world.Calls.Complete(_replies[at].Call, _replies[at].Reply);
        s_completing = null;
        _replies.Clear();
        _failure?.Throw();
    }

    /// <inheritdoc cref="INodeRuntime.TryCall"/>
    public bool TryCall(Address to, Message message)
    {
        if (s_completing != this || _failure is not null || actors.Find(to.Role, to.Number) is not { } cell)
            return false;
        try
        {
            actors.Handle(cell, message);
            return true;
        }
        catch (Exception cause)
        {
            // The loop throws it, so that it stops the node and not only this caller.
            _failure = ExceptionDispatchInfo.Capture(cause);
            return false;
        }
    }
}
