using System.Globalization;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>Names what fills a store, for its warnings and refusals. Any thread may use it, so the figures are approximate.</summary>
internal sealed class StoreContents(LoopIndex[] indexes, bool areValuesInMemory)
{
    public string InMemory() => Describe(static index => index.CountInMemory, withRecords: areValuesInMemory);

    public string OnDisk() => Describe(static index => index.Count, withRecords: true);

    private string Describe(Func<KeyIndex, long> countOf, bool withRecords)
    {
        long own = indexes.Sum(static index => index.Counts.System);
        long live = indexes.Sum(static index => index.Of(StoreSpace.Objects).Count - index.Counts.Dead);
        long bytes = indexes.Sum(static index => index.AllLiveBytes);
        (long Count, string Kind)[] parts =
        [
            (live - own, "user key"), (CountIn(StoreSpace.Objects) - live, "dead key"), (own, "internal record"),
            (CountIn(StoreSpace.Pages), "collection page"), (CountIn(StoreSpace.Hints), "hint"),
            (CountIn(StoreSpace.Entries), "log record"),
        ];
        IEnumerable<string> largestFirst = parts.Where(static part => part.Count > 0).OrderByDescending(static part => part.Count)
            .Select(static one => string.Create(CultureInfo.InvariantCulture, $"{one.Count:N0} {one.Kind}{(one.Count > 1 ? "s" : "")}"));
        return string.Join(", ", largestFirst.DefaultIfEmpty("no keys"))
            + (withRecords ? string.Create(CultureInfo.InvariantCulture, $" with {bytes / 1e6:N1} MB of data") : "");

        long CountIn(StoreSpace space) => indexes.Sum(index => countOf(index.Of(space)));
    }
}
