namespace AkkaKv.Commands.Collections;

/// <summary>The rows of a stream without a run of them, which is never read. A stream uses only the order of names.</summary>
internal sealed class TrimmedSource(ICollectionSource whole, int start, int count) : ICollectionSource
{
    /// <summary>The source before all trims.</summary>
    public ICollectionSource Original => (whole as TrimmedSource)?.Original ?? whole;

    public int Count => whole.Count - count;

    public long Bytes => whole.Bytes * Count / Math.Max(1, whole.Count);

    public long ReadBytes => whole.ReadBytes;

    public Item? Find(byte[] name) =>
        whole.RankOf(MemberOrder.Name, BinaryText.EncodeToUtf8(name)) - start is >= 0 and var at && at < count ? null : whole.Find(name);

    public int RankOf(MemberOrder order, byte[] key) =>
        whole.RankOf(order, key) is var rank && rank > start ? Math.Max(start, rank - count) : rank;

    // Each trim of a write wraps the source again. Opening both parts at once would double the work with each trim.
    public IEnumerable<Member> From(MemberOrder order, int rank)
    {
        foreach (Member before in rank < start ? whole.From(order, rank).Take(start - rank) : [])
            yield return before;
        foreach (Member after in whole.From(order, Math.Max(start, rank) + count))
            yield return after;
    }

    public void AddTrimsTo(List<Change> changes)
    {
        (whole as TrimmedSource)?.AddTrimsTo(changes);
        if (count > 0)
            changes.Add(new Change.Trim(start, count));
    }
}
