using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Tests.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Pages;

/// <summary>A leader reads a paged value whose replica is on another event loop.</summary>
public sealed class BorrowedValueTests
{
    private static readonly StoreKey Key = StoreKey.Holding("db0", "k"u8);

    private readonly StoredPages _stored = new() { IsOfOtherLoop = true };
    private readonly SiblingSet _set = new PagedKey(PageShape.Default).Fill("sadd", "m#", 5000).Set;
    private readonly PageStore _leader;
    private ChangeList _replica;

    public BorrowedValueTests() => (_leader, _replica) = (new PageStore(_stored, new PageOptions()), Fold(_set.StoredEntries));

    [Fact]
    public void It_continues_from_its_own_entries_once_they_are_applied()
    {
        EntryTree written = WithoutLast(Read());
        Store(WithoutLast(_replica.Newest.Tree));
        _leader.OnApplied(Key, written);

        Read().ShouldBeSameAs(written);
    }

    [Fact]
    public void It_sees_a_change_that_it_has_not_made()
    {
        int count = Read().Count;
        Store(WithoutLast(_replica.Newest.Tree));

        Read().Count.ShouldBe(count - 1);
    }

    [Fact]
    public void It_uses_no_page_from_before_a_fold()
    {
        EntryTree before = Read();
        _replica = Fold(_replica.Newest.Tree);
        _leader.OnApplied(Key, before);

        EntryTree after = Read();

        after.ToArray([after.All]).Length.ShouldBe(before.Count);
    }

    private static EntryTree WithoutLast(EntryTree tree) => tree.Splice([new RankRange(tree.Count - 1, tree.Count)], []);

    private EntryTree Read() => _leader.Read(Key).StoredEntries;

    private void Store(EntryTree entries)
    {
        _replica.Append(entries);
        _stored.ByKey[Key] = _replica.EncodeHead(_set.With(_replica.Newest.Tree)).ToArray();
    }

    // Saves the entries in new pages, and removes all others.
    private ChangeList Fold(EntryTree entries)
    {
        PageSource source = new PageStore(_stored, new PageOptions()).SourceOf(Key);
        EntryTree copy = entries.CopyTo(source);
        _stored.ByKey.Clear();
        _stored.Save(copy.Root, source);
        var changes = new ChangeList(source, copy);
        _stored.ByKey[Key] = changes.EncodeHead(_set.With(changes.Newest.Tree)).ToArray();
        return changes;
    }
}
