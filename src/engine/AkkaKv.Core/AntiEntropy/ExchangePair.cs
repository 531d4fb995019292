using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>A partition of this node, and another node that holds the partition.</summary>
public readonly record struct ExchangePair(int Partition, NodeId Peer)
{
    internal static IEnumerable<ExchangePair> AllOf(RingSnapshot ring, int partition) =>
        ring.OwnersOf(partition).Select(owner => new ExchangePair(partition, owner));
}

/// <summary>The state of one pair.</summary>
internal sealed class PairState(ExchangePair pair)
{
    public ExchangePair Pair => pair;

    /// <summary>The run that compares it; null for a pair of the ring.</summary>
    public CompareRun? Run { get; init; }

    /// <summary>When an exchange was last completed; null for never.</summary>
    public TimeSpan? FinishedAt { get; set; }

    /// <summary>Keys that differed in that exchange.</summary>
    public int DifferingKeys { get; set; }

    /// <summary>Keys of that exchange whose record on this node is damaged.</summary>
    public int DamagedKeys { get; set; }

    /// <summary>An exchange has met a damaged record on either side, and so may have missed a write.</summary>
    public bool HasMetDamage { get; set; }

    /// <summary>Its peer has returned, or it has collided repeatedly, so it is compared before the others.</summary>
    public bool IsUrgent { get; set; }

    /// <summary>A repair on command waits for it.</summary>
    public bool IsInRepair { get; set; }

    /// <summary>The limit of the link to a peer in another datacenter; null for a near one.</summary>
    public Bandwidth? Link { get; set; }

    /// <summary>It is being compared.</summary>
    public bool IsActive { get; set; }

    /// <summary>The earliest time of the next try.</summary>
    public TimeSpan NotBefore { get; set; }

    /// <summary>Failures in a row.</summary>
    public int Failures { get; set; }

    /// <summary>The ring no longer has it, or its run was replaced.</summary>
    public bool IsGone { get; set; }
}
