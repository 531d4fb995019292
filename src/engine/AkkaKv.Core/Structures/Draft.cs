using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Structures;

/// <summary>Refuses a whole write. It never leaves this room.</summary>
#pragma warning disable CA1064 // See the summary.
internal sealed class RefusedException(KvError error) : Exception(error.Detail)
#pragma warning restore CA1064
{
    public KvError Error => error;
}

/// <summary>The entries of a structured value while one write changes them. All entries that it adds have the write's dot.</summary>
/// <remarks>A view shows the entries as of the last <see cref="Commit"/>.</remarks>
/// <param name="root">The slot of the value.</param>
/// <param name="dot">The default for a read, which only sweeps.</param>
/// <param name="addedBytesMax">Bounds the memory of a write whose value is refused in the end.</param>
internal sealed class Draft(DotView root, Dot dot, long nowMillis, long addedBytesMax)
{
    /// <summary>Each entry takes time on an event loop, however small it is. Past this number the lower limit applies.</summary>
    public const int DenseEntries = 1 << 18;

    // The other half is for the paths of bookkeeping.
    private const int ShortPathBytesMax = SiblingSetCodec.ShortPathBytesMax / 2;

    private readonly List<VersionedValue> _dropped = [];
    private readonly List<VersionedValue> _added = [];
    private List<RankRange>? _droppedRanges;
    private StrongBox<RangeSummary>? _summary;
    private long _addedBytes;
    private long _walkedBytes;
    private int _addedEntries;

    public Dot Dot => dot;

    /// <summary>Unix milliseconds.</summary>
    public long NowMillis => nowMillis;

    /// <summary>The time of the new entries that are not bookkeeping, in Unix milliseconds; null for now.</summary>
    public long? WrittenAtMillis { get; set; }

    /// <summary>The UTF-8 of the update's id; empty for none.</summary>
    public ReadOnlyMemory<byte> UpdateId { get; set; }

    /// <summary>The clock is far ahead of every other member's: nothing counts as expired, and no expiry may depend on it.</summary>
    public bool IsClockAhead { get; init; }

    // The longest name in Base64, and the names above it.
    private static int PathBytesMax => StructureLimits.NameBytesMax / 2 * 3;

    /// <inheritdoc cref="StructuredWrite.DenseBytesMax"/>
    public long DenseBytesMax { get; set; } = long.MaxValue;

    /// <summary>Old ids are dropped only where that saves much, because a clock that has jumped makes new ones look old.</summary>
    public bool ForgetsIds { get; set; }

    /// <summary>The old ids that the write may still drop. After a pause all ids are old, and many writes share that work.</summary>
    public int IdsToForget { get; set; } = 512;

    public TimeSpan IdLifetime { get; init; } = Update.IdLifetime;

    /// <summary>An increment with an id is noted in <see cref="Part.Increments"/>.</summary>
    public bool IndexesIncrements { get; set; }

    /// <summary>The write is refused unless it forgets an id.</summary>
    public bool NeedsIdSpace { get; set; }

    /// <summary>The write has a known id. It forgets none, because its own may look old.</summary>
    public bool IsRepetition { get; set; }

    /// <inheritdoc cref="StructuredWrite.Recent"/>
    public RecentTimes Recent { get; set; }

    /// <summary>What the client has read, if the write may remove only that.</summary>
    public VersionVector? Read { get; set; }

    /// <summary>The counters that were reset within parts that were dropped unread.</summary>
    public int UnreadResets { get; set; }

    /// <summary>True when the key has a visible plain value.</summary>
    public bool HasPlainValue { get; set; }

    /// <summary>True when an operation has replaced or removed the value as a whole.</summary>
    public bool HasReplacedRoot { get; set; }

    /// <summary>The new expiry of the plain value in Unix milliseconds, or 0 for none; null keeps it.</summary>
    public long? PlainExpiryMillis { get; set; }

    /// <summary>Grows with each position that the dot gets in a list.</summary>
    public ulong NextPosition { get; set; }

    /// <inheritdoc cref="StructuredWrite.PositionDot"/>
    public Dot? PositionDot { get; set; }

    public bool IsRead => dot == default;

    public DotView Root { get; private set; } = root;

    public RangeSummary Summary => Root.Count == Root.Tree.Count ? Root.Summary : (_summary ??= new(Root.Summary)).Value;

    /// <summary>The time, for a decision about an expiry.</summary>
    public long TrustedNowMillis => IsClockAhead ? throw new RefusedException(UpdateErrors.ClockAhead()) : nowMillis;

    /// <summary>Adds an entry; it replaces one that this write has added at the same path.</summary>
    public void Add(DotView place, ReadOnlyMemory<byte> payload = default) =>
        Add(place, new ValueContent(payload, null, WrittenAtMillis ?? nowMillis));

    public void AddBookkeeping(DotView place, ReadOnlyMemory<byte> payload, long expiresAtMillis = 0) =>
        Add(place, new ValueContent(payload, null, nowMillis, expiresAtMillis, IsTombstone: true));

    /// <summary>Adds the id of an earlier request, with the time of that request.</summary>
    public void AddId(DotView place, ReadOnlyMemory<byte> payload, long atMillis) =>
        Add(place, new ValueContent(payload, null, Math.Clamp(atMillis, 0, ValueContent.LastMillis), IsTombstone: true));

    /// <summary>Lets a container exist when it becomes empty.</summary>
    public void Create(DotView container)
    {
        if (container.Own.Count == 0)
            Add(container);
    }

    public void Drop(VersionedValue entry) => _dropped.Add(entry);

    /// <param name="isMeant">Null for all.</param>
    public void Drop(ArraySegment<VersionedValue> some, Func<VersionedValue, bool>? isMeant = null)
    {
        foreach (VersionedValue entry in some.AsSpan())
        {
            _walkedBytes += RangeSummary.EntryOverheadBytes + entry.Path.Length;
            if (isMeant?.Invoke(entry) ?? true)
                _dropped.Add(entry);
        }
    }

    /// <summary>Drops all entries of a view without reading them.</summary>
    public void DropAll(DotView view) => (_droppedRanges ??= []).Add(view.Ranks);

    /// <summary>Returns a view that an operation is about to go through, unless that would take too long.</summary>
    public DotView Walk(DotView view)
    {
        _walkedBytes += view.Summary.LiveBytes;
        RequireShortWalk();
        return view;
    }

    /// <summary>Refuses a write that has gone through too many entries one by one. It runs on an event loop.</summary>
    public void RequireShortWalk()
    {
        if (_walkedBytes > Math.Max(StructureLimits.WalkedBytesMax, addedBytesMax))
            throw new RefusedException(UpdateErrors.WalksTooMuch(_walkedBytes));
    }

    /// <summary>The sweep is over. Its work does not count against the write, which could otherwise never succeed.</summary>
    public void BeginWrite() => _walkedBytes = 0;

    /// <summary>A new position in a list; empty neighbours are its ends.</summary>
    public ReadOnlyMemory<byte> PositionBetween(ReadOnlyMemory<byte> left, ReadOnlyMemory<byte> right) =>
        ListPosition.Between(left.Span, right.Span, PositionDot ?? dot, NextPosition++);

    /// <summary>Makes the changes so far visible.</summary>
    public void Commit()
    {
        if (_dropped.Count + _added.Count == 0 && _droppedRanges is null)
            return;
        EntryTree entries = _droppedRanges is null ? Root.Tree : Root.Tree.Splice(RankRange.Union(_droppedRanges), []);
        var all = new DotView(entries.Apply(InOrder(_dropped), InOrder(_added)));
        (Root, _summary, _droppedRanges) = (Root.Path.IsEmpty ? all : all.Under(Root.Path), null, null);
        _added.Clear();
        _dropped.Clear();
    }

    // Of entries with one path and one dot, the last is kept.
    private static ReadOnlySpan<VersionedValue> InOrder(List<VersionedValue> entries)
    {
        int ascending = 1;
        while (ascending < entries.Count && VersionedValue.Compare(entries[ascending - 1], entries[ascending]) < 0)
            ascending++;
        if (ascending >= entries.Count)
            return CollectionsMarshal.AsSpan(entries);
        (VersionedValue[] sorted, int count) = ([.. entries.Order(VersionedValue.Order)], 0);
        for (int at = 0; at < sorted.Length; at++)
        {
            if (at + 1 == sorted.Length || VersionedValue.Compare(sorted[at], sorted[at + 1]) != 0)
                sorted[count++] = sorted[at];
        }

        return sorted.AsSpan(0, count);
    }

    // One name of a path may be long. Positions in lists may not, because they grow without a client's bytes.
    private static void RequireLongName(ReadOnlySpan<byte> path)
    {
        ReadOnlySpan<byte> longest = default;
        var slot = new EntryPath(path);
        while (slot.TryDescend())
            longest = slot.Container != Part.List && slot.Name.Length > longest.Length ? slot.Name : longest;
        int bytes = path.Length > PathBytesMax ? path.Length
            : longest.Length > StructureLimits.NameBytesMax ? BinaryText.Decode(longest).Length
            : longest.Length;
        if (bytes > StructureLimits.NameBytesMax)
            throw new RefusedException(UpdateErrors.NameTooLong(StructureLimits.NameBytesMax));
        if (path.Length - longest.Length > ShortPathBytesMax)
            throw new RefusedException(UpdateErrors.PathTooLong(ShortPathBytesMax));
    }

    private void Add(DotView place, ValueContent content)
    {
        // Bookkeeping is never refused, because reads and deletes make some. It has about the size of the entries that it is for.
        int pathBytes = place.Path.Length - Root.Path.Length;
        if (!content.IsTombstone && pathBytes > ShortPathBytesMax)
            RequireLongName(place.Path.Span[Root.Path.Length..]);
        _addedBytes += content.IsTombstone ? 0 : RangeSummary.EntryOverheadBytes + pathBytes + content.Payload.Length;
        if (_addedBytes > addedBytesMax)
            throw new RefusedException(UpdateErrors.AddsTooMuch(addedBytesMax));
        if (!content.IsTombstone && ++_addedEntries > DenseEntries && _addedBytes > DenseBytesMax)
            throw new RefusedException(UpdateErrors.TooDense(DenseEntries, DenseBytesMax));
        if (place.Path.Length <= PathBytesMax && !IsRead)
            _added.Add(new VersionedValue(dot, content) { Path = place.Path });
    }
}
