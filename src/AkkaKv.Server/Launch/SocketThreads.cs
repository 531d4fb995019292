namespace AkkaKv.Server.Launch;

/// <summary>Chooses the threads that run the continuations of socket operations, and their buffers.</summary>
internal static class SocketThreads
{
    private const string InlineCompletions = "DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS";
    private const string ThreadCount = "DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT";
    private const string DotNettyAllocator = "io.netty.allocator.type";

    /// <summary>
    /// Runs continuations on the thread that polls the sockets, instead of on the thread pool. The runtime's only switch for this
    /// is an environment variable, which it reads at the first socket, so call this method earlier. An existing variable is not changed.
    /// </summary>
    /// <remarks>
    /// The continuations parse a request or distribute a peer's frames to inboxes. They take microseconds and never block, so
    /// waking another thread would cost more than the work.
    /// </remarks>
    public static void Prefer() => SetDefault(InlineCompletions, "1");

    /// <summary>
    /// Keeps Akka.Remote from taking 16 MiB for each thread that has ever served an inbound connection. Its setting
    /// <c>enable-pooling</c> does not reach these connections, so the node's memory would grow as peers reconnect.
    /// </summary>
    public static void AvoidBufferPools() => SetDefault(DotNettyAllocator, "unpooled");

    /// <summary>
    /// Divides the cores among the socket threads of the nodes, which inherit the environment. By default each node has one for
    /// each core.
    /// </summary>
    public static void ShareAmong(int nodes) => SetDefault(ThreadCount, LoopsOfEach(nodes).ToString());

    /// <summary>The number of event loops and of socket threads for each node, when this many nodes run on the machine.</summary>
    public static int LoopsOfEach(int nodes) => Math.Max(1, Environment.ProcessorCount / nodes);

    private static void SetDefault(string name, string value)
    {
        if (Environment.GetEnvironmentVariable(name) is null)
            Environment.SetEnvironmentVariable(name, value);
    }
}
