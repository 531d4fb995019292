using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Pages;

public sealed class EntryTreeTests
{
    /// <summary>Its trees are never saved, so it needs no store.</summary>
    internal static PageSource TinyPages() => new(StoreKey.Of("b", "k"u8), null!, new PageCache(4096), new PageShape(60, 250, 4));

    internal static VersionedValue EntryOf(int name, Dot dot, int bytes = 1) =>
        new(dot, new ValueContent(new byte[bytes], null, 1)) { Path = new byte[] { 2, (byte)(name >> 8), (byte)name } };

    internal static string TextOf(IEnumerable<VersionedValue> values) =>
        string.Join(' ', values.Select(static one => $"{Convert.ToHexString(one.Path.Span)}@{(byte)one.Dot.Writer}.{one.Dot.Counter}"));

    [Theory]
    [InlineData(1, 5)]
    [InlineData(2, 100)]
    [InlineData(3, 1500)]
    public void A_tree_and_its_edits_behave_like_a_sorted_list(ulong seed, int addedMax)
    {
        (var random, EntryTree tree, List<VersionedValue> twin) = (new RandomSource(seed), TinyPages().EmptyTree, []);
        for (ulong step = 1; step < 10 + (ulong)(2000 / addedMax); step++)
        {
            List<RankRange> removed = RankRange.Union(Enumerable.Range(0, random.Next(3)).Select(_ => AnyRange(random.Next(9) == 0 ? 9999 : 3)));
            VersionedValue[] added = [.. Enumerable.Range(0, random.Next(addedMax)).Select(_ => random.Next(5000)).Distinct().Order()
                .Select(name => EntryOf(name, new Dot(1, step), random.Next(30) == 0 ? 400 : random.Next(9)))];
            (EntryTree before, tree) = (tree, tree.Splice(removed, added));
            twin = [.. twin.Where((_, rank) => !removed.Exists(one => rank >= one.Start && rank < one.End)).Concat(added).Order(VersionedValue.Order)];

            TextOf(tree.In(tree.All)).ShouldBe(TextOf(twin));
            TreeDiff.Of(before, tree).Removed.ShouldBe(removed);
            var edit = new ByteWriter(1);
            TreeEdit.Between(before, tree).Write(ref edit);
            TreeEdit.Decode(edit.Written)!.ApplyTo(before.CopyTo(null)).Digest.ShouldBe(tree.Digest);
            (RankRange range, var older) = (AnyRange(9999), new DotFilter(VersionVector.Of(new Dot(1, (step / 2) + 1)), IsCovered: true));
            tree.Measure(range).Digest.ShouldBe(EntryTree.Of([.. twin[range.Start..range.End]]).Digest);
            TextOf(tree.ToArray(tree.Select([range], older))).ShouldBe(TextOf(twin[range.Start..range.End].Where(older.Takes)));
        }

        RankRange AnyRange(int countMax) =>
            random.Next(twin.Count + 1) is var start ? new(start, start + random.Next(Math.Min(countMax, twin.Count - start) + 1)) : default;
    }

    [Fact]
    public void A_change_with_a_wrong_byte_is_refused_or_gives_a_valid_set()
    {
        EntryTree tree = TinyPages().EmptyTree.Splice([], [.. Enumerable.Range(0, 30).Select(name => EntryOf(name, new Dot(1, 1)))]);
        var from = new SiblingSet(VersionVector.Of(new Dot(1, 1)), [], tree);
        var to = new SiblingSet(VersionVector.Of(new Dot(1, 2)), [], tree.Splice([new(1, 2), new(5, 9)], [EntryOf(3, new(1, 2)), EntryOf(4, new(1, 2))]));
        ReadOnlyMemory<byte> change = ObjectHead.EncodeChange(from, to);
        for (int bit = 0; bit < 8 * change.Length; bit++)
        {
            byte[] bytes = change.ToArray();
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));
            if (ObjectHead.TryDecode(bytes, out ObjectHead head) && Deltas.Resolve(from, head) is { } set)
                SiblingSetCodec.TryDecode(SiblingSetCodec.EncodeWhole(from.Merge(set)), out _).ShouldBeTrue($"bit {bit}");
        }
    }
}
