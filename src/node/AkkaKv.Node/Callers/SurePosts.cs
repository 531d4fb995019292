using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Callers;

/// <summary>Sends the messages that a full inbox must not drop.</summary>
internal static class SurePosts
{
    /// <summary>Ends when the actor's inbox has the message, or the node has stopped.</summary>
    public static async Task PostAsync(this INodeRuntime runtime, Address to, Message message)
    {
        while (!runtime.TryPost(to, message) && !runtime.Stopped.IsCompleted)
            await PauseAsync();
    }

    /// <summary>The same through <see cref="INodeRuntime.TryPostAtOnce"/>.</summary>
    public static Task PostAtOnceAsync(this INodeRuntime runtime, Address to, Message message) =>
        runtime.TryPostAtOnce(to, message) ? Task.CompletedTask : runtime.PostAsync(to, message);

    /// <summary>Gives a full inbox time to empty.</summary>
    public static Task PauseAsync() => Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System);
}
