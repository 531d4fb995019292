namespace AkkaKv.Simulation.Running;

/// <summary>A switch of a run. The command line, the draw, the reduction and the report all use this table.</summary>
/// <param name="Chance">The share of seeds that draw it. With all workloads at once, each would mostly wait for the others' faults.</param>
internal sealed record RunFlag(
    string Name,
    double Chance,
    Func<SimulationOptions, bool> IsSet,
    Func<SimulationOptions, bool, SimulationOptions> With,
    string Description)
{
    public static IReadOnlyList<RunFlag> All { get; } =
    [
        new("--structures", 0.2, run => run.Structures, (run, on) => run with { Structures = on },
            "Further clients update structured values."),
        new("--pages", 0.2, run => run.Pages, (run, on) => run with { Pages = on },
            "Structured values have tiny pages."),
        new("--strong", 0.2, run => run.Strong, (run, on) => run with { Strong = on },
            "Further clients use strong keys and a lock."),
        new("--stock", 0.2, run => run.Stock, (run, on) => run with { Stock = on },
            "Further clients decrement strong keys, also in two buckets at once."),
        new("--transactions", 0.8, run => run.Transfers, (run, on) => run with { Transfers = on },
            "Further clients run transactions, and commands on their keys.") { FormerName = "--transfers" },
        new("--refuse", 0.7, run => run.Refuse, (run, on) => run with { Refuse = on },
            "Commands are refused without a majority, so no split excuses a reply."),
        new("--own-n", 0.25, run => run.OwnN, (run, on) => run with { OwnN = on },
            "The bucket of the transactions has another N than the cluster."),
        new("--ordered", 0.35, run => run.Ordered, (run, on) => run with { Ordered = on },
            "Further clients send commands and conditional puts."),
        new("--no-watches", 0.6, run => run.NoWatches, (run, on) => run with { NoWatches = on },
            "Leaves out the watchers that --ordered adds."),
        new("--buckets", 0.15, run => run.Buckets, (run, on) => run with { Buckets = on },
            "Buckets are emptied while members are away."),
        new("--caches", 0.15, run => run.Caches, (run, on) => run with { Caches = on },
            "Further clients overfill buckets that evict."),
        new("--purges", 0.1, run => run.Purges, (run, on) => run with { Purges = on },
            "Nodes purge their keys, pages and logs."),
        new("--history", 0.15, run => run.History, (run, on) => run with { History = on },
            "Consumers keep copies of an ordinary and a strong bucket from their histories."),
        new("--resize", 0.1, run => run.Resize, (run, on) => run with { Resize = on },
            "Operators change N as well as the members."),
        new("--datacenters", 0.2, run => run.Datacenters, (run, on) => run with { Datacenters = on },
            "The nodes are in distant datacenters that fail, and have the newest formats."),
        new("--encryption", 0.1, run => run.Encryption, (run, on) => run with { Encryption = on },
            "Nodes encrypt their values and rotate their keys."),
        new("--listings", 0.25, run => run.Listings, (run, on) => run with { Listings = on },
            "Clients list keys, and some reads wait for the disk."),
        new("--batches", 0.25, run => run.Batches, (run, on) => run with { Batches = on },
            "Clients send several reads and writes at once."),
        new("--memory", 0.1, run => run.Memory, (run, on) => run with { Memory = on },
            "Nodes reach the limit of their memory."),
        new("--churn", 0.15, run => run.Churn, (run, on) => run with { Churn = on },
            "Many keys die while a member is away for long. They move to the disk, and are reaped under load."),
        new("--resets", 0.1, run => run.Resets, (run, on) => run with { Resets = on },
            "Nodes check their directories. Disks are reset to snapshots, and ticket servers lose theirs."),
        new("--founded", 0.85, run => run.Founded, (run, on) => run with { Founded = on },
            "The faults wait until the new cluster is founded."),
        new("--founders", 0.1, run => run.Founders, (run, on) => run with { Founders = on },
            "A drill founds a further cluster with a late, a lost or a slow founder."),
        new("--roomy", 0.6, run => run.Roomy, (run, on) => run with { Roomy = on },
            "No queue is so short that it refuses requests without a fault."),
        new("--no-restore", 0.85, run => run.NoRestore, (run, on) => run with { NoRestore = on },
            "Leaves out the drills that write and restore a backup."),
        new("--backups", 0.3, run => run.Backups, (run, on) => run with { Backups = on },
            "An operator takes backups of one instant, and a client uploads large values."),
        new("--full-stop", 0.05, run => run.FullStop, (run, on) => run with { FullStop = on },
            "The nodes start on the directories of an earlier release that was killed under load."),
    ];

    /// <summary>A released name that is still accepted. It also names the flag's random stream, so each seed keeps its draw.</summary>
    public string? FormerName { get; init; }
}
