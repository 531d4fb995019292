using System.Collections.Immutable;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>A point in a change list: the entries, and the edits that have led to them.</summary>
/// <param name="Places">About the number of leaves that the edits have changed.</param>
internal readonly record struct ChangeMark(EntryTree Tree, long Edits, long Places, long Bytes);

/// <summary>The entries of one head, and the pages from which they can be made again.</summary>
internal sealed record StoredVersion(
    ChangeList ChangeList, EntryTree Tree, EntryTree Base, ImmutableStack<(ulong Page, long LastEdit)> Pages);

/// <summary>How a node stores the entries of one key: a tree in pages, and the edits since then.</summary>
/// <remarks>
/// Invariant: a head names only pages before it in the log, and holds all other edits. So a write is one record, and a crash leaves at most
/// unused pages. Layout after the shared part of a head: the roots of the entries and of their index, each 0, or 1 and a reference; the
/// number of edits since; their places; their size; the newest page of the change list (8 bytes); the newest edits, each with its length.
/// A page of the change list has the format byte, the number of the page before it, and edits.
/// </remarks>
internal sealed class ChangeList
{
    private const byte PageFormat = 2;

    // A changed leaf in memory, with its share of its ancestors.
    private const int PlaceBytes = 6 << 10;
    private const int DecodedBytesPerByte = 5;

    private readonly List<ReadOnlyMemory<byte>> _tail = [];
    private ImmutableStack<(ulong Page, long LastEdit)> _pages = [];

    // The encoded roots of the head from which the list was opened; empty for a new list.
    private ReadOnlyMemory<byte> _roots;

    /// <param name="saved">All its nodes are saved, and those of its index.</param>
    public ChangeList(PageSource source, EntryTree saved)
    {
        Source = source;
        Base = Newest = new ChangeMark(VersionOf(saved, new object()), 0, 0, 0);
    }

    public PageSource Source { get; }

    public ChangeMark Base { get; private set; }

    public ChangeMark Newest { get; private set; }

    /// <summary>The next base while its pages are written; else null.</summary>
    public ChangeMark? Folding { get; set; }

    /// <summary>The store is full, and takes the latest write all the same. So it takes the pages that follow from it too.</summary>
    public bool IsDraining { get; set; }

    /// <summary>The next page of the change list while it is written; else null.</summary>
    public ulong? Spilling { get; private set; }

    /// <summary>The edits that the next head would repeat.</summary>
    public long TailBytes { get; private set; }

    public long Edits => Newest.Edits - Base.Edits;

    public long Places => Newest.Places - Base.Places;

    public long Bytes => Newest.Bytes - Base.Bytes;

    /// <summary>About the memory of the nodes that are not saved.</summary>
    public long MemoryBytes =>
        TailBytes + Math.Min((Places * PlaceBytes) + (Bytes * DecodedBytesPerByte), Newest.Tree.Bytes * DecodedBytesPerByte);

    public StoredVersion Version => new(this, Newest.Tree, Base.Tree, _pages);

    /// <summary>Prepares to repeat the edits of a stored head.</summary>
    /// <returns>Repeats them. After a page that it could not read, its next call continues there.</returns>
    public static Func<ChangeList> OpenerOf(PageSource source, ObjectHead head)
    {
        var input = new ByteReader(head.Rest);
        EntryTree saved = source.Opened = ReadRoots(ref input, source);
        var changes = new ChangeList(source, saved) { _roots = head.Rest[..^input.Left].ToArray() };
        int count = input.Count(int.MaxValue);
        (long places, long bytes, ulong page) = ((long)input.VarInt(), (long)input.VarInt(), input.UInt64());
        List<ReadOnlyMemory<byte>> edits = ReadEdits(ref input);
        changes._tail.AddRange(edits);
        var pages = new Stack<(ulong, long)>();
        (EntryTree tree, int left) = (saved, count);
        return () =>
        {
            while (edits.Count < count)
            {
                var earlier = new ByteReader(source.Read(page));
                ulong next = earlier.Byte() == PageFormat ? earlier.UInt64() : throw source.Unavailable(page);
                pages.Push((page, count - edits.Count));
                edits.InsertRange(0, ReadEdits(ref earlier));
                page = next;
            }

            for (; left > 0; left--)
                tree = TreeEdit.Decode(edits[^left])?.ApplyTo(tree) ?? tree;
            (changes._pages, changes.TailBytes) = (ImmutableStack.CreateRange(pages), changes._tail.Sum(static edit => edit.Length));
            changes.Newest = new ChangeMark(changes.VersionOf(tree, new object()), count, places, bytes);
            return head.Describes(tree) ? changes : throw source.Unavailable(0);
        };
    }

    /// <summary>Writes the references to the roots of a saved tree and of its index.</summary>
    public static void WriteRoots(ref ByteWriter output, EntryTree saved)
    {
        foreach (EntryNode root in (ReadOnlySpan<EntryNode>)[saved.Root, saved.Index.Root])
        {
            output.Byte(root.Count == 0 ? (byte)0 : (byte)1);
            if (root.Count > 0)
                root.WriteReference(ref output);
        }
    }

    public static EntryTree ReadRoots(ref ByteReader input, PageSource source) =>
        new(ReadRoot(ref input, source), source, new EntryTree(ReadRoot(ref input, source), source));

    /// <summary>Takes entries that stem from this list's, in place of repeating the edits of a later head.</summary>
    /// <returns>False when the head has other entries, or other saved pages.</returns>
    public bool TryFollow(ObjectHead head, EntryTree entries)
    {
        if (_roots.IsEmpty || !head.Rest.Span.StartsWith(_roots.Span) || !head.Describes(entries))
            return false;
        var input = new ByteReader(head.Rest[_roots.Length..]);
        Newest = new ChangeMark(entries, (long)input.VarInt(), (long)input.VarInt(), (long)input.VarInt());
        return true;
    }

    /// <summary>Makes these the newest entries.</summary>
    public void Append(EntryTree next)
    {
        (EntryTree before, var output) = (Newest.Tree, new ByteWriter(128));
        var diff = TreeDiff.Of(before, next);
        if (diff is ([], []))
        {
            Newest = Newest with { Tree = VersionOf(before, before.Origin!) };
            return;
        }

        // A tree from another version may have pages that are about to be freed.
        var edit = TreeEdit.Of(diff, before, next);
        next = VersionOf(next.Origin == before.Origin ? next : edit.ApplyTo(before), new object());
        edit.Write(ref output);
        long places = Math.Max(diff.Removed.Count, diff.Added.Count)
            + (next.Index.Count > 0 ? Math.Max(edit.Added.Length, before.Count + edit.Added.Length - next.Count) : 0);
        long bytes = Math.Max(output.Written.Length, edit.Added.Sum(static entry => (long)EntryNode.BytesOf(entry)));
        _tail.Add(output.Written);
        TailBytes += output.Written.Length;
        Newest = new ChangeMark(next, Newest.Edits + 1, Newest.Places + places, Newest.Bytes + bytes);
    }

    /// <summary>The record of a set that has the newest entries.</summary>
    public ReadOnlyMemory<byte> EncodeHead(SiblingSet set)
    {
        ByteWriter output = ObjectHead.Of(set).Begin(ObjectHead.HeadFormat, (int)TailBytes + (_tail.Count * 3) + 320);
        WriteRoots(ref output, Base.Tree);
        output.VarInt((ulong)Edits);
        output.VarInt((ulong)Places);
        output.VarInt((ulong)Bytes);
        return WithTail(ref output);
    }

    /// <returns>The page with the edits that heads repeat so far.</returns>
    public ReadOnlyMemory<byte> BeginSpill(ulong page)
    {
        (Spilling, var output) = (page, new ByteWriter((int)TailBytes + (_tail.Count * 3) + 16));
        output.Byte(PageFormat);
        return WithTail(ref output);
    }

    public void EndSpill(long lastEdit, bool isDurable)
    {
        if (isDurable && lastEdit > Base.Edits)
        {
            _pages = _pages.Push((Spilling!.Value, lastEdit));
            DropTailUpTo(lastEdit);
        }

        Spilling = null;
    }

    public void EndFold(bool isDurable)
    {
        (Base, Folding) = (isDurable ? Folding!.Value : Base, null);
        _pages = ImmutableStack.CreateRange(_pages.TakeWhile(page => page.LastEdit > Base.Edits).Reverse());
        DropTailUpTo(Base.Edits);
    }

    private static EntryNode ReadRoot(ref ByteReader input, PageSource source) =>
        input.Byte() == 0 ? EntryTree.Empty.Root : new EntryNode(ref input, source);

    private static List<ReadOnlyMemory<byte>> ReadEdits(ref ByteReader input)
    {
        List<ReadOnlyMemory<byte>> edits = [];
        while (input is { Left: > 0, Failed: false })
            edits.Add(input.Block(int.MaxValue));
        return edits;
    }

    private EntryTree VersionOf(EntryTree tree, object origin) => new(tree.Root, Source, tree.Index) { Origin = origin };

    private ReadOnlyMemory<byte> WithTail(ref ByteWriter output)
    {
        output.UInt64(_pages.IsEmpty ? 0 : _pages.Peek().Page);
        foreach (ReadOnlyMemory<byte> edit in _tail)
            output.Block(edit.Span);
        return output.Written;
    }

    private void DropTailUpTo(long lastEdit)
    {
        _tail.RemoveRange(0, (int)Math.Max(0, _tail.Count - (Newest.Edits - lastEdit)));
        TailBytes = _tail.Sum(static edit => (long)edit.Length);
    }
}
