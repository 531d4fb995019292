using AkkaKv.Commands.Values;
using AkkaKv.Core.Versions;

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
    [InlineData(50)]
    [InlineData(1000)]
    public void A_capped_stream_drops_its_blocks_as_a_whole_with_the_same_result(int length)
    {
        PagedKey[] keys = [new(PageShape.Default), new(PageShape.Default) { Work = WorkLimits.OfPrimary(1 << 20) }];
        long[] allocated = new long[keys.Length];
        foreach (int[] ids in Enumerable.Range(1, 2000).Chunk(SharingCommands))
        {
            foreach ((int at, PagedKey key) in keys.Index())
            {
                long before = GC.GetAllocatedBytesForCurrentThread();
                key.Send([.. ids.Select(id => $"xadd k maxlen ~ {length} {id}-0 job {id}")]);
                allocated[at] += ids[0] > 1100 ? GC.GetAllocatedBytesForCurrentThread() - before : 0;
            }

            keys[1].Send("xlen k", "xrange k - + count 1").ShouldBe(keys[0].Send("xlen k", "xrange k - + count 1"));
        }

        output.WriteLine($"{length}: {allocated[0]} and {allocated[1]} bytes");
        keys[1].Value.ShouldBe(keys[0].Value);
        allocated[1].ShouldBeLessThan((long)(allocated[0] * (length == 1000 ? 0.9 : 1.05)));
    }

    [Fact]
    public void Many_trims_in_one_write_allocate_little()
    {
        var key = new PagedKey(PageShape.Default) { Work = WorkLimits.OfPrimary(1 << 20) };
        foreach (int[] ids in Enumerable.Range(1, 2500).Chunk(50))
            key.Send([.. ids.Select(id => $"xadd k {id}-0 job {id}")]);
        long before = GC.GetAllocatedBytesForCurrentThread();

        key.Send([.. Enumerable.Repeat("xtrim k maxlen ~ 0 limit 100", 20)]).ShouldAllBe(removed => removed == "100");

        (GC.GetAllocatedBytesForCurrentThread() - before).ShouldBeLessThan(4 << 20);
        key.Send("xlen k", "xrange k - + count 1").ShouldBe(["500", "2001-0", "job", "2001"]);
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
