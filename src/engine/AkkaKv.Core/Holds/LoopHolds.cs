using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>What the tables of holds on one event loop share.</summary>
internal sealed class LoopHolds
{
    // The latest lease of some transactions, by their numbers. One that has lost its place gets another, which only costs renewals.
    private readonly HoldLease?[] _leases = new HoldLease?[256];

    /// <summary>The nodes that this one reaches; null until that is known.</summary>
    public IReadOnlySet<NodeId>? Reachable { get; set; }

    /// <summary>The gates of all tables.</summary>
    public int Gates { get; set; }

    /// <summary>Large transactions get no further hold at this number of gates. Each node bounds only those of its own clients.</summary>
    public int GatesMax { get; set; } = int.MaxValue;

    public static LoopHolds Of(IActorContext context) => context.Shared.Find<LoopHolds>() ?? context.Shared.Add(new LoopHolds());

    public bool IsCut(NodeId node) => Reachable?.Contains(node) is false;

    public bool HasRoomFor(TransactionId id) => Gates < GatesMax || PlaceOf(id) is not { IsLarge: true } lease || lease.Id != id;

    /// <summary>The renewed lease for a new hold.</summary>
    public HoldLease Lease(TransactionId id, TimeSpan now)
    {
        ref HoldLease? lease = ref PlaceOf(id);
        if (lease?.Id != id)
            lease = new HoldLease(id);
        lease.AddHold(now);
        return lease;
    }

    private ref HoldLease? PlaceOf(TransactionId id) => ref _leases[id.Number % (ulong)_leases.Length];
}
