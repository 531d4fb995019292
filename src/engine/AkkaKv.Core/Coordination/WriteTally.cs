using System.Numerics;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Coordination;

/// <summary>Counts the durable copies of one write against its quorum. Sends no messages.</summary>
/// <remarks>
/// A slot is one node that was asked to hold the write: the first slots are the targets by rank, the slots after them belong
/// to fallbacks, each for one target. A rank is held when its target or a fallback for it holds the write durably. Two copies
/// of one rank count once, so W held ranks are always W nodes.
/// Invariant: a rank is open, held or given up. It may go from given up to held, and never back.
/// </remarks>
public sealed class WriteTally
{
    private readonly int _ranks;
    private Slot[] _slots;
    private uint _givenUp;

    /// <param name="ranks">The number of targets.</param>
    public WriteTally(JointQuorum quorum, int ranks)
    {
        Invariant.Require(ranks <= JointQuorum.RanksMax, "the ranks of a write fit 32 bits", ranks);
        Quorum = quorum;
        _ranks = ranks;
        _slots = new Slot[ranks];
        for (int rank = 0; rank < ranks; rank++)
            _slots[rank] = new Slot(rank, SlotState.Unasked);
    }

    private enum SlotState : byte
    {
        Unasked = 0,
        Open = 1,
        Held = 2,
        Failed = 3,
    }

    public JointQuorum Quorum { get; }

    /// <summary>The ranks for which a node holds the write durably, as a set of bits.</summary>
    public uint Held { get; private set; }

    /// <summary>The number of slots; valid slot numbers are below it.</summary>
    public int Slots => _slots.Length;

    /// <summary>Held ranks of the quorum's first half.</summary>
    public int Got => Quorum.First.CountOf(Held);

    /// <summary>Held ranks of the quorum's second half.</summary>
    public int GotOfSecond => Quorum.Second.CountOf(Held);

    /// <summary>Ranks of the first half that were given up.</summary>
    public int Failed => Quorum.First.CountOf(_givenUp);

    public bool IsReached => Quorum.IsReachedBy(Held);

    /// <summary>True when too few ranks are left to reach the quorum.</summary>
    public bool IsHopeless => !Quorum.CanBeReachedWithout(_givenUp);

    /// <summary>True when every rank is held or given up.</summary>
    public bool IsComplete => BitOperations.PopCount(Held | _givenUp) == _ranks;

    /// <summary>Records that the target itself was asked; its slot is its rank.</summary>
    public void AskOwner(int rank) => _slots[rank] = new Slot(rank, SlotState.Open);

    /// <summary>Records that a fallback was asked to hold the write for a rank.</summary>
    /// <returns>Its slot.</returns>
    public int AskStandIn(int rank)
    {
        _slots = [.. _slots, new Slot(rank, SlotState.Open)];
        return _slots.Length - 1;
    }

    /// <summary>The rank of a slot; −1 for a number that was never given to a request.</summary>
    public int RankOf(ulong slot) => slot < (ulong)_slots.Length ? _slots[(int)slot].Rank : -1;

    /// <summary>The slot's node holds the write. A second reply of a slot, or one of a slot that was not asked, is ignored.</summary>
    public void Acknowledge(int slot)
    {
        int rank = Close(slot, SlotState.Held);
        if (rank < 0)
            return;
        Held |= Bit(rank);
        _givenUp &= ~Bit(rank);
    }

    /// <summary>The slot's node will not hold the write; ignored as in <see cref="Acknowledge"/>.</summary>
    /// <returns>True when the rank is open and no other request for it is unanswered.</returns>
    public bool Fail(int slot)
    {
        int rank = Close(slot, SlotState.Failed);
        return rank >= 0 && IsOpen(rank) && !IsSilent(rank);
    }

    /// <summary>Records that no node is left to ask for a rank.</summary>
    public void GiveUp(int rank)
    {
        Invariant.Require(IsOpen(rank), "a rank is given up once, and not when it is held", rank);
        _givenUp |= Bit(rank);
    }

    /// <summary>True when a node holds the write for the rank durably.</summary>
    public bool HasAcknowledged(int rank) => (Held & Bit(rank)) != 0;

    /// <summary>True when a request for the rank is unanswered and the rank is open.</summary>
    public bool IsSilent(int rank) => IsOpen(rank) && Array.IndexOf(_slots, new Slot(rank, SlotState.Open)) >= 0;

    /// <summary>True when the rank is neither held nor given up.</summary>
    public bool IsOpen(int rank) => ((Held | _givenUp) & Bit(rank)) == 0;

    private static uint Bit(int rank) => 1u << rank;

    // The rank, or −1 when the slot was not asked or has replied already.
    private int Close(int slot, SlotState state)
    {
        Slot found = _slots[slot];
        if (found.State != SlotState.Open)
            return -1;
        _slots[slot] = found with { State = state };
        return found.Rank;
    }

    private readonly record struct Slot(int Rank, SlotState State);
}
