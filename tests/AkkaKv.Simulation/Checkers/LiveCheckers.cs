using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>The checkers that watch a world while it runs. <see cref="RunCheckers"/> look at a finished run.</summary>
internal sealed class LiveCheckers
{
    private LiveCheckers(SimWorld world)
    {
        Dots = new DotChecker(world);
        Reachability = new ReachabilityChecker(world);
        var configurations = new ConfigurationChecker(world);
        world.Observers.Add(Dots);
        world.Observers.Add(new HintKeepingChecker(world));
        world.Observers.Add(new MarkerChecker(world, Dots));
        world.Observers.Add(new ReapChecker(world));
        world.Observers.Add(new StoreChecker(world));
        world.Observers.Add(new PageChecker(world));
        world.Observers.Add(new FullDiskChecker(world));
        if (world.Shape is { Datacenters: not null, Changes: false })
            world.Observers.Add(new DatacenterChecker(world));
        if (world.Shape.Lists)
            world.Observers.Add(new ListingChecker(world));
        if (world.Shape.ChecksDirectories)
            world.Observers.Add(new DirectoryChecker(world));
        world.Observers.Add(Reachability);
        world.Observers.Add(configurations);
        world.Observers.Add(new FoundingChecker(world));
        world.Observers.Add(new FormatChecker(world));
        world.Observers.Add(new SecretChecker(world));
        world.Observers.Add(new IdChecker(world, configurations.Leases));
    }

    /// <summary>Makes the checkers of a world, before its first node starts.</summary>
    public static LiveCheckers Watch(SimWorld world) => new(world);

    /// <summary>The operation that each dot names.</summary>
    public DotChecker Dots { get; }

    /// <summary>The reachability of the members in the eyes of each process.</summary>
    public ReachabilityChecker Reachability { get; }
}
