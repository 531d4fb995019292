using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>The work of small reads in large collections.</summary>
public sealed class ReadCostTests(ITestOutputHelper output)
{
    [Fact]
    public void An_index_into_a_list_takes_few_searches()
    {
        PagedKey key = new PagedKey(PageShape.Default).Fill("rpush", "e#", 40_000);
        foreach (int index in (int[])[0, 1, 200, 4999, 20_000, 33_333, 39_999])
        {
            key.Pages.Unload(key.Set.Entries);

            key.Send($"lindex k {index}").ShouldBe([$"e{index}"]);

            output.WriteLine($"{index}: {key.Pages.Loads} leaves");
            key.Pages.Loads.ShouldBeLessThanOrEqualTo(8, $"index {index}");
        }
    }

    [Fact]
    public void The_members_of_a_sorted_set_are_summed_up_once_for_each_version()
    {
        PagedKey key = new PagedKey(PageShape.Default).Fill("zadd", "# m#", 5000);
        EntryTree tree = key.Set.Entries;
        tree.Summarize(1, tree.Count - 1).Count.ShouldBe(tree.Count - 2);
        key.Pages.Unload(tree);

        tree.Summarize(1, tree.Count - 1).Count.ShouldBe(tree.Count - 2);

        key.Pages.Loads.ShouldBe(0);
        tree.Summarize(2, tree.Count - 1).Count.ShouldBe(tree.Count - 3);

        // The second write leaves the number of entries as it is.
        key.Send("zcard k", "zrem k m7", "zadd k 1 a 2 b").ShouldBe(["5000", "1", "2"]);
        key.Send("zcard k", "zrem k a", "zadd k 9999 c").ShouldBe(["5001", "1", "1"]);
        key.Send("zcard k", "zrank k c").ShouldBe(["5001", "5000"]);
    }

    [Fact]
    public void Names_of_all_lengths_are_listed_in_order_wherever_they_differ()
    {
        for (int seed = 0; seed < 20; seed++)
        {
            var random = new Random(seed);
            string[] names = [.. Enumerable.Range(0, 300).Select(_ => new string(random.GetItems<char>("aaaaaaab", random.Next(1, 14)))).Distinct()];
            var key = new PagedKey(CountedPages.Tiny);
            key.Send($"sadd k {string.Join(' ', names)}");

            key.Send("smembers k").ShouldBe(names.Order(StringComparer.Ordinal).ToArray(), $"seed {seed}");
        }
    }
}
