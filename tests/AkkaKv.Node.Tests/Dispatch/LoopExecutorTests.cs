using Akka.Actor;
using Akka.Configuration;
using Akka.Dispatch;
using AkkaKv.Node.Dispatch;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Tests.Node;

namespace AkkaKv.Node.Tests.Dispatch;

/// <summary>Akka actors on the event loops of a node.</summary>
public sealed class LoopExecutorTests
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task An_actor_on_a_loops_dispatcher_runs_on_the_loops_thread()
    {
        await using KvNode node = OpenNode.Of(loops: 2);
        using ActorSystem system = Start(node);
        for (int loop = 0; loop < 2; loop++)
        {
            IActorRef actor = system.ActorOf(Props.Create(() => new ThreadNameActor()).WithDispatcher(LoopDispatchers.IdOf(loop)));
            for (int times = 0; times < 20; times++)
                (await actor.Ask<string>("?", Patience)).ShouldBe($"a-loop-{loop}");
        }

        await system.Terminate();
    }

    [Fact]
    public async Task After_the_node_has_ended_its_actors_still_run_so_that_the_actor_system_can_end()
    {
        KvNode node = OpenNode.Of(loops: 1);
        using ActorSystem system = Start(node);
        IActorRef actor = system.ActorOf(Props.Create(() => new ThreadNameActor()).WithDispatcher(LoopDispatchers.IdOf(0)));
        await actor.Ask<string>("?", Patience);
        Task<string>[] asked = [.. Enumerable.Range(0, 100).Select(_ => actor.Ask<string>("?", Patience))];

        await node.DisposeAsync();

        await Task.WhenAll(asked).WaitAsync(Patience);
        (await actor.Ask<string>("?", Patience)).ShouldNotBe("a-loop-0");
        await system.Terminate().WaitAsync(Patience);
    }

    [Fact]
    public async Task A_mailbox_that_arrives_during_the_last_turn_still_runs()
    {
        await using KvNode node = OpenNode.Of(loops: 1);
        var ran = new TaskCompletionSource();

        node.Loops[0].TryExecute(new ActionRunnable(() =>
        {
            node.Loops[0].TryExecute(new ActionRunnable(ran.SetResult));
            node.Loops[0].Stop();
        })).ShouldBeTrue();

        await Should.NotThrowAsync(ran.Task.WaitAsync(Patience));
    }

    private static ActorSystem Start(KvNode node)
    {
        ActorSystem system = ActorSystem.Create("test", ConfigurationFactory.ParseString("akka { loglevel = ERROR, stdout-loglevel = OFF }"));
        LoopDispatchers.Register(system, node.Loops);
        return system;
    }

    private sealed class ThreadNameActor : ReceiveActor
    {
        public ThreadNameActor() => ReceiveAny(_ => Sender.Tell(Thread.CurrentThread.Name ?? ""));
    }
}
