using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Tests.Ring;

/// <summary>Joint quorums against a twin that knows only sets of numbers and tries every set.</summary>
public sealed class JointQuorumTests
{
    private const int Ranks = 4;
    private const uint Masks = 1u << Ranks;

    [Fact]
    public void Every_small_joint_quorum_decides_like_two_sets_of_ranks()
    {
        int checkedCases = 0;
        foreach (JointQuorum quorum in SmallQuorums())
        {
            for (uint agreed = 0; agreed < Masks; agreed++)
            {
                HashSet<int> set = RanksIn(agreed);
                quorum.IsReachedBy(agreed).ShouldBe(IsReached(quorum, set));
                quorum.CanBeReachedWithout(agreed).ShouldBe(IsReached(quorum, RanksIn(~agreed & (Masks - 1))));
                if (FewestMissing(quorum, agreed) is { } fewest)
                    quorum.MissingFrom(agreed).ShouldBe(fewest, $"{quorum} with {agreed:b}");
                checkedCases++;
            }
        }

        checkedCases.ShouldBe(256 * 16 * 16);
    }

    [Fact]
    public void A_rank_is_needed_exactly_when_it_brings_a_half_nearer_to_its_quorum()
    {
        foreach (JointQuorum quorum in SmallQuorums())
        {
            for (uint agreed = 0; agreed < Masks; agreed++)
            {
                for (int rank = 0; rank < Ranks; rank++)
                {
                    HashSet<int> before = RanksIn(agreed);
                    HashSet<int> after = [.. before, rank];
                    bool isNearer = Missing(quorum.First, after) < Missing(quorum.First, before)
                        || Missing(quorum.Second, after) < Missing(quorum.Second, before);
                    quorum.Needs(rank, agreed).ShouldBe(isNearer, $"{quorum} with {agreed:b}, rank {rank}");
                }
            }
        }
    }

    [Fact]
    public void The_order_of_the_halves_does_not_matter()
    {
        foreach (JointQuorum quorum in SmallQuorums())
        {
            var swapped = new JointQuorum(quorum.Second, quorum.First);
            for (uint agreed = 0; agreed < Masks; agreed++)
            {
                quorum.IsReachedBy(agreed).ShouldBe(swapped.IsReachedBy(agreed));
                quorum.MissingFrom(agreed).ShouldBe(swapped.MissingFrom(agreed));
            }
        }
    }

    [Fact]
    public void Joint_owners_name_each_node_of_both_halves_once()
    {
        foreach (int seed in Enumerable.Range(0, 40))
        {
            RingSnapshot ring = JointRing(new RandomSource((ulong)seed));
            int n = 1 + (seed % 5);
            for (int partition = 0; partition < ring.Partitions; partition++)
                CheckOwners(ring, partition, n);
        }
    }

    [Fact]
    public void Outside_a_change_the_second_half_is_empty()
    {
        RingSnapshot ring = RingSnapshot.Of(Rings.Even(5, 16));
        var owners = JointOwners.Of(ring, 3, 3);
        owners.Count.ShouldBe(3);
        owners.QuorumOf(2, 2).ShouldBe(new JointQuorum(new QuorumHalf(0b111, 2), QuorumHalf.Empty));
        owners.QuorumOf(2, 2).IsJoint.ShouldBeFalse();
    }

    [Fact]
    public void A_half_of_32_ranks_fits()
    {
        QuorumHalf half = QuorumHalf.OfFirst(32, 17);
        half.Count.ShouldBe(32);
        half.IsReachedBy(0x1FFFF).ShouldBeTrue();
        Should.Throw<InvariantException>(() => QuorumHalf.OfFirst(33, 1));
    }

    private static void CheckOwners(RingSnapshot ring, int partition, int n)
    {
        NodeId[] first = [.. ring.OwnersOf(partition, n)];
        NodeId[] second = [.. ring.Second!.OwnersOf(partition, n)];
        var owners = JointOwners.Of(ring, partition, n);
        NodeId[] all = [.. first.Union(second)];
        owners.Count.ShouldBe(all.Length);
        for (int rank = 0; rank < all.Length; rank++)
        {
            owners[rank].ShouldBe(all[rank]);
            owners.RankOf(all[rank]).ShouldBe(rank);
            owners.IsAdded(all[rank]).ShouldBe(!first.Contains(all[rank]));
        }

        owners.RankOf(new NodeId("node-99")).ShouldBe(-1);
        bool isSame = second.Length == first.Length && second.All(first.Contains);
        JointQuorum quorum = owners.QuorumOf(2, 2);
        quorum.IsJoint.ShouldBe(!isSame);
        for (int rank = 0; rank < all.Length; rank++)
        {
            quorum.First.Has(rank).ShouldBe(first.Contains(all[rank]));
            quorum.Second.Has(rank).ShouldBe(!isSame && second.Contains(all[rank]));
        }

        (quorum.First.Needed, quorum.Second.Needed).ShouldBe((2, isSame ? 0 : Math.Min(2, second.Length)));
    }

    private static RingSnapshot JointRing(RandomSource random)
    {
        RingTopology before = Rings.Even(2 + random.Next(6), 16);
        RingTopology after = Rings.Even(2 + random.Next(6), 16);
        return RingSnapshot.Of(before with { SecondMembers = after.Members });
    }

    private static IEnumerable<JointQuorum> SmallQuorums()
    {
        for (uint first = 0; first < Masks; first++)
        {
            for (uint second = 0; second < Masks; second++)
            {
                for (int needed = 0; needed < 16; needed++)
                    yield return new JointQuorum(new QuorumHalf(first, needed % 4), new QuorumHalf(second, needed / 4));
            }
        }
    }

    private static bool IsReached(JointQuorum quorum, HashSet<int> agreed) =>
        Missing(quorum.First, agreed) == 0 && Missing(quorum.Second, agreed) == 0;

    private static int Missing(QuorumHalf half, HashSet<int> agreed) =>
        Math.Max(0, half.Needed - RanksIn(half.Ranks).Count(agreed.Contains));

    private static int? FewestMissing(JointQuorum quorum, uint agreed)
    {
        int? fewest = null;
        for (uint more = 0; more < Masks; more++)
        {
            HashSet<int> added = RanksIn(more & ~agreed);
            if (IsReached(quorum, RanksIn(agreed | more)) && (fewest is null || added.Count < fewest))
                fewest = added.Count;
        }

        return fewest;
    }

    private static HashSet<int> RanksIn(uint mask) => [.. Enumerable.Range(0, Ranks).Where(rank => (mask & (1u << rank)) != 0)];
}
