using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Tests.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Pages;

/// <summary>Work on a whole value leaves nothing for the garbage collector to move.</summary>
public sealed class ScanTests
{
    private static readonly StoreKey Key = StoreKey.Holding("db0", "k"u8);

    private readonly StoredPages _stored = new();
    private readonly PageStore _pages;
    private readonly EntryTree _tree;

    public ScanTests()
    {
        _pages = new PageStore(_stored, new PageOptions());
        _tree = new PagedKey(PageShape.Default).Fill("sadd", "m#", 5000).Set.StoredEntries.CopyTo(_pages.SourceOf(Key));
        _stored.Save(_tree.Root, _pages.SourceOf(Key));
    }

    [Fact]
    public void A_scan_adds_neither_leaves_nor_their_parents_to_the_cache()
    {
        _pages.Scan(() => _tree.ToArray([_tree.All])).Length.ShouldBe(_tree.Count);

        (_tree.Root.Height, _pages.MemoryBytes).ShouldBe((2, 0));
    }

    [Theory]
    [InlineData(0, 5000)]
    [InlineData(7, 8)]
    [InlineData(1234, 3210)]
    public void The_source_of_a_copy_decodes_only_the_leaves_at_the_ends_of_a_range(int start, int end)
    {
        var range = new RankRange(start, end);

        ReadOnlyMemory<byte> joined = JoinedLeaves.Encode(_tree, range, _pages.SourceOf(Key));

        long decoded = _pages.MemoryBytes;
        JoinedLeaves.Decode(joined)!.Select(EntryNode.HashOf).ShouldBe(_tree.ToArray([range]).Select(EntryNode.HashOf));
        _ = _tree.ToArray([_tree.All]);
        decoded.ShouldBeLessThan(_pages.MemoryBytes / 5);
    }

    [Fact]
    public void Pages_that_are_read_stay_decoded_while_the_others_age()
    {
        _ = _tree.ToArray([_tree.All]);
        (long all, int reads) = (_pages.MemoryBytes, _stored.Reads);

        for (int seconds = 0; seconds < 600; seconds += 30)
        {
            _ = _tree.ToArray([new RankRange(0, 100)]);
            _pages.AgeCache(TimeSpan.FromSeconds(seconds));
        }

        _stored.Reads.ShouldBe(reads);
        _pages.MemoryBytes.ShouldBeInRange(1, all / 5);
        _tree.ToArray([_tree.All]).Length.ShouldBe(_tree.Count);
    }

    [Fact]
    public void Leaves_that_are_cut_or_out_of_order_are_refused()
    {
        byte[] joined = JoinedLeaves.Encode(_tree, new RankRange(0, 300), _pages.SourceOf(Key)).ToArray();

        JoinedLeaves.Decode(joined.AsMemory(..^1)).ShouldBeNull();
        JoinedLeaves.Decode((byte[])[.. joined, .. joined[1..]]).ShouldBeNull();
    }
}
