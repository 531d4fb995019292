using Akka.Dispatch;
using AkkaKv.Node.Loops;

namespace AkkaKv.Node.Dispatch;

/// <summary>
/// Runs the mailboxes of an Akka dispatcher on an event loop, so that an Akka actor of the dispatcher and the store's actors of
/// the loop share one thread: a request passes from one to the other without waking a second thread.
/// </summary>
/// <remarks>
/// The loop ends with its node; the dispatcher ends later, with its actor system. Mailboxes that become ready in between run
/// on the thread pool, because the actor system waits for its actors to stop. A mailbox never runs on two threads at once.
/// </remarks>
internal sealed class LoopExecutor(string id, EventLoop loop) : ExecutorService(id)
{
    public override void Execute(IRunnable run)
    {
        if (!loop.TryExecute(run))
            ThreadPool.UnsafeQueueUserWorkItem(static run => run.Run(), run, preferLocal: false);
    }

    // The node stops its loops.
    public override void Shutdown()
    {
    }
}

/// <summary>Gives its executor to the dispatcher that requests one.</summary>
internal sealed class LoopExecutorFactory(EventLoop loop) : ExecutorServiceFactory
{
    public override ExecutorService Produce(string id) => new LoopExecutor(id, loop);
}
