using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Running;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Tests;

/// <summary>Whole nodes lose their majority after it has written without the survivors, which crash while they found again.</summary>
public sealed class RefoundingTests
{
    private const long Second = TimeSpan.TicksPerSecond;
    private const string Kept = "a key with a surviving copy is read";
    private const string Growing = "versions exceed those of the lost members";

    [Theory]
    [InlineData(1, 3)]
    [InlineData(2, 4)]
    [InlineData(3, 5)]
    [InlineData(4, 9)]
    public void The_survivors_keep_their_keys_and_repeat_no_version(ulong seed, int nodes) =>
        BrokenPromises(seed, nodes, static plan => plan).ShouldBeEmpty();

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void That_holds_for_many_seeds()
    {
        for (int seed = 10; seed < 50; seed++)
            BrokenPromises((ulong)seed, 3 + (seed % 7), static plan => plan).ShouldBeEmpty($"seed {seed}");
    }

    [Fact]
    public void A_founding_without_floors_is_detected() =>
        BrokenPromises(1, 3, static plan => plan with { Floors = NumberFloors.None }).ShouldContain(Growing);

    private static HashSet<string> BrokenPromises(ulong seed, int nodes, Func<ClusterConfiguration, ClusterConfiguration> mutate)
    {
        var cluster = new DrillCluster(seed, nodes, static shape => shape with
        {
            Formats = FormatScenario.Newest,
            Partitions = 16,
            RepairsItself = true,
            CompareInterval = TimeSpan.TicksPerDay,
        });
        (SimWorld world, var random) = (cluster.World, new RandomSource(seed));
        SimNode[] shuffled = [.. world.Nodes.OrderBy(_ => random.NextUInt64())];
        (SimNode[] survivors, SimNode[] lost) = (shuffled[..(nodes / 2)], shuffled[(nodes / 2)..]);
        EntryKey[] keys = [.. Enumerable.Range(0, 16).Select(number => EntryKey.FromText("b", $"key-{number}"))];
        Pass(world, 6);
        Array.ForEach(keys, key => cluster.Put(key, new PutRequest(key.Name), cluster.AllOwners).Error.ShouldBeNull($"seed {seed}"));
        Array.ForEach(survivors, node => world.Crash(node, losesPower: true));
        long[] versions = [.. keys.Select(key => PutStrong(world, lost[0], key))];
        Array.ForEach(lost, node => world.Crash(node, losesPower: true));
        Array.ForEach(survivors, world.Boot);
        Pass(world, 3);

        RingSnapshot before = world.Ring;
        ConfigurationStep step = Refounding.Plan(Ask<TopologyViewResponse>(world, survivors[0], to => new TopologyViewRequest(to)), 0);
        ClusterConfiguration plan = mutate(step.Configuration.ShouldNotBeNull($"seed {seed}: {step.Problem}"));
        foreach (SimNode node in survivors.Concat(survivors))
        {
            Ask<TopologyChangeResponse>(world, node, to => new RefoundRequest(plan, to)).Detail.Text.ShouldBeEmpty($"seed {seed}");
            world.RunUntil(static () => false, world.Now + random.Next(40_000));
            world.Crash(node, losesPower: true);
            world.Boot(node);
        }

        Array.ForEach(survivors, node => Ask<TopologyChangeResponse>(world, node, to => new RefoundRequest(plan, to)));
        world.RunUntil(() => survivors.All(IsSettled), world.Now + (120 * Second)).ShouldBeTrue($"seed {seed}: {world.Violation}");
        Pass(world, 3);
        var broken = new HashSet<string>(StringComparer.Ordinal);
        foreach ((EntryKey key, long version) in keys.Zip(versions))
        {
            int partition = before.PartitionOf(StoreKey.Of(key.Bucket, key.Name.Span));
            if (survivors.Any(node => before.Owns(node.Id, partition)) && cluster.Get(key, new(R: 1)).ValueOrDefault?.Context is null)
                broken.Add(Kept);
            if (PutStrong(world, survivors[0], key) <= version)
                broken.Add(Growing);
        }

        world.Violation.ShouldBeNull($"seed {seed}");
        return broken;

        bool IsSettled(SimNode node) => world.Line.EnteredBy(node) is { Phase: TopologyPhase.Settled } now && now.Epoch >= plan.Epoch;
    }

    private static void Pass(SimWorld world, int seconds) => world.RunUntil(static () => false, world.Now + (seconds * Second));

    // 0 when it fails.
    private static long PutStrong(SimWorld world, SimNode node, EntryKey key)
    {
        var request = new StrongRequest("strong:b", [new StrongStep(StepKind.Put, key.Name) { Value = key.Name }]);
        var response = Ask<RegisterResponse>(world, node, to => new GatewayStrongRequest(request, to), ActorRole.Gateway);
        return response.Result.ValueOrDefault?.Steps[0].Version ?? 0;
    }

    private static T Ask<T>(SimWorld world, SimNode node, Func<Address, Message> request, ActorRole role = ActorRole.Topology)
    {
        Message? reply = null;
        world.Calls.Ask(node, new Address(node.Id, role, 0), request, 20 * Second, message => reply = message);
        world.RunUntil(() => reply is not null, world.Now + (20 * Second));
        return reply.ShouldBeOfType<T>($"{world.Violation}");
    }
}
