using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Workload;

/// <summary>The behaviour of the clients in one seed.</summary>
internal sealed record WorkloadPlan
{
    /// <summary>
    /// Operations of each session before the faults, on a key of its own: it reads and writes in turn, deletes, writes without a
    /// context, and reads.
    /// </summary>
    public const int QuietOperations = 9;

    /// <summary>The index of the delete among <see cref="QuietOperations"/>.</summary>
    public const int QuietDelete = 6;

    public required int Sessions { get; init; }

    public required IReadOnlyList<WorkloadKey> Keys { get; init; }

    /// <summary>The chance that an operation goes to the first key.</summary>
    public required double Hot { get; init; }

    public required double Reads { get; init; }

    /// <summary>The share of writes that send no context although there is one.</summary>
    public required double Blind { get; init; }

    public required double Deletes { get; init; }

    /// <summary>The share of writes that set an expiry.</summary>
    public required double Expiring { get; init; }

    public required double Strict { get; init; }

    /// <summary>The chance that a request's quorums overlap; otherwise R and W are arbitrary.</summary>
    public required double Overlapping { get; init; }

    /// <summary>Ticks between two operations of a session, on average.</summary>
    public required long ThinkTicks { get; init; }

    /// <summary>The duration of the faults in ticks.</summary>
    public required long FaultTicks { get; init; }

    public static WorkloadPlan Draw(RandomSource random, WorldShape shape, int operations)
    {
        int sessions = random.Between(2, 10);
        var keys = new List<WorkloadKey>();
        int shared = shape.Churns ? random.Of(8, 16, 32) : random.Of(1, 2, 4, 8, 16, 32);
        for (int i = 0; i < shared; i++)
        {
            // While the members change, no node fetches for owners beyond the cluster's N.
            int largest = shape.Changes ? shape.Replicas : Math.Min(shape.Nodes, 5);
            bool varies = random.Chance(0.15);
            int replicas = random.Chance(0.7) ? shape.Replicas : random.Between(1, largest);
            keys.Add(WorkloadKey.Named(i, "key-" + i, varies ? largest : replicas, isLoose: random.Chance(0.25), varies: varies));
        }

        for (int session = 0; session < sessions; session++)
            keys.Add(WorkloadKey.Named(keys.Count, "quiet-" + session, shape.Replicas));
        int millis = shape.Churns ? random.Between(30_000, 45_000)
            : shape.Changes ? random.Between(6_000, 25_000)
            : shape.IsLong ? random.Between(20_000, 80_000)
            : random.Between(1_500, 8_000);
        long length = millis * TimeSpan.TicksPerMillisecond;
        return new WorkloadPlan
        {
            Sessions = sessions,
            Keys = keys,
            Hot = random.Of(0, 0.3, 0.8),
            Reads = random.Of(0.2, 0.5, 0.8),
            Blind = random.Of(0, 0.1, 0.5),
            Deletes = shape.Churns ? random.Of(0.4, 0.7) : random.Of(0, 0.1, 0.4),
            Expiring = random.Of(0, 0.1, 0.5),
            Strict = random.Of(0, 0.5, 1.0, 1.0),
            Overlapping = random.Of(0.5, 0.9, 1.0),
            ThinkTicks = length * sessions / Math.Max(operations, 1),
            FaultTicks = length,
        };
    }
}
