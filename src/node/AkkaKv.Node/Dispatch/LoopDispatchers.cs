using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using AkkaKv.Node.Loops;

namespace AkkaKv.Node.Dispatch;

/// <summary>The Akka dispatchers of a node's event loops: <c>akkakv.loop-0</c> and so on.</summary>
internal static class LoopDispatchers
{
    /// <summary>The dispatcher's id, for <c>Props.WithDispatcher</c>.</summary>
    public static string IdOf(int loop) => $"akkakv.loop-{loop}";

    /// <summary>Registers one dispatcher for each loop. Called once for each actor system.</summary>
    public static void Register(ActorSystem system, IReadOnlyList<EventLoop> loops)
    {
        for (int loop = 0; loop < loops.Count; loop++)
            system.Dispatchers.RegisterConfigurator(
                IdOf(loop), new LoopDispatcherConfigurator(system.Dispatchers.Prerequisites, IdOf(loop), loops[loop]));
    }

    /// <summary>Makes the dispatcher of a loop.</summary>
    private sealed class LoopDispatcherConfigurator : MessageDispatcherConfigurator
    {
        // The number of messages that one mailbox handles before the loop continues. One turn takes as many messages of each kind.
        private const int Throughput = 64;

        private static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(1);

        private readonly MessageDispatcher _dispatcher;

        public LoopDispatcherConfigurator(IDispatcherPrerequisites prerequisites, string id, EventLoop loop)
            : base(Config.Empty, prerequisites) =>
            _dispatcher = new Dispatcher(
                this, id, Throughput, throughputDeadlineTime: null, new LoopExecutorFactory(loop), ShutdownTimeout);

        public override MessageDispatcher Dispatcher() => _dispatcher;
    }
}
