using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>Options of a node's ids.</summary>
public sealed record IdOptions
{
    /// <summary>The most ids of one request: 80 kB in a response, and three milliseconds of one node.</summary>
    public const int CountMax = 10_000;

    public SnowflakeLayout Layout { get; init; } = SnowflakeLayout.Default;

    /// <summary>The first sequence of each millisecond. Default 0; what lies below is not used.</summary>
    public int SequenceStart { get; init; }

    /// <summary>
    /// How far the clock may go back before requests are refused: until then they wait. Default 50 ms: enough for a clock
    /// correction, too short to make a request late.
    /// </summary>
    public int RollbackWaitMillisMax { get; init; } = 50;

    /// <summary>
    /// How far the durable mark lies ahead of the clock. Default 3 s: one small write in 1.5 s of use; a node that restarts
    /// sooner than that refuses until its clock has passed the mark.
    /// </summary>
    public int MarkAheadMillis { get; init; } = 3_000;

    /// <summary>
    /// How far the wall clock may be ahead of every other member's before ids are refused, and how far the durable mark may be
    /// ahead of a right clock before the node exchanges its worker number. Default 10 min: more than clocks differ that are
    /// synchronized at all, and less than a wrong time zone or date.
    /// </summary>
    public TimeSpan ClockAheadMax { get; init; } = TimeSpan.FromMinutes(10);

    /// <summary>Requests that wait at a time; further ones are refused as busy. Default 1,024: a second of blocks of 4,096.</summary>
    public int WaitingMax { get; init; } = 1_024;

    /// <summary>How long a request waits for the disk or the clock. Default 1 s, half of a request's usual deadline.</summary>
    public TimeSpan Patience { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The data directory's id, to which grants are bound.</summary>
    public ulong StoreId { get; init; }

    /// <summary>
    /// A worker number assigned by hand; null when <see cref="GrantSource"/> grants one, or when this node makes no Snowflake ids.
    /// With both, the source is still asked regularly whether the number belongs to another node.
    /// </summary>
    public int? Worker { get; init; }

    /// <summary>
    /// Grants worker numbers: takes <see cref="WorkerGrantRequest"/>. Null when there is only <see cref="Worker"/>; in a
    /// cluster it is the node's own actor.
    /// </summary>
    public Address? GrantSource { get; init; }

    /// <summary>A grant is renewed when it ends sooner than this. Default 10 s: time for some attempts of an agreement.</summary>
    public int GrantRenewMillis { get; init; } = 10_000;

    /// <summary>A request for a grant that brought none is repeated after this. Default 500 ms: it stays within the node.</summary>
    public TimeSpan GrantPatience { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>How long a cluster leases a worker number. Default 24 h, renewed at half time.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromHours(24);

    /// <summary>How long a client leases a worker number. Default 1 min: a crashed process blocks its number for this long.</summary>
    public int ClientLeaseMillis { get; init; } = 60_000;

    /// <summary>The nodes that hand out tickets: one, or a pair on odd and even numbers. Empty means that there are no tickets.</summary>
    public IReadOnlyList<NodeId> TicketNodes { get; init; } = [];

    /// <summary>The first ticket. Must lie beyond all that were handed out when the number of ticket nodes changes.</summary>
    public long TicketsFrom { get; init; } = 1;

    /// <summary>How long a ticket node may be silent before the other one is asked. Default 300 ms.</summary>
    public TimeSpan TicketPatience { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>n of the multi-master increment: each node steps by it; 0 where it is not set up.</summary>
    public int IncrementNodes { get; init; }

    /// <summary>This node's index among the n, from 0. The operator makes sure that no other node has it.</summary>
    public int IncrementIndex { get; init; }

    /// <summary>The first number. Must lie beyond all that any node has handed out when n changes.</summary>
    public long IncrementFrom { get; init; } = 1;

    /// <summary>Numbers of a counter made durable at a time. Default 10,000: so many are skipped at most when a node restarts.</summary>
    public int CounterBlock { get; init; } = 10_000;

    /// <summary>
    /// How many numbers the ceiling that the members remember lies ahead of a counter. Default a billion: a node that is cut off has at
    /// least half of them left, and one that has lost its disk skips them.
    /// </summary>
    public long CeilingAhead { get; init; } = 1_000_000_000;

    /// <summary>The counters issue only the numbers of a <see cref="CeilingChanged"/>.</summary>
    internal bool HasCeilings { get; init; }

    /// <summary>The floors of the configuration with which the node starts.</summary>
    internal NumberFloors Floors { get; init; } = NumberFloors.None;

    /// <exception cref="InvariantException">When they can't work.</exception>
    public void Validate()
    {
        Layout.Validate();
        Invariant.Require(MarkAheadMillis is >= 10 and <= 600_000, "the mark lies 10 ms to 10 min ahead", MarkAheadMillis);
        Invariant.Require(ClockAheadMax >= TimeSpan.FromSeconds(1), "a clock may be a second or more ahead", ClockAheadMax);
        Invariant.Require(WaitingMax > 0, "somebody may wait for ids", WaitingMax);
        Invariant.Require(Patience > TimeSpan.Zero, "ids are waited for", Patience);
        Invariant.Require(Worker is null || (Worker >= 0 && Worker <= Layout.WorkerMax), "the worker number has the layout's bits", Worker);
        Invariant.Require(TicketNodes.Count <= 2, "tickets come from one node or a pair", TicketNodes.Count);
        Invariant.Require(IncrementNodes >= 0, "the increment is not negative", IncrementNodes);
        Invariant.Require(
            IncrementNodes == 0 || (IncrementIndex >= 0 && IncrementIndex < IncrementNodes),
            "a node is one of those that increment",
            IncrementIndex);
        Invariant.Require(CounterBlock > 0, "a counter's block holds a number", CounterBlock);
        Invariant.Require(CeilingAhead >= 4L * CounterBlock, "a ceiling is raised before a block reaches it", CeilingAhead);
        Invariant.Require(TicketsFrom > 0 && IncrementFrom > 0, "counters start above 0");
    }
}
