using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>
/// Assigns owners to every partition. Visits all pairs of partition and member in the order of their scores, best first,
/// and accepts a pair when the partition needs another owner, the zones allow it, and the member is below its cap. The
/// result is the unique stable matching in which both sides rank by the same scores, so a change of the members changes
/// only the pairs near it.
/// </summary>
/// <remarks>
/// Invariants: a partition's owners are distinct and spread over the zones as <see cref="RingShares"/> says; no member
/// exceeds its cap unless distinct owners and zones require it. Source: Gale and Shapley 1962; Mirrokni, Thorup and
/// Zadimoghaddam 2018 for the bounded loads.
/// </remarks>
internal sealed class RingMatching(RingCandidates candidates, RingZoneRule zones, int[] caps, int ownersMax)
{
    // Each search through a full member's partitions walks the whole ring. The bound keeps the time limited when weights and
    // zones fit badly; the loads are then less even.
    private const int ReliefsMax = 128;

    private const int None = -1;
    private readonly int _partitions = candidates.Partitions;
    private readonly int[] _loads = new int[caps.Length];
    private readonly int[] _counts = new int[candidates.Partitions];
    private int _reliefs;

    /// <summary>The member at index partition × owners + rank. Ranks are in the order of acceptance.</summary>
    public int[] Slots { get; } = new int[candidates.Partitions * ownersMax];

    public void Run()
    {
        List<int> stuck = AcceptInOrder();
        stuck.Sort();
        foreach (int partition in stuck)
        {
            while (_counts[partition] < ownersMax)
                Complete(partition);
        }
    }

    // The queue holds each unfinished partition once, under the score of its next candidate.
    private List<int> AcceptInOrder()
    {
        var stuck = new List<int>();
        var next = new int[_partitions];
        var first = new (int Partition, ulong Key)[_partitions];
        for (int partition = 0; partition < _partitions; partition++)
            first[partition] = (partition, KeyOf(partition, 0));
        var queue = new PriorityQueue<int, ulong>(first);
        while (queue.TryPeek(out int partition, out _))
        {
            TryAccept(partition, candidates.MemberAt(partition, next[partition]++));
            if (_counts[partition] < ownersMax && next[partition] < candidates.Count)
            {
                queue.DequeueEnqueue(partition, KeyOf(partition, next[partition]));
                continue;
            }

            queue.Dequeue();
            if (_counts[partition] < ownersMax)
                stuck.Add(partition);
        }

        return stuck;
    }

    // Positive doubles order like their bits. The low bits are replaced by the partition, so that no two keys are equal.
    private ulong KeyOf(int partition, int rank) =>
        ((ulong)BitConverter.DoubleToInt64Bits(candidates.ScoreAt(partition, rank)) & ~0xFFFFUL) | (uint)partition;

    private void TryAccept(int partition, int member)
    {
        if (_loads[member] < caps[member] && zones.Allows(OwnersOf(partition), None, member))
            Accept(partition, member);
    }

    private void Accept(int partition, int member)
    {
        Slots[(partition * ownersMax) + _counts[partition]++] = member;
        _loads[member]++;
    }

    private Span<int> OwnersOf(int partition) => Slots.AsSpan(partition * ownersMax, _counts[partition]);

    // Every remaining candidate is full. First choice: one of them passes another partition to a member with room.
    private void Complete(int partition)
    {
        int coolest = None;
        for (int rank = 0; rank < candidates.Count; rank++)
        {
            int member = candidates.MemberAt(partition, rank);
            if (OwnersOf(partition).Contains(member) || !zones.Allows(OwnersOf(partition), None, member))
                continue;
            if (_loads[member] < caps[member] || TryRelieve(member))
            {
                Accept(partition, member);
                return;
            }

            if (coolest == None || (long)_loads[member] * caps[coolest] < (long)_loads[coolest] * caps[member])
                coolest = member;
        }

        // Distinct owners and zones take precedence over the caps.
        Invariant.Require(coolest != None, "some member may own the partition", partition);
        Accept(partition, coolest);
    }

    // Passes on that partition of the full member which has the best score with a member that has room.
    private bool TryRelieve(int full)
    {
        if (_reliefs++ >= ReliefsMax)
            return false;
        (int Slot, int Member, double Score) best = (None, None, double.MaxValue);
        for (int partition = 0; partition < _partitions; partition++)
        {
            int at = OwnersOf(partition).IndexOf(full);
            if (at < 0)
                continue;
            (int member, double score) = BestReplacement(partition, at);
            if (score < best.Score)
                best = ((partition * ownersMax) + at, member, score);
        }

        if (best.Slot == None)
            return false;
        Slots[best.Slot] = best.Member;
        _loads[best.Member]++;
        _loads[full]--;
        return true;
    }

    private (int Member, double Score) BestReplacement(int partition, int leaving)
    {
        Span<int> owners = OwnersOf(partition);
        for (int rank = 0; rank < candidates.Count; rank++)
        {
            int candidate = candidates.MemberAt(partition, rank);
            if (_loads[candidate] < caps[candidate] && !owners.Contains(candidate) && zones.Allows(owners, leaving, candidate))
                return (candidate, candidates.ScoreAt(partition, rank));
        }

        return (None, double.MaxValue);
    }
}
