using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Topology;

/// <summary>
/// The right of one data directory to a worker number for a range of timestamps. A lease is only ever extended, and another
/// directory gets the number only for timestamps after its end. So two holders never share a timestamp, whatever their
/// clocks or those of the deciding members show.
/// </summary>
/// <param name="Worker">The number.</param>
/// <param name="Node">The node that holds it.</param>
/// <param name="StoreId">The data directory that holds it. A node that lost its disk is another holder.</param>
/// <param name="FromMillis">The begin in milliseconds since 1970, exclusive.</param>
/// <param name="UntilMillis">The end in milliseconds since 1970, inclusive.</param>
public sealed record WorkerLease(int Worker, NodeId Node, ulong StoreId, long FromMillis, long UntilMillis)
{
    /// <summary>
    /// The process that may use it: each process draws a number when it starts, and the members confirm it before its first id. So
    /// a process on a copy of the directory issues none. 0 permits every process, until all members support confirmations.
    /// </summary>
    public ulong Process { get; init; }

    /// <summary>
    /// Whether the holder exchanged the number for another one, because its mark was far ahead. No node uses it until its end.
    /// </summary>
    public bool IsGivenUp { get; init; }

    /// <summary>Whether the number was assigned manually, which is permanent.</summary>
    public bool IsByHand => UntilMillis == long.MaxValue;

    /// <summary>Whether this directory holds it.</summary>
    public bool IsOf(NodeId node, ulong storeId) => Node == node && StoreId == storeId && !IsGivenUp;

    /// <summary>Whether a member holds it. Then no other node gets the number.</summary>
    public bool IsHeldBy(IReadOnlyList<Ring.RingMember> everyone) =>
        !IsGivenUp && StagedChanges.Find(everyone, Node) is { } member && (member.StoreId == 0 || member.StoreId == StoreId);
}

/// <summary>The decided leases of worker numbers; a part of the configuration.</summary>
/// <param name="Count">The number of worker numbers; they are 0 to <c>Count − 1</c>.</param>
/// <param name="Layout">The id layout as text. Nodes with another layout get no number, because it would have another meaning.</param>
/// <param name="FloorMillis">
/// Milliseconds since 1970. An unlisted number is leased only after this, because removed leases ended before; 0 when none
/// was removed.
/// </param>
/// <param name="Leases">The newest lease of each number, ordered by number.</param>
public sealed record WorkerLeases(int Count, string Layout, long FloorMillis, IReadOnlyList<WorkerLease> Leases)
{
    /// <summary>The maximum number of worker numbers of a layout: 20 bits.</summary>
    public const int CountMax = 1 << 20;

    /// <summary>
    /// The maximum number of listed leases: the members before and after the largest change. Beyond it the lease that ended
    /// first is removed.
    /// </summary>
    public const int LeasesMax = 2 * Ring.RingTopology.MembersMax;

    /// <summary>The end of the year 9999. A correct clock never exceeds it.</summary>
    public const long MillisMax = 253_402_300_799_999;

    /// <summary>The lease of a directory that ends last, so a manually assigned one first; null when there is none.</summary>
    public WorkerLease? Of(NodeId node, ulong storeId) =>
        Leases.Where(lease => lease.IsOf(node, storeId)).MaxBy(static lease => lease.UntilMillis);

    /// <summary>The newest lease of a number; null when it was never leased or was removed.</summary>
    public WorkerLease? Of(int worker) => Leases.FirstOrDefault(lease => lease.Worker == worker);
}

/// <summary>A node's need for a worker number.</summary>
/// <param name="Count">The number of worker numbers of its layout; 0 when it issues no Snowflake ids.</param>
/// <param name="Layout">Its layout as text.</param>
/// <param name="ByHand">The manually assigned number; null when it accepts any leased number.</param>
/// <param name="NowMillis">Its wall clock in milliseconds since 1970, which the lease must cover.</param>
public sealed record WorkerNeed(int Count, string Layout, int? ByHand, long NowMillis)
{
    /// <summary>The number that its process drew at its start; 0 when its release does not support confirmations.</summary>
    public ulong Process { get; init; }

    /// <summary>A worker number that it wants to exchange for another one; null for none.</summary>
    public int? GivesUp { get; init; }
}

/// <summary>A node's settings for worker numbers.</summary>
/// <param name="Count">The number of worker numbers of its layout.</param>
/// <param name="Layout">Its layout as text, equal on two nodes if and only if their layouts are equal.</param>
/// <param name="ByHand">The manually assigned number; null when it accepts any leased number.</param>
public sealed record WorkerSettings(int Count, string Layout, int? ByHand);

/// <summary>
/// Requests the node's worker number from its own topology actor. Answered immediately by
/// <see cref="WorkerLeaseResponse"/>.
/// </summary>
/// <param name="Ticket">Echoed in the response.</param>
public sealed record WorkerLeaseRequest(ulong Ticket, Address ReplyTo) : Message
{
    /// <summary>A worker number that the node wants to exchange for another one; null for none.</summary>
    public int? GivesUp { get; init; }
}

/// <param name="Lease">The lease of this node's data directory, decided and on its disk; null when there is none.</param>
/// <param name="Reason">Why there is none or it is not renewed.</param>
public sealed record WorkerLeaseResponse(ulong Ticket, WorkerLease? Lease, Reason Reason) : Message;
