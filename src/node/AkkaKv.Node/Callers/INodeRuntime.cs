using AkkaKv.Core.Kernel;
using AkkaKv.Node.Events;

namespace AkkaKv.Node.Callers;

/// <summary>The functions that the node's API needs from the host of its actors.</summary>
internal interface INodeRuntime
{
    /// <summary>Completes when the node has stopped: null when it was disposed, else why it stopped itself.</summary>
    Task<NodeFailure?> Stopped { get; }

    /// <summary>False when all callers are the server's own protocols.</summary>
    internal bool IsInProgram => true;

    /// <summary>The event loop on which the caller runs; the first one for any other thread.</summary>
    internal int CallerLoop => 0;

    /// <summary>Callers waiting for a reply now.</summary>
    int CallsWaiting { get; }

    /// <summary>The counters of the actors, by the number of the <see cref="Counter"/>.</summary>
    IReadOnlyList<long> CountedByActors { get; }

    /// <summary>Messages to and from peers that were dropped: a limit was reached, or their receiver cannot use them.</summary>
    long MessagesDropped { get; }

    /// <summary>A text for people: each unreachable peer and the reason. Empty when all are reachable.</summary>
    string PeerProblems { get; }

    /// <summary>Sends a message to an actor of this node, from outside of the actors.</summary>
    /// <returns>False when its inbox is full or the node has stopped. The caller then responds "busy".</returns>
    bool TryPost(Address to, Message message);

    /// <summary>Runs an actor's handler at once, for a caller that has got a reply on the thread of that actor.</summary>
    /// <returns>False on any other thread.</returns>
    /// <remarks>On a node with logs, any caller on that thread may do so between two handlers.</remarks>
    internal bool TryCall(Address to, Message message) => false;

    /// <summary>As <see cref="TryAsk"/>, but for the actors of logs it first tries <see cref="TryCall"/>.</summary>
    /// <param name="reply">It is complete on return if the handler has replied, so the caller continues before any other.</param>
    internal bool TryAskAtOnce<TState>(
        Address to, TState state, Func<TState, Address, Message> make, CancellationToken cancellation, out ValueTask<Message> reply) =>
        TryAsk(to, state, make, cancellation, out reply);

    /// <summary>As <see cref="TryPost"/>, but for the actors of logs it first tries <see cref="TryCall"/>.</summary>
    /// <param name="call">The number of the caller that waits for the reply; 0 for none.</param>
    internal bool TryPostAtOnce(Address to, Message message, ulong call = 0) => TryPost(to, message);

    /// <summary>
    /// Sends a request to an actor of this node. The request contains the address for the reply, which may come from any node.
    /// </summary>
    /// <param name="state">Given to <paramref name="makeRequest"/>, which can then be static.</param>
    /// <param name="reply">
    /// Must be awaited exactly once. Fails with <see cref="NodeStoppedException"/> or, when cancelled, with
    /// <see cref="OperationCanceledException"/>; it has no timeout, because the actors have theirs.
    /// </param>
    /// <returns>False when nothing was sent: too many callers wait, the inbox is full, or the node has stopped.</returns>
    bool TryAsk<TState>(
        Address to, TState state, Func<TState, Address, Message> makeRequest, CancellationToken cancellation, out ValueTask<Message> reply);
}
