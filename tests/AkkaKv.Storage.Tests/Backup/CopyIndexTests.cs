using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Storage.Tests.Backup;

public class CopyIndexTests
{
    [Theory]
    [InlineData(1, 100)]
    [InlineData(2, 700)]
    [InlineData(3, CopyIndex.RunEntries)]
    public void An_index_has_the_newest_record_of_each_key_like_a_dictionary(ulong seed, int runEntries)
    {
        // Many keys share their first hash, also across the ends of blocks.
        var random = new RandomSource(seed);
        CopyEntry[] log = [.. Enumerable.Range(0, 7000).Select(at => new CopyEntry(
            new((ulong)random.Next(100), random.Next(10)), at / 50, (uint)(at % 50), random.Next(4), 0, (CopyKind)random.Next(4), false))];
        CopyEntry[] newest = [.. log.GroupBy(entry => (entry.Key, entry.Kind)).Select(records => records.Last())];

        using var index = new CopyIndex(log, runEntries);

        Assert.Equal(newest.Where(entry => entry.Bytes > 0).Order(Comparer<CopyEntry>.Create(CopyEntry.Compare)), index.Entries);
        foreach (CopyEntry entry in newest)
            index.Find(entry.Key, entry.Kind).ShouldBe(entry.Bytes > 0 ? entry : null);
        index.Find(new(100, 0), CopyKind.Object).ShouldBeNull();
    }
}
