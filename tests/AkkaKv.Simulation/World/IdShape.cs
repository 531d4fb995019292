using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Simulation.World;

/// <summary>How the nodes of a seed issue unique ids, and how many clients request them.</summary>
internal sealed record IdShape
{
    // Clocks are set back by at most a day, several times: most epochs are before that.
    private const long EarlyEpochMillis = SnowflakeLayout.DefaultEpochUnixMillis - (40L * 24 * 3_600_000);

    public required SnowflakeLayout Layout { get; init; }

    /// <summary>Operators give each new directory an unused number; otherwise the members lease the numbers by agreement.</summary>
    public required bool IsByHand { get; init; }

    /// <summary>The duration of a lease, by its holder's clock.</summary>
    public required TimeSpan Lease { get; init; }

    public required int SequenceStart { get; init; }

    public required int RollbackWaitMillisMax { get; init; }

    /// <summary>How far the durable mark is ahead.</summary>
    public required int MarkAheadMillis { get; init; }

    /// <summary>How far a clock may be ahead of every other.</summary>
    public required TimeSpan ClockAheadMax { get; init; }

    /// <summary>The number of clients that request ids.</summary>
    public required int Sessions { get; init; }

    /// <summary>A session's time between two requests, milliseconds, on average.</summary>
    public required int ThinkMillis { get; init; }

    /// <summary>
    /// Tickets and the multi-master increment, too. Not where all disks that know a counter may be lost.
    /// </summary>
    public required bool Counts { get; init; }

    /// <returns>Null where no client asks for ids.</returns>
    public static IdShape? Draw(RandomSource random, WorldShape shape, Occurrence when)
    {
        bool some = random.Chance(0.4);
        if (when == Occurrence.Never || (when == Occurrence.Sometimes && !some))
            return null;
        int sequenceBits = random.Of(12, 12, 8, 4, 2);
        bool isByHand = random.Chance(0.2);

        // Few numbers, so that they move between nodes and are sometimes not sufficient.
        int workerBits = isByHand ? 10 : random.Between(2, 4);
        int datacenterBits = workerBits / 3;
        return new IdShape
        {
            Layout = new SnowflakeLayout
            {
                TimeBits = SnowflakeLayout.Bits - workerBits - sequenceBits,
                DatacenterBits = datacenterBits,
                MachineBits = workerBits - datacenterBits,
                SequenceBits = sequenceBits,
                EpochUnixMillis = random.Chance(0.1) ? SnowflakeLayout.DefaultEpochUnixMillis : EarlyEpochMillis,
            },
            IsByHand = isByHand,
            Lease = TimeSpan.FromSeconds(random.Of(4, 4, 15, 60, 86_400)),
            SequenceStart = random.Of(0, 0, 1, 3),
            RollbackWaitMillisMax = random.Of(0, 50, 50, 1_000),
            MarkAheadMillis = random.Of(10, 100, 500, 3_000),
            Sessions = random.Between(1, 3),
            ThinkMillis = random.Of(2, 20, 200),
            Counts = !shape.Changes && shape.LostDisksMax == 0,

            // Clocks jump by up to an hour: within the largest limit the marks follow them, and numbers are exchanged after the correction.
            ClockAheadMax = TimeSpan.FromSeconds(random.Of(2, 60, 600, 3_000)),
        };
    }

    /// <summary>The options of a node.</summary>
    public IdOptions OptionsOf(SimWorld world, SimNode node) => new()
    {
        Layout = Layout,
        SequenceStart = SequenceStart,
        RollbackWaitMillisMax = RollbackWaitMillisMax,
        MarkAheadMillis = MarkAheadMillis,
        WaitingMax = 4,
        Worker = IsByHand ? world.Workers.Assign(node.StoreId) : null,
        Lease = Lease,
        ClockAheadMax = ClockAheadMax,
        GrantRenewMillis = (int)Math.Min(Lease.TotalMilliseconds / 2, 10_000),
        TicketNodes = Counts ? [.. world.Nodes.Take(2).Select(static ticket => ticket.Id)] : [],
        IncrementNodes = Counts ? world.Nodes.Length : 0,
        IncrementIndex = Counts ? node.Index : 0,
        CounterBlock = 20,
        CeilingAhead = 400,
    };
}
