using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>An empty first process has a second seed, which is silent at first.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class LateSeedTests : IDisposable
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-seed-").FullName;
    private readonly int[] _ports = [.. FreePorts.Take(3)];

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task It_founds_a_store_while_the_seed_stays_down()
    {
        await using ProgramNode first = First();
        await first.StartAsync();

        await AkkaKvExtension.Of(first.System).Started.WaitAsync(Patience);

        (await first.Api.MembersAsync()).Value.ShouldHaveSingleItem().Name.ShouldBe("node-1");
    }

    [Fact]
    public async Task It_founds_none_beside_a_seed_that_has_come_up_and_still_opens_its_directory()
    {
        // In the first round the seed is not up. In the second it opens its directory, and in the third it is too busy to answer.
        string?[] answers = [null, "MayExist node-2", null];
        var fourthRound = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var isEmpty = new TaskCompletionSource();
        var rounds = new ConcurrentDictionary<ActorPath, int>();
        await using var seed = new ProgramNode(builder => builder.WithRemoting("127.0.0.1", _ports[2]));
        await seed.StartAsync();
        Action<IActorRef> respond = Respond;
        seed.System.ActorOf(Props.Create(() => new Responder(respond)), StoreStateActor.ActorName);
        await using ProgramNode first = First();
        await first.StartAsync();
        Task started = AkkaKvExtension.Of(first.System).Started;

        (await Task.WhenAny(started, fourthRound.Task).WaitAsync(Patience)).ShouldBeSameAs(fourthRound.Task);

        isEmpty.SetResult();
        await started.WaitAsync(Patience);

        void Respond(IActorRef asker)
        {
            int round = rounds.GetOrAdd(asker.Path, rounds.Count);
            if (round >= answers.Length)
                fourthRound.TrySetResult();
            if ((isEmpty.Task.IsCompleted ? "Joins node-2" : answers.ElementAtOrDefault(round)) is { } answer)
                asker.Tell(answer, ActorRefs.NoSender);
        }
    }

    private ProgramNode First() => new(builder => builder
        .WithRemoting("127.0.0.1", _ports[1])
        .WithClustering(new ClusterOptions { SeedNodes = [.. _ports[1..].Select(port => $"akka.tcp://program@127.0.0.1:{port}")] })
        .WithAkkaKv(node => (node.NodeName, node.Endpoint, node.DataDirectory, node.Bootstrap, node.Partitions) =
            ("node-1", $"127.0.0.1:{_ports[0]}", _directory, true, 32)));

    private sealed class Responder(Action<IActorRef> respond) : UntypedActor
    {
        protected override void OnReceive(object message) => respond(Sender);
    }
}
