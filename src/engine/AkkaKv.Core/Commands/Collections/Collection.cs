using System.Collections.Immutable;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Commands.Collections;

internal enum CollectionType
{
    Hash,
    List,
    Set,
    SortedSet,

    /// <summary>Has fields as a hash has. The commands of streams give them their meaning.</summary>
    Stream,
}

/// <summary>A collection as commands see it: the one that was read, and their changes. It reads only the members that they use.</summary>
/// <remarks>It is immutable, so a command that fails leaves no trace.</remarks>
internal sealed class Collection(CollectionType type, ICollectionSource source)
{
    /// <summary>Up to this size, Redis returns a scan in one page.</summary>
    public const int SmallCountMax = 128;

    private static readonly ImmutableSortedDictionary<byte[], MemberEdit> NoEdits =
        ImmutableSortedDictionary.Create<byte[], MemberEdit>(BytesComparer.Instance);

    public Collection(CollectionType type)
        : this(type, ArraySource.Empty)
    {
    }

    public CollectionType Type => type;

    /// <summary>It is stored as one plain value, as earlier releases did, and does not merge.</summary>
    public bool IsWhole { get; init; }

    /// <summary>An estimate of its stored size.</summary>
    public long Bytes { get; private init; } = source.Bytes;

    /// <inheritdoc cref="ICollectionSource.ReadBytes"/>
    public long ReadBytes => source.ReadBytes;

    public int Count => source.Count + Growth;

    /// <summary>A list by position, and other collections by name.</summary>
    public IEnumerable<Member> All => Range(0, Count);

    public IEnumerable<byte[]> Names => All.Select(static member => member.Name);

    public Sequence ByScore => field ??= In(MemberOrder.Score);

    public Sequence AsStored => field ??= In(MemberOrder.Stored);

    private Sequence ByName => field ??= Spliced ?? In(MemberOrder.Name);

    private ICollectionSource Source => source;

    private ImmutableSortedDictionary<byte[], MemberEdit> Edits { get; init; } = NoEdits;

    private Sequence? Spliced { get; init; }

    private int Growth { get; init; }

    public Item? this[byte[] name] => Edits.TryGetValue(name, out MemberEdit? edit) ? edit.Item : source.Find(name);

    public bool Contains(ReadOnlySpan<byte> name) => Edits.IsEmpty ? source.Contains(name) : this[name.ToArray()] is not null;

    /// <summary>The number of members before this name.</summary>
    public int RankOf(byte[] name) => ByName.RankOf(BinaryText.EncodeToUtf8(name));

    /// <inheritdoc cref="Sequence.Range"/>
    public IEnumerable<Member> Range(int start, int count, bool isReversed = false) => ByName.Range(start, count, isReversed);

    /// <summary>As <see cref="Range"/>, for a reply that needs only the bytes.</summary>
    public void Visit(int start, int count, MemberVisitor visit)
    {
        if (count <= 0 || (Edits.IsEmpty && Spliced is null && source.TryVisit(start, count, visit)))
            return;
        foreach ((byte[] name, Item item) in Range(start, count))
            visit(name, item.Value);
    }

    /// <summary>Adds or replaces one member, as most commands do. A null removes it.</summary>
    public Collection With(byte[] name, Item? item)
    {
        Item? read = Edits.TryGetValue(name, out MemberEdit? earlier) ? earlier.Read : source.Find(name);
        Item? before = earlier is null ? read : earlier.Item;
        return new Collection(type, source)
        {
            Edits = ReferenceEquals(item, read) ? Edits.Remove(name) : Edits.SetItem(name, new MemberEdit(name, read, item)),
            Bytes = Bytes + Member.BytesOf(name, item) - Member.BytesOf(name, before),
            Growth = Growth + (item is null ? 0 : 1) - (before is null ? 0 : 1),
            IsWhole = IsWhole,
        };
    }

    /// <summary>Adds or replaces members. A null removes one.</summary>
    public Collection With(params IEnumerable<(byte[] Name, Item? Item)> changes)
    {
        (ImmutableSortedDictionary<byte[], MemberEdit>.Builder edits, long bytes, int growth) = (Edits.ToBuilder(), Bytes, Growth);
        foreach ((byte[] name, Item? item) in changes)
        {
            Item? read = edits.TryGetValue(name, out MemberEdit? earlier) ? earlier.Read : source.Find(name);
            Item? before = earlier is null ? read : earlier.Item;
            bytes += Member.BytesOf(name, item) - Member.BytesOf(name, before);
            growth += (item is null ? 0 : 1) - (before is null ? 0 : 1);
            if (ReferenceEquals(item, read))
                edits.Remove(name);
            else
                edits[name] = new MemberEdit(name, read, item);
        }

        return new Collection(type, source) { Edits = edits.ToImmutable(), Bytes = bytes, Growth = growth, IsWhole = IsWhole };
    }

    public Collection Without(IEnumerable<byte[]> names) => With(names.Select(static name => (name, (Item?)null)));

    /// <summary>Removes adjacent rows of a stream, and reads only the first and the last one.</summary>
    public Collection WithoutRun(int start, int count)
    {
        (byte[] first, byte[] after) = (KeyAt(start), [.. KeyAt(start + count - 1), 0]);
        int from = source.RankOf(MemberOrder.Name, first);
        return new Collection(type, new TrimmedSource(source, from, source.RankOf(MemberOrder.Name, after) - from))
            .With(Edits.Values.Where(edit => !IsRemoved(BinaryText.EncodeToUtf8(edit.Name))).Select(static edit => (edit.Name, edit.Item)));

        byte[] KeyAt(int rank) => SortKey.Of(MemberOrder.Name, Range(rank, 1).First());

        bool IsRemoved(byte[] key) => key.SequenceCompareTo(first) >= 0 && key.SequenceCompareTo(after) < 0;
    }

    /// <summary>Removes elements of a list from an index on, and inserts others in their place.</summary>
    public Collection Splice(int at, int removed, params IEnumerable<Item> added) => Splice([new ListRange(at, removed, [.. added])]);

    /// <param name="ranges">Ascending.</param>
    public Collection Splice(ReadOnlySpan<ListRange> ranges)
    {
        // Removed elements are not read, so each counts as an average one.
        (Sequence spliced, long bytes) = (ByName.Splice(ranges), Bytes);
        foreach ((_, int removed, List<Item> added) in ranges)
            bytes += added.Sum(static item => Member.BytesOf([], item)) - (Bytes * removed / Math.Max(1, Count));
        return new Collection(type, source) { Spliced = spliced, Bytes = bytes, Growth = spliced.Count - source.Count, IsWhole = IsWhole };
    }

    /// <summary>The same members, to be stored as a structured value.</summary>
    public Collection AsStructured() => IsWhole ? Copy() : this;

    /// <summary>True when its changes lead from that collection to this one.</summary>
    public bool Follows(Collection? read) => read is { Edits.IsEmpty: true, Spliced: null } && read.Type == type
        && read.Source == ((source as TrimmedSource)?.Original ?? source);

    /// <summary>The same members, all as changes of an empty collection.</summary>
    public Collection Copy() => source == ArraySource.Empty && !IsWhole ? this
        : type == CollectionType.List ? new Collection(type).Splice(0, 0, All.Select(static one => one.Item))
        : new Collection(type).With(All.Select(static one => (one.Name, (Item?)one.Item)));

    /// <summary>Adds the changes that write all of it to an absent key.</summary>
    public void AddAllTo(List<Change> changes)
    {
        if (type == CollectionType.List || source == ArraySource.Empty)
            Copy().AddChangesTo(changes);
        else if (type == CollectionType.Set)
            changes.Add(new Change.Members(Adds: true, [.. Names]));
        else
            changes.Add(new Change.Fields(type, [.. All.Select(static one => (one.Name, (Item?)one.Item))]));
    }

    /// <summary>Adds its changes since it was read. They leave all other members to concurrent writers.</summary>
    public void AddChangesTo(List<Change> changes)
    {
        if (Spliced?.Splices() is { } ranges)
        {
            AddListChanges(changes, ranges);
            return;
        }

        (source as TrimmedSource)?.AddTrimsTo(changes);
        var written = new List<(byte[] Name, Item? Item)>(Edits.Count);
        foreach ((byte[] name, MemberEdit edit) in Edits)
        {
            if (type != CollectionType.Hash || !MemberEdit.TryAddSteps(changes, name, edit.Read, edit.Item))
                written.Add((name, edit.Item));
        }

        if (type == CollectionType.Set)
        {
            changes.AddRange(written.GroupBy(static one => one.Item is not null, static one => one.Name)
                .Select(static names => new Change.Members(names.Key, [.. names])));
        }
        else if (written.Count > 0)
        {
            changes.Add(new Change.Fields(type, written));
        }
    }

    // Unlike a splice, a push is never refused because of a concurrent removal.
    private void AddListChanges(List<Change> changes, List<ListRange> ranges)
    {
        foreach ((int at, int removed, _) in ranges)
        {
            if (removed == 0 && (at == 0 || at == source.Count))
                continue;
            changes.Add(new Change.Splice(source.Count, ranges));
            return;
        }

        foreach (ListRange range in ranges)
            changes.Add(new Change.Push(IsAtFront: range.At < source.Count, range.Added));
    }

    private Sequence In(MemberOrder order) => new(source, order, Edits.IsEmpty ? [] : Edits.Values);
}
