using AkkaKv.Simulation.Faults;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>The complete options of a run: the same options give the same trace.</summary>
/// <param name="Seed">Determines everything else.</param>
/// <param name="Nodes">
/// 1 to 32. Where the members change: at most this many, or 5, at the start, and some more machines.
/// </param>
/// <param name="Operations">The operations of all clients together.</param>
public sealed record SimulationOptions(ulong Seed, int Nodes = 5, int Operations = 500)
{
    /// <summary>The kinds of faults that may be injected.</summary>
    public IReadOnlyCollection<FaultKind> Faults { get; init; } = Enum.GetValues<FaultKind>();

    /// <summary>Replaces the drawn faults, for a coincidence that few seeds have. It gets the length of the run in ticks.</summary>
    internal Func<long, IReadOnlyList<PlannedFault>>? Schedule { get; init; }

    /// <summary>Whether the members change during the run; "sometimes" is about half of the seeds.</summary>
    public Occurrence Changes { get; init; }

    /// <summary>Whether clients request unique ids; "sometimes" is two seeds of five.</summary>
    public Occurrence Ids { get; init; }

    /// <summary>Whether further clients update structured values.</summary>
    public bool Structures { get; init; }

    /// <summary>Whether pages are so small that the structured values of all clients have many.</summary>
    public bool Pages { get; init; }

    /// <summary>Whether further clients use strong keys and a lock.</summary>
    public bool Strong { get; init; }

    public bool Stock { get; init; }

    /// <summary>Further clients move money between keys, in transactions.</summary>
    public bool Transfers { get; init; }

    /// <summary>Whether further clients send commands and conditional puts.</summary>
    public bool Ordered { get; init; }

    /// <summary>Whether further clients use buckets that are emptied.</summary>
    public bool Buckets { get; init; }

    /// <summary>Whether further clients use buckets that evict.</summary>
    public bool Caches { get; init; }

    /// <summary>Whether nodes purge their keys, pages and logs.</summary>
    public bool Purges { get; init; }

    /// <summary>Consumers keep copies of buckets with a history.</summary>
    public bool History { get; init; }

    /// <summary>Whether operators change N as well as the members.</summary>
    public bool Resize { get; init; }

    /// <summary>Whether the nodes are in several datacenters, and clients also use local quorums.</summary>
    public bool Datacenters { get; init; }

    /// <summary>Leaves out the watchers of a run with <see cref="Ordered"/>.</summary>
    public bool NoWatches { get; init; }

    /// <summary>Whether the nodes encrypt their values, and their keys are rotated.</summary>
    public bool Encryption { get; init; }

    /// <summary>Clients list and count keys; stores cache objects, and some reads wait for the disk.</summary>
    public bool Listings { get; init; }

    /// <summary>Clients send several reads and writes at once.</summary>
    public bool Batches { get; init; }

    /// <summary>An operator takes backups of one instant, and a client uploads large values.</summary>
    public bool Backups { get; init; }

    /// <summary>Keys come and go while a member is away for long, and are reaped while the clients still work.</summary>
    public bool Churn { get; init; }

    /// <summary>The nodes check their directories. Disks are reset to snapshots, and counters lose theirs.</summary>
    public bool Resets { get; init; }

    /// <summary>Nodes reach the limit of their memory.</summary>
    public bool Memory { get; init; }

    /// <summary>Commands are refused without a majority.</summary>
    public bool Refuse { get; init; }

    /// <summary>The bucket of the transactions has its own N.</summary>
    public bool OwnN { get; init; }

    /// <summary>No queue is so short that it refuses requests without a fault.</summary>
    public bool Roomy { get; init; }

    /// <summary>The faults wait until the new cluster has reached its format level.</summary>
    public bool Founded { get; init; }

    /// <summary>A drill founds a further cluster with a late, a lost or a slow founder.</summary>
    public bool Founders { get; init; }

    /// <summary>The nodes start on the directories of an earlier release. It overrides <see cref="Formats"/>.</summary>
    public bool FullStop { get; init; }

    /// <summary>Leaves out the drills that write and restore a backup.</summary>
    public bool NoRestore { get; init; }

    /// <summary>The most event loops of a process; null for 1 to 3.</summary>
    public int? Loops { get; init; }

    /// <summary>The format levels that the nodes allow.</summary>
    public FormatScenario Formats { get; init; }

    /// <summary>Planned faults to leave out, by their index in the seed's schedule.</summary>
    public IReadOnlyCollection<int> Without { get; init; } = [];

    /// <summary>The command line that repeats the run.</summary>
    public string Command
    {
        get
        {
            string command = "dotnet run -c Release --project tests/AkkaKv.Simulation -- "
                + $"--replay {Seed} --exact --nodes {Nodes} --operations {Operations}";
            if (Faults.Count < Enum.GetValues<FaultKind>().Length)
                command += $" --faults {(Faults.Count == 0 ? "none" : string.Join(',', Faults))}";
            if (Changes != Occurrence.Sometimes)
                command += $" --changes {Changes.ToString().ToLowerInvariant()}";
            if (Ids != Occurrence.Sometimes)
                command += $" --ids {Ids.ToString().ToLowerInvariant()}";
            if (Formats != FormatScenario.Newest)
                command += $" --formats {Formats.ToString().ToLowerInvariant()}";
            if (Loops is not null)
                command += $" --loops {Loops}";
            command += string.Concat(RunFlag.All.Where(flag => flag.IsSet(this)).Select(static flag => " " + flag.Name));
            return Without.Count == 0 ? command : $"{command} --without {string.Join(',', Without)}";
        }
    }
}
