using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using static AkkaKv.Core.Tests.Topology.TopologyWorld;

namespace AkkaKv.Core.Tests.Topology;

/// <summary>
/// Random operators, crashes, lost disks and network cuts. The world checks that there is one history of configurations, that
/// each is a valid successor of the one before, and that no phase ends too early. In the end every change must settle.
/// </summary>
public sealed class TopologySeedTests(ITestOutputHelper output)
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Under_random_faults_there_is_one_history_of_configurations_and_it_advances()
    {
        // TOPOLOGY_SEED replays one seed.
        Sweep((seed, random) => new TopologyWorld(seed, 3 + random.Next(3), 0.1), static _ => { });
    }

    [Theory]
    [InlineData(64)]
    [InlineData(5)]
    [Trait(Tier.Name, Tier.Full)]
    public void Under_random_faults_no_two_holders_of_a_worker_number_share_a_timestamp(int workers)
    {
        int moves = 0;
        int seeds = Sweep(WithWorkers(workers), world =>
        {
            moves += world.Leases.Moves;
            CheckLeases(world, workers);
        });
        output.WriteLine($"{moves} times a number changed its holder");
        (workers > 5 && moves > 0).ShouldBeFalse("numbers change holders only when there are few of them");
        (workers == 5 && seeds > 1 && moves == 0).ShouldBeFalse("few numbers change holders");
    }

    [Theory]
    [InlineData(64)]
    [InlineData(5)]
    public void A_lease_may_be_given_up_while_its_holder_is_asked(int workers) =>
        Run(440331724884, WithWorkers(workers), world => CheckLeases(world, workers));

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void Under_random_faults_no_member_shares_a_timestamp_of_a_number_with_the_clients()
    {
        int reserved = 0;
        void Count(TopologyWorld world) => reserved += ClientWorkers.Of(world.History.Values.Last().Workers).Count;
        int seeds = Sweep(WithWorkers(10), Count, (world, random) =>
        {
            int total = 1 + random.Next(4);
            if (random.Next(8) == 0)
                world.Ask(world.Alive.ElementAt(random.Next(world.Alive.Count())), to => new ReserveWorkersRequest(total, to));
        });
        output.WriteLine($"{reserved} numbers were reserved");
        (seeds > 1 && reserved == 0).ShouldBeFalse("numbers are reserved");
    }

    private static Func<ulong, RandomSource, TopologyWorld> WithWorkers(int workers) =>
        (seed, random) => new TopologyWorld(seed, 3 + random.Next(3), 0.1, workers);

    private static void CheckLeases(TopologyWorld world, int workers)
    {
        ClusterConfiguration last = world.History.Values.Last();

        // When half of the members or more lost their disks, nothing can be decided or renewed.
        if (last.Members.Count(member => member.StoreId == world.DiskOf(member.Node).StoreId) <= last.Members.Count / 2)
            return;
        foreach (RingMember member in last.Members)
        {
            // A clock that is far ahead of all others gets no lease.
            DateTimeOffset wall = world.WallOf(member.Node);
            if (last.Members.All(other => other == member || wall - world.WallOf(other.Node) > TimeSpan.FromMinutes(9)))
                continue;

            // A lease may be decided or given up while its holder is asked, so it must be held before or after the request.
            List<WorkerLease> held = world.Leases.Held();
            WorkerLeaseResponse told = world.AskNow<WorkerLeaseResponse>(member.Node, to => new WorkerLeaseRequest(7, to));
            held.AddRange(world.Leases.Held());
            long now = world.WallOf(member.Node).ToUnixTimeMilliseconds();
            if (workers > 5)
                told.Lease.ShouldNotBeNull(told.Reason.Text);
            if (told.Lease is not { } lease || lease.FromMillis >= now)
                continue;
            held.Exists(decided => decided.Worker == lease.Worker && decided.IsOf(lease.Node, lease.StoreId)
                && decided.FromMillis < now && now <= decided.UntilMillis).ShouldBeTrue($"{lease} covers {now}; {told.Reason}");
        }
    }

    /// <returns>The number of seeds.</returns>
    private int Sweep(
        Func<ulong, RandomSource, TopologyWorld> make, Action<TopologyWorld> check, Action<TopologyWorld, RandomSource>? eachStep = null)
    {
        ulong first = ulong.TryParse(Environment.GetEnvironmentVariable("TOPOLOGY_SEED"), out ulong replayed)
            ? replayed
            : (ulong)Random.Shared.NextInt64(1L << 40);
        int seeds = replayed > 0 ? 1 : int.TryParse(Environment.GetEnvironmentVariable("TOPOLOGY_SEEDS"), out int many) ? many : 300;
        output.WriteLine($"TOPOLOGY_SEED={first}, {seeds} seeds from there");
        long epochs = 0;
        for (ulong seed = first; seed < first + (ulong)seeds; seed++)
        {
            try
            {
                epochs += Run(seed, make, check, eachStep);
            }
            catch (Exception failure)
            {
                throw new InvalidOperationException($"TOPOLOGY_SEED={seed} replays it: {failure.Message}", failure);
            }
        }

        output.WriteLine($"{epochs} epochs were decided");
        return seeds;
    }

    private static long Run(
        ulong seed,
        Func<ulong, RandomSource, TopologyWorld> make, Action<TopologyWorld> check, Action<TopologyWorld, RandomSource>? eachStep = null)
    {
        var random = new RandomSource(seed ^ 0x5EED);
        TopologyWorld world = make(seed, random);
        var down = new SortedSet<NodeId>();
        int nextJoiner = 20;
        for (int step = 0; step < 40; step++)
        {
            Disturb(world, random, down);
            if (world.Leases.Count > 0)
                TurnClock(world, random);
            if (random.Next(3) == 0)
                Operate(world, random, ref nextJoiner);
            eachStep?.Invoke(world, random);
            world.Advance(TimeSpan.FromSeconds(random.NextDouble() * 4));
        }

        world.Heal();
        world.Losses = 0;
        foreach (NodeId node in down)
            world.Start(node);

        // A change that was reported as not decided in time may still have been decided.
        for (int i = 0; i < 10; i++)
        {
            world.Advance(TimeSpan.FromSeconds(10));
            ClusterConfiguration newest = world.History.Values.Last();
            foreach (RingMember member in newest.Everyone.Where(member => !world.Alive.Contains(member.Node)))
                world.Start(member.Node, world.Settings.Members.Any(first => first.Node == member.Node) ? null : newest);
        }

        world.Until(() => world.IsSettled()
            && world.History.Values.Last().Everyone.All(member => world.Alive.Contains(member.Node)), "settled");
        world.Advance(TimeSpan.FromSeconds(10));
        ClusterConfiguration last = world.History.Values.Last();
        foreach (RingMember member in last.Members)
            ConfigurationRules.AreEqual(WithoutLeases(world.View(member.Node).Configuration), WithoutLeases(world.History.Values.Last()))
                .ShouldBeTrue($"{member.Node} follows");
        check(world);
        return world.History.Count;
    }

    private static void Disturb(TopologyWorld world, RandomSource random, SortedSet<NodeId> down)
    {
        NodeId[] alive = [.. world.Alive];
        switch (random.Next(8))
        {
            case 0 when alive.Length > 1:
                NodeId crashed = alive[random.Next(alive.Length)];
                world.Crash(crashed);
                down.Add(crashed);
                break;
            case 1 or 2 when down.Count > 0:
                NodeId started = down.ElementAt(random.Next(down.Count));
                down.Remove(started);

                if (IsLossSurvivable(world, started) && down.Count == 0 && world.Settings.Members.Any(member => member.Node == started) && random.Next(4) == 0)
                    world.Wipe(started);
                world.Start(started);
                break;
            case 3 when alive.Length > 2:
                world.Cut(alive[random.Next(alive.Length)], alive[random.Next(alive.Length)]);
                break;
            case 4 or 5:
                world.Heal();
                break;
            default:
                break;
        }
    }

    // What a majority loses is lost: so one disk at a time, the others are a majority, and they have recorded the disk lost
    // before. A configuration that one node alone has adopted counts for nothing, because that node's disk may be the next.
    private static bool IsLossSurvivable(TopologyWorld world, NodeId lost) =>
        world.History.Values.Last() is { ClusterId: not 0 } last
            && last.Everyone.All(member => member.StoreId == 0 || member.StoreId == world.DiskOf(member.Node).StoreId)
            && last.Everyone.All(member => member.Node == lost || world.Entered.GetValueOrDefault(member.Node) >= last.Epoch)
            && HasMajorityWithout(last.Members, lost)
            && HasMajorityWithout(last.Next ?? last.Members, lost);

    private static bool HasMajorityWithout(IReadOnlyList<RingMember> voters, NodeId lost) =>
        voters.Count(member => member.Node != lost) > voters.Count / 2;

    // Leases are renewed all the time.
    private static ClusterConfiguration WithoutLeases(ClusterConfiguration told) =>
        told with { Epoch = told.WorkEpoch, LeaseEpochs = 0, Workers = null };

    // By seconds to hours, forward and back. Some nodes exchange their worker number.
    private static void TurnClock(TopologyWorld world, RandomSource random)
    {
        NodeId[] alive = [.. world.Alive];
        NodeId node = alive[random.Next(alive.Length)];
        if (random.Next(4) == 0)
            world.Clocks[node] = TimeSpan.FromSeconds((random.NextDouble() - 0.5) * Math.Pow(10, 1 + random.Next(4)));
        int? worker = world.History.Values.Last().Workers?.Of(node, world.DiskOf(node).StoreId)?.Worker;
        if (random.Next(8) == 0)
            world.Ask(node, to => new WorkerLeaseRequest(7, to) { GivesUp = worker });
    }

    private static void Operate(TopologyWorld world, RandomSource random, ref int nextJoiner)
    {
        NodeId[] alive = [.. world.Alive];
        NodeId at = alive[random.Next(alive.Length)];
        NodeId about = alive[random.Next(alive.Length)];
        switch (random.Next(7))
        {
            case 0 when alive.Length < 8:
                NodeId joiner = Named(nextJoiner++);
                if (world.Stage(at, new StagedChange(ChangeKind.Join, joiner, new RingMember(joiner))).IsDone)
                    world.Start(joiner, world.View(at).Configuration);
                break;
            case 1 when alive.Length > 3:
                world.Ask(at, to => new TopologyStageRequest(new StagedChange(ChangeKind.Leave, about, null), false, to));
                break;
            case 2:
                double weight = 1 + random.Next(3);
                world.Ask(at, to => new TopologyStageRequest(
                    new StagedChange(ChangeKind.Weight, about, new RingMember(about, weight)), false, to));
                break;
            case 3:
                world.Abort(at);
                break;
            default:
                world.Commit(at);
                break;
        }
    }
}
