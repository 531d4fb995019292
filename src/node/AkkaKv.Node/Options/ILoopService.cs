using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Options;

/// <summary>
/// Something that is not an actor behind an actor's address: the store at <see cref="ActorRole.Store"/>. Each loop has
/// its own, and every method is called on the loop's thread only.
/// </summary>
internal interface ILoopService
{
    /// <summary>Handles a message of an actor of this loop. Messages arrive in the order in which they were sent.</summary>
    void Deliver(Message message);

    /// <summary>Handles a completion that another thread posted through <see cref="LoopPort.PostCompletion"/>.</summary>
    void Complete(object completion);

    /// <summary>Called once per turn, after its handlers: sends the collected work of the turn as one batch.</summary>
    void EndTurn();
}

/// <summary>The functions of a loop that its service may call.</summary>
/// <param name="Loop">The loop's number, from 0.</param>
/// <param name="Send">Sends a message as an actor of the loop does. Only on the loop's thread.</param>
/// <param name="PostCompletion">
/// Hands an object to <see cref="ILoopService.Complete"/>; from any thread. Never refused by the inbox bound, for what
/// completes was bounded when it started; ignored once the loop has stopped.
/// </param>
internal sealed record LoopPort(int Loop, Action<Address, Message> Send, Action<object> PostCompletion);
