using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

public sealed class LongNameTests
{
    private static readonly int[] Lengths = [5, 511, 4081, 4096, 4097, 8240, 8300, 16_383, 16_384, 20_000];

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Members_of_all_lengths_keep_their_order_and_count_when_only_their_ends_differ(int seed)
    {
        (var random, var key, var model) = (new Random(seed), new PagedKey(CountedPages.Tiny), new SortedSet<string>(StringComparer.Ordinal));
        for (int step = 0; step < 120; step++)
        {
            string name = $"{random.Next(4)}".PadLeft(Lengths[random.Next(Lengths.Length)], 'm');
            bool adds = random.Next(3) > 0, changes = adds ? model.Add(name) : model.Remove(name);
            key.Send(adds ? $"zadd k 0 {name}" : $"zrem k {name}").ShouldBe([changes ? "1" : "0"]);
            key.Pages.Unload(key.Set.Entries);
            key.Send("zcard k", "zrange k 0 -1").SequenceEqual([$"{model.Count}", .. model]).ShouldBeTrue($"step {step}");
        }
    }

    [Fact]
    public void Long_members_survive_a_restart_and_a_catch_up_in_pages_of_their_own_size()
    {
        TestWorld world = OrderWorld.Of(3);
        NodeId[] owners = world.CandidatesOf(OrderWorld.Key);
        string[] jobs = [.. Enumerable.Range(10, 24).Select(number => $"{number}".PadLeft(100_000, 'j'))];
        world.Adopt(world.Topology with { Epoch = 3 });
        world.Split(owners[2]);
        Array.ForEach(jobs, job => world.Run(owners[0], $"zadd k 1 {job}").ShouldBe("1"));
        world.Advance(TimeSpan.FromSeconds(5));
        world.Restart(owners[1]);
        world.Adopt(world.Topology with { Epoch = 3 }, owners[1]);

        world.Split(owners[0]);
        world.Connect(owners[1], owners[2]);
        world.Advance(TimeSpan.FromSeconds(5));

        TestStore store = world.Stores[owners[1]];
        store.KeysIn(StoreSpace.Pages).Max(page => store.Object(page, StoreSpace.Pages).Length).ShouldBeInRange(100_000, 210_000);
        Array.ForEach(jobs, job => world.Run(owners[2], "zpopmin k").Replace(job, "job", StringComparison.Ordinal).ShouldBe("job 1"));
    }

    [Fact]
    public void A_member_may_exceed_a_mebibyte()
    {
        TestWorld world = OrderWorld.Of(3);

        world.Run(world.Nodes[0], $"sadd k {new string('j', 2 << 20)}").ShouldBe("1");
    }

    [Fact]
    public void The_stored_length_of_a_name_of_2_MiB_has_four_bytes()
    {
        ReadOnlySpan<byte> path = EntryPath.Join([1, (byte)Part.Set], new byte[(2 << 20) + 5]).Span;

        Convert.ToHexString(path[2..6]).ShouldBe("85808001");
        EntryPath.NameAt(path, 2).ShouldBe((6, path.Length));
    }

    [Fact]
    public void The_digests_of_a_catch_up_divide_long_members_by_short_names()
    {
        var key = new PagedKey(CountedPages.Tiny);
        Array.ForEach([.. "abc"], first => key.Send($"zadd k 1 {first}{new string('j', 20_000)}"));

        foreach (EntryTree tree in new[] { key.Set.Entries, key.Set.Entries.Index })
        {
            int[] ends = [.. Enumerable.Range(1, tree.Count)];
            ReadOnlyMemory<byte> digests = RangeDigest.Encode(ends.Select(end => (tree, new RankRange(end - 1, end))));

            digests.Length.ShouldBeLessThan(1000);
            RangeDigest.Decode(digests).Select(part => tree.RankAfter(part.Last)).ShouldBe(ends);
        }
    }

    [Theory]
    [InlineData("sadd k", "srem k", false)]
    [InlineData("sadd k", "srem k", true)]
    [InlineData("zadd k 1", "zrem k", false)]
    [InlineData("zadd k 1", "zrem k", true)]
    public void A_page_that_ends_with_a_long_member_has_a_cursor_that_skips_none(string add, string remove, bool reverse)
    {
        var key = new PagedKey(CountedPages.Tiny);
        Array.ForEach([.. "abc"], last => key.Send($"{add} {new string('j', PartQuery.PageBytes)}{last}"));
        ValuePart first = Read(cursor: null), second = Read(first.NextCursor);
        (second.Items.Single().Name![^1], second.Items[0].IsOmitted).ShouldBe(('b', false));

        key.Send($"{remove} {first.Items[0].Name}");

        Read(first.NextCursor).Items.Single().Name![^1].ShouldBe('b');

        ValuePart Read(string? cursor) => PartReader.Read(key.Set, new PartQuery { Cursor = cursor, Reverse = reverse }, nowMillis: 0).Value;
    }

    [Fact]
    public void The_raised_limit_of_a_write_is_for_large_members_and_not_for_more()
    {
        var world = new TestWorld(replica: new() { ValueBytesMax = 16 << 20 }, votes: true);
        world.Adopt(world.Topology with { Epoch = 2 });
        world.Advance(TimeSpan.FromSeconds(1));

        Add(270_000, bytes: 6).ShouldContain("262144 arguments");
        Add(7, bytes: 600_000).ShouldBe("7");

        string Add(int count, int bytes) =>
            world.Run(world.Nodes[0], $"sadd k {string.Join(' ', Enumerable.Range(0, count).Select(number => $"{number}".PadLeft(bytes, 'm')))}");
    }

    [Fact]
    public void The_stored_reference_to_a_long_name_has_its_start_and_its_hash()
    {
        var entry = new VersionedValue(new Dot(1, 1), new ValueContent(default, null, 7)) { Path = EntryPath.Join([1, (byte)Part.Set], new byte[20_000]) };

        ReadOnlyMemory<byte> page = PageCodec.Encode([new EntryNode([entry])]);

        (page.Length, StableHash.Of(page.Span)).ShouldBe((623, 18273081585179392549));
        PageCodec.Encode(PageCodec.DecodeChildren(page, new CountedPages(PageShape.Default))!).ToArray().ShouldBe(page.ToArray());
    }
}
