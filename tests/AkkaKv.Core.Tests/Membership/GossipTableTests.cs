using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;

namespace AkkaKv.Core.Tests.Membership;

public sealed class GossipTableTests(ITestOutputHelper output)
{
    [Fact]
    public void An_entry_only_moves_forward()
    {
        ulong seed = (ulong)Random.Shared.NextInt64();
        output.WriteLine($"seed {seed}");
        var random = new RandomSource(seed);
        GossipTable table = TableOf(5);
        for (int i = 0; i < 2_000; i++)
        {
            int member = random.Next(5);
            GossipEntry before = table[member];
            GossipNews news = table.Merge(new GossipEntry(before.Member, (ulong)random.Next(6), (ulong)random.Next(50)));
            (table[member].IsNewerThan(before) || table[member] == before).ShouldBeTrue();
            (news != GossipNews.None).ShouldBe(table[member] != before);
        }
    }

    [Fact]
    public void Implausible_entries_are_ignored()
    {
        GossipTable table = TableOf(3);
        uint other = table[1].Member;
        table.Merge(new GossipEntry(12345, 1, 1)).ShouldBe(GossipNews.None);
        table.Merge(new GossipEntry(other, 0, 7)).ShouldBe(GossipNews.None);
        table.Merge(new GossipEntry(other, 1, 0)).ShouldBe(GossipNews.None);
        table.Merge(new GossipEntry(other, ulong.MaxValue, 1)).ShouldBe(GossipNews.None);
        table.Merge(new GossipEntry(other, 1, ulong.MaxValue)).ShouldBe(GossipNews.None);
        table.Merge(new GossipEntry(table.Self.Member, GossipEntry.IncarnationMax + 1, 5)).ShouldBe(GossipNews.None);
    }

    [Fact]
    public void An_entry_of_an_earlier_process_increments_the_incarnation()
    {
        GossipTable table = TableOf(3);
        table.Merge(table.Self with { Counter = 5_000 }).ShouldBe(GossipNews.OfSelf);
        table.Self.Incarnation.ShouldBe(2UL);
        table.Merge(table.Self).ShouldBe(GossipNews.None);
        table.Merge(table.Self with { Incarnation = 9 }).ShouldBe(GossipNews.OfSelf);
        table.Self.Incarnation.ShouldBe(10UL);
    }

    [Theory]
    [InlineData(1, GossipEntry.CounterMax)]
    [InlineData(GossipEntry.IncarnationMax, GossipEntry.CounterMax)]
    [InlineData(1UL << 31, 1)]
    [InlineData((1UL << 31) + 1, GossipEntry.CounterMax)]
    [InlineData((1UL << 31) + 2, 7)]
    public void A_member_goes_past_any_entry_that_a_faulty_peer_has_spread(ulong incarnation, ulong counter)
    {
        GossipTable member = TableOf(3);
        GossipTable peer = TableOf(3, self: 1);
        uint hash = member.Self.Member;
        peer.Merge(member.Self).ShouldBe(GossipNews.Incarnation);
        peer.Merge(new GossipEntry(hash, incarnation, counter));

        // One exchange in each direction.
        member.Merge(peer[0]);
        peer.Merge(member.Self);
        peer[0].ShouldBe(member.Self);
        member.Beat();
        peer.Merge(member.Self).ShouldBe(GossipNews.Heartbeat);
    }

    [Fact]
    public void While_all_members_fit_a_delta_contains_only_newer_entries()
    {
        GossipTable table = TableOf(4);
        table.Merge(table[1] with { Incarnation = 1, Counter = 10 });
        table.Merge(table[2] with { Incarnation = 1, Counter = 10 });
        GossipEntry[] digest = [table[0], table[1], table[2] with { Counter = 9 }, table[3], table[3], new(777, 1, 1)];
        table.Delta(digest).ShouldBe([table[2]]);
    }

    [Fact]
    public void In_a_large_cluster_no_member_starves_and_new_incarnations_come_first()
    {
        GossipTable table = TableOf(1_000);
        for (int i = 1; i < 1_000; i++)
            table.Merge(table[i] with { Incarnation = 1, Counter = 1 });

        // The first entries count as news too until they were sent often enough.
        for (int i = 0; i < 500; i++)
            table.Digest();
        table.Merge(table[500] with { Incarnation = 2, Counter = 1 });
        var told = new HashSet<uint>();
        for (int round = 0; round < 60; round++)
        {
            // The same few members always have the newest entries.
            for (int i = 1; i < 200; i++)
                table.Merge(table[i] with { Counter = table[i].Counter + 1 });
            GossipEntry[] digest = table.Digest();
            digest.Sum(entry => entry.WireBytes).ShouldBeLessThanOrEqualTo(1_400 - GossipTable.HeaderBytes);
            digest.Select(entry => entry.Member).Distinct().Count().ShouldBe(digest.Length);
            digest[0].ShouldBe(table.Self);
            if (round < 10)
                digest[1].ShouldBe(table[500]);
            told.UnionWith(digest.Select(entry => entry.Member));
        }

        told.Count.ShouldBe(1_000);
    }

    [Fact]
    public void A_table_of_changed_members_keeps_known_entries_and_their_order()
    {
        GossipTable before = TableOf(6);
        foreach (int index in (int[])[3, 5, 1, 2])
            before.Merge(before[index] with { Incarnation = 4, Counter = (ulong)index });
        NodeId[] members = [new("node-0000"), new("node-0001"), new("node-0002"), new("node-0003"), new("other")];
        var after = new GossipTable(members, members[0], 1_400, before);
        after.Self.ShouldBe(before.Self);
        after[3].ShouldBe(before[3]);
        after[4].Incarnation.ShouldBe(0UL);
        after.Digest().Take(4).ShouldBe([before[0], before[2], before[1], before[3]]);
    }

    [Fact]
    public void Entries_that_were_sent_or_received_often_enough_lose_priority()
    {
        GossipTable table = TableOf(1_000);
        for (int i = 1; i < 1_000; i++)
            table.Merge(table[i] with { Incarnation = 1, Counter = 1 });
        GossipEntry news = table[500] with { Counter = 2 };
        table.Merge(news);
        int told = 0;
        for (; told < 1_000 && table.Digest().Contains(news); told++)
        {
        }

        GossipEntry known = table[501] with { Counter = 2 };
        table.Merge(known);
        for (int i = 0; i < told; i++)
            table.Merge(known);
        table.Digest().ShouldNotContain(known);
        told.ShouldBeInRange(1, 10);
    }

    [Fact]
    public void The_newest_entries_are_sent_first()
    {
        GossipTable table = TableOf(1_000);
        for (int i = 1; i < 1_000; i++)
            table.Merge(table[i] with { Incarnation = 1, Counter = 1 });
        for (int i = 1; i < 1_000; i++)
            table.Merge(table[i] with { Counter = 2 });
        table.Delta([table[999]])[..2].ShouldBe([table.Self, table[998]]);

        // Entries that were never sent come before these, which were sent once, although they are older.
        table.Digest()[1].ShouldBe(table[999]);
        table.Digest()[1].Counter.ShouldBe(2UL);
        table.Digest()[1].ShouldNotBe(table[999]);
    }

    [Fact]
    public void Digests_include_all_doubtful_members_in_turn()
    {
        GossipTable table = TableOf(1_000);
        for (int i = 1; i < 1_000; i++)
            table.Merge(table[i] with { Incarnation = 1, Counter = 1 });
        int[] doubtful = [.. Enumerable.Range(100, 300)];
        table.Doubt(doubtful);
        var asked = new HashSet<uint>();
        for (int i = 0; i < 4; i++)
            asked.UnionWith(table.Digest().Select(entry => entry.Member));
        doubtful.ShouldAllBe(member => asked.Contains(table[member].Member));

        // A delta does not ask for entries, so it contains the newest instead of the doubtful ones.
        table.Delta([table.Self]).ShouldNotContain(table[100]);
    }

    [Fact]
    public void Two_names_with_the_same_hash_are_refused()
    {
        (NodeId first, NodeId second) = Collision();
        Should.Throw<InvariantException>(() => new GossipTable([first, second], first, 1_400)).Message.ShouldContain("rename one");
    }

    private static (NodeId First, NodeId Second) Collision()
    {
        var names = new Dictionary<uint, NodeId>();
        for (int i = 0; ; i++)
        {
            var node = new NodeId($"n{i}");
            if (!names.TryAdd(GossipEntry.HashOf(node), node))
                return (names[GossipEntry.HashOf(node)], node);
        }
    }

    private static GossipTable TableOf(int members, int self = 0)
    {
        NodeId[] nodes = [.. Enumerable.Range(0, members).Select(i => new NodeId($"node-{i:0000}"))];
        return new GossipTable(nodes, nodes[self], 1_400);
    }
}
