using AkkaKv.Core.Versions;
using Xunit.Abstractions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>The work of the small changes by which a job queue uses its collections.</summary>
public sealed class HotCollectionTests(ITestOutputHelper output)
{
    private const int SharingCommands = 16;

    [Theory]
    [InlineData("xadd k maxlen ~ 100000 * job #", 5200)]
    [InlineData("zadd k # m#", 4200)]
    public void A_command_that_shares_its_write_allocates_little(string command, int bytesMax)
    {
        var key = new PagedKey(PageShape.Default);
        for (int round = 0; round < 100; round++)
            key.Send(LinesOf(round));

        // A collection of garbage may empty the pools of arrays before a round.
        long each = Enumerable.Range(100, 3).Select(LinesOf).Min(AllocatedBy) / SharingCommands;

        output.WriteLine($"{command}: {each} bytes");
        each.ShouldBeLessThan(bytesMax);

        long AllocatedBy(string[] lines)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            key.Send(lines);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        }

        string[] LinesOf(int round) => [.. Enumerable.Range(round * SharingCommands, SharingCommands)
            .Select(number => command.Replace("#", $"{number * 7919 % 10_007}", StringComparison.Ordinal))];
    }

    [Theory]
    [InlineData("hset k f3 changed")]
    [InlineData("hset k new 1")]
    [InlineData("hdel k f0 f7 f8")]
    public void A_changed_leaf_has_its_digest_without_hashing_the_entries_that_stay(string command)
    {
        PagedKey key = new PagedKey(PageShape.Default).Fill("hset", "f# v#", 20);
        ulong earlier = key.Set.Entries.Digest;

        key.Send(command);

        LeafSums known = key.Set.Entries.Root.Sums;
        EntryTree copy = key.Set.Entries.CopyTo(pages: null);
        known.ShouldBe(new LeafSums(new EntryNode(copy.Root.Entries).Bytes, new EntryNode(copy.Root.Entries).Digest));
        known.Digest.ShouldNotBe(earlier);
    }
}
