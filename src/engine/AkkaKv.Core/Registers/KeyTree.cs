using System.Buffers.Binary;
using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>Keys of a register as the entries of a tree, so that a write costs what it changes. See ADR 94.</summary>
/// <remarks>
/// The keys are the children of one container, whose own entry has the <see cref="Totals"/>. A key's slot has its head, its expiry, and the
/// bytes of a plain value or the slot of a structured one. The root expires with the last key, so expiry and reaping need not know keys.
/// Every dot is an ordered one with the version of its request, so a merge takes all entries from the later ballot.
/// A key has a spare slot for a structured value, which an upload fills. Invariant: that slot is empty unless the key has an upload.
/// </remarks>
internal sealed class KeyTree(EntryTree entries)
{
    /// <summary>The steps of a request share a dot, so each write of a key gets its own numbers for positions in lists.</summary>
    public const ulong PositionsPerWrite = 1 << 24;

    public const int ChunkBytes = 8 << 10;

    // A request asks for its key several times, and joining the chunks of a value reads them all.
    private KeyEntry? _chunked;

    public static KeyTree Empty { get; } = new(EntryTree.Empty);

    public EntryTree Entries => entries;

    /// <summary>False also for a tree with only <see cref="RecordedIds"/>, which are bookkeeping.</summary>
    public bool HasKeys => entries.Summary.Live > 0;

    /// <summary>By then all keys have expired; 0 for never.</summary>
    public long EndMillis => Slots.ExpiryOf(new DotView(entries));

    private DotView Keys => new DotView(entries)[Part.List];

    public KeyEntry? KeyOf(ReadOnlyMemory<byte> name)
    {
        if (_chunked is { } known && known.Name.Span.SequenceEqual(name.Span))
            return known;
        if (!HasKeys || SlotOf(name) is not { Count: > 0 } slot || slot[Part.KeyHead].Own is not [var head])
            return null;
        var input = new ByteReader(head.Content.Payload);
        (_, long version, long token, long writtenAt) = (input.VarInt(), (long)input.VarInt(), (long)input.VarInt(), (long)input.VarInt());
        string? type = input.Text(SiblingSetCodec.ContentTypeBytesMax) is { Length: > 0 } text ? text : null;
        ReadOnlyMemory<byte> bytes = slot[Part.KeyBytes].Own is [var plain] ? plain.Content.Payload : default;
        var value = new ValueContent(bytes, type, Math.Clamp(writtenAt, 0, ValueContent.LastMillis), Slots.ExpiryOf(slot));
        if (bytes.IsEmpty && slot[Part.KeyBytes] is { Count: > 1 } chunks)
            return _chunked = new KeyEntry(name.ToArray(), version, token, value with { Payload = Join(chunks) }) { IsChunked = true };
        return new KeyEntry(name, version, token, value) { Structure = type == ContentTypes.Structured ? RootIn(slot) : null };
    }

    /// <summary>In the order of their paths.</summary>
    /// <param name="after">Empty for all.</param>
    public IEnumerable<ReadOnlyMemory<byte>> Names(ReadOnlyMemory<byte> after = default) => !HasKeys ? []
        : Keys.ChildrenFrom(IndexAfter(after)).Where(static key => key.View[Part.KeyHead].Count > 0).Select(static key => NameOf(key.View));

    /// <summary>As <see cref="Names"/>, for the keys with an entry of a later version, also removed ones. It reads no others.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> NamesChangedSince(long version, ReadOnlyMemory<byte> after) => !HasKeys ? []
        : Keys.Slice(IndexAfter(after), Keys.Count)
            .ChildrenUnseenBy(version == 0 ? VersionVector.Empty : VersionVector.Of(new Dot(OrderBallot.Writer, (ulong)version)))
            .Select(NameOf);

    /// <summary>The first names, as many as fit into one response.</summary>
    public static (List<ReadOnlyMemory<byte>> Names, bool HasMore) PageOf(IEnumerable<ReadOnlyMemory<byte>> all)
    {
        (List<ReadOnlyMemory<byte>> names, int weight) = ([], 0);
        foreach (ReadOnlyMemory<byte> name in all)
        {
            names.Add(name);
            if ((weight += EntryKey.WeightOf(name.Length)) > RegisterContent.EntriesMax)
                return (names, true);
        }

        return (names, false);
    }

    /// <summary>The keys that have expired, or have a part that has.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> NamesDueAt(long nowMillis) =>
        Keys.ChildrenWith((in all) => all.HasExpiryBy(nowMillis)).Select(NameOf);

    /// <summary>All entries of a key.</summary>
    public DotView SlotOf(ReadOnlyMemory<byte> name) => Keys[PathNameOf(name)];

    /// <summary>The slot of a key's structured value.</summary>
    public DotView RootOf(ReadOnlyMemory<byte> name) => RootIn(SlotOf(name));

    /// <summary>The slot that an upload fills. No reader sees it.</summary>
    public DotView SpareOf(ReadOnlyMemory<byte> name) => RootIn(SlotOf(name), isSpare: true);

    public KeyUpload? UploadOf(ReadOnlyMemory<byte> name) =>
        HasKeys && UploadIn(SlotOf(name)) is var slot && slot[Part.KeyHead].Own is [var head]
            ? KeyUpload.Decode(head.Content.Payload, Slots.ExpiryOf(slot))
            : null;

    /// <inheritdoc cref="RegisterContent.FencedNames"/>
    public IEnumerable<ReadOnlyMemory<byte>> FencedNames() => !HasKeys ? []
        : Keys.Children().Where(static key => UploadIn(key.View).Count > 0)
            .Select(static key => NameOf(key.View)).Where(name => UploadOf(name)?.FencingToken > 0);

    /// <summary>The first number for the positions of a write, above those of all earlier writes with its dot.</summary>
    public ulong FirstPositionOf(ReadOnlyMemory<byte> name, Dot dot) => WritesOf(SlotOf(name), dot) * PositionsPerWrite;

    /// <param name="key">Null removes the key. A structure must lie in a version of this tree that differs in nothing else.</param>
    public KeyTree With(ReadOnlyMemory<byte> name, KeyEntry? key, Dot dot)
    {
        Draft draft = DraftOf(key?.Structure?.Tree ?? entries, dot);
        DotView slot = draft.Root[Part.List][PathNameOf(name)];
        long? uploadEnd = EndOf(UploadIn(slot));
        if (key is not null)
            Write(draft, slot, key);
        else if (uploadEnd is not null)
            Array.ForEach([slot[Part.KeyHead], slot[Part.KeyBytes], slot[Part.Expiry], RootIn(slot)], draft.DropAll);
        return Finish(draft, name, slot, key?.Value.ExpiresAtMillis, uploadEnd);
    }

    /// <param name="upload">Null removes the upload, with all that it has added.</param>
    public KeyTree WithUpload(ReadOnlyMemory<byte> name, KeyUpload? upload, Dot dot)
    {
        Draft draft = DraftOf(entries, dot);
        DotView slot = draft.Root[Part.List][PathNameOf(name)];
        if (upload is not null)
        {
            Replace(draft, UploadIn(slot)[Part.KeyHead], upload.Encode());
            SetExpiry(draft, UploadIn(slot), upload.EndMillis);
        }
        else
        {
            draft.DropAll(UploadIn(slot));
            draft.DropAll(RootIn(slot, isSpare: true));
        }

        return Finish(draft, name, slot, EndOf(slot), upload?.EndMillis);
    }

    /// <summary>The ids of requests outlive the keys. Their entries come first.</summary>
    public KeyTree WithoutKeys() => new DotView(entries)[Part.UpdateIds].Count is > 0 and var ids
        ? new KeyTree(entries.Splice(ids < entries.Count ? [new RankRange(ids, entries.Count)] : [], []))
        : Empty;

    /// <summary>Drops the structured value of a key unread, and puts the spare slot in its place.</summary>
    public KeyTree Swapped(ReadOnlyMemory<byte> name, Dot dot)
    {
        Draft draft = DraftOf(entries, dot);
        DotView slot = draft.Root[Part.List][PathNameOf(name)], mark = slot[Part.KeySwapped];
        Invariant.Require(EndOf(UploadIn(slot)) is not null, "only an upload swaps the slots of a key", dot);
        draft.DropAll(RootIn(slot));
        if (mark.Count > 0)
            draft.DropAll(mark);
        else
            draft.Add(mark);
        draft.Commit();
        return new KeyTree(draft.Root.Tree);
    }

    private int IndexAfter(ReadOnlyMemory<byte> name) =>
        Keys.IndexOf(EntryPath.Join(Keys.Path.Span, PathNameOf(name)).Span, orPrefixed: true);

    // Each entry of a key repeats its path, so a long name is cut.
    private static ReadOnlySpan<byte> PathNameOf(ReadOnlyMemory<byte> name) => TagListing.ShortNameOf(name.Span);

    private static ReadOnlyMemory<byte> NameOf(DotView slot) =>
        slot.Path[EntryPath.NameAt(slot.Path.Span, EntryPath.PartBytes).Start..] is { Length: <= EntryKey.ShortNameBytesMax } name
            ? name
            : slot[Part.KeyName].Own is [var whole] ? whole.Content.Payload : default;

    // An upload counts as an expiring key, so a register with nothing else is reaped.
    private static KeyTree Finish(Draft draft, ReadOnlyMemory<byte> name, DotView slot, long? keyEnd, long? uploadEnd)
    {
        DotView keys = draft.Root[Part.List];
        Totals before = Totals.Of(keys);
        Totals after = before.With(EndOf(UploadIn(slot)), null).With(EndOf(slot), keyEnd).With(null, uploadEnd);
        if (after.Lasting + after.Expiring == 0)
            return new KeyTree(draft.Root.Tree).WithoutKeys();
        if (keyEnd is null && uploadEnd is null)
            draft.DropAll(slot);
        else if (name.Length > EntryKey.ShortNameBytesMax)
            Replace(draft, slot[Part.KeyName], name);
        if (after != before)
        {
            Replace(draft, keys, after.Encode());
            SetExpiry(draft, draft.Root, after.Lasting > 0 ? 0 : after.EndMillis);
        }

        draft.Commit();
        return new KeyTree(draft.Root.Tree);
    }

    private static void Write(Draft draft, DotView slot, KeyEntry key)
    {
        var head = new ByteWriter(RegisterContent.OverheadBytes);
        head.VarInt(WritesOf(slot, draft.Dot) + 1);
        head.VarInt((ulong)key.Version);
        head.VarInt((ulong)key.FencingToken);
        head.VarInt((ulong)key.Value.WrittenAtMillis);
        head.Text(key.Value.ContentType ?? "");
        Replace(draft, slot[Part.KeyHead], head.Written);
        SetExpiry(draft, slot, key.Value.ExpiresAtMillis);
        if (key.Structure is not null)
        {
            draft.DropAll(slot[Part.KeyBytes]);
            return;
        }

        draft.DropAll(RootIn(slot));
        DotView place = slot[Part.KeyBytes];
        if (key.IsChunked)
        {
            WriteChunks(draft, place, key.Value.Payload);
            return;
        }

        draft.DropAll(place.Slice(place.Own.Count, place.Count));
        Replace(draft, place, key.Value.Payload);
    }

    // A value with chunks never shrinks. Each is a copy, because a view would keep all of the value in memory.
    private static void WriteChunks(Draft draft, DotView place, ReadOnlyMemory<byte> payload)
    {
        draft.Drop(place.Own);
        Span<byte> name = stackalloc byte[sizeof(int)];
        for (int at = 0; at < payload.Length; at += ChunkBytes)
        {
            BinaryPrimitives.WriteInt32BigEndian(name, at);
            ReadOnlySpan<byte> chunk = payload.Span[at..Math.Min(payload.Length, at + ChunkBytes)];
            if (place[name] is var view && !(view.Own is [var old] && chunk.SequenceEqual(old.Content.Payload.Span)))
                Replace(draft, view, chunk.ToArray());
        }
    }

    private static ReadOnlyMemory<byte> Join(DotView chunks)
    {
        var joined = new ByteWriter((int)chunks.Summary.LiveBytes);
        foreach (VersionedValue chunk in chunks.From(0))
            joined.Bytes(chunk.Content.Payload.Span);
        return joined.Written;
    }

    // An entry that stays as it is does not travel.
    private static void Replace(Draft draft, DotView place, ReadOnlyMemory<byte> payload)
    {
        if (place.Own is [var old] && old.Content.Payload.Span.SequenceEqual(payload.Span))
            return;
        draft.Drop(place.Own);
        draft.Add(place, payload);
    }

    private static void SetExpiry(Draft draft, DotView slot, long atMillis)
    {
        if (Slots.ExpiryOf(slot) == atMillis)
            return;
        draft.Drop(slot[Part.Expiry].All);
        if (atMillis != 0)
            draft.AddBookkeeping(slot[Part.Expiry], default, atMillis);
    }

    private static ulong WritesOf(DotView slot, Dot dot) =>
        slot[Part.KeyHead].Own is [var head] && head.Dot == dot ? new ByteReader(head.Content.Payload).VarInt() : 0;

    private static DotView RootIn(DotView slot, bool isSpare = false) =>
        slot[Part.List][(slot[Part.KeySwapped].Count > 0) == isSpare ? [] : [1]];

    private static DotView UploadIn(DotView slot) => slot[Part.List][[2]];

    /// <summary>The expiry of a key or of an upload: null for an absent one, and 0 for a lasting one.</summary>
    private static long? EndOf(DotView slot) => slot[Part.KeyHead].Count > 0 ? Slots.ExpiryOf(slot) : null;

    private static Draft DraftOf(EntryTree tree, Dot dot) => new(new DotView(tree), dot, nowMillis: 0, addedBytesMax: long.MaxValue);

    /// <param name="Lasting">The keys without an expiry.</param>
    /// <param name="EndMillis">At least the latest expiry of a key.</param>
    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Totals(long Lasting, long Expiring, long EndMillis)
    {
        public static Totals Of(DotView keys)
        {
            var input = new ByteReader(keys.Own is [var own] ? own.Content.Payload : default);
            return new Totals((long)input.VarInt(), (long)input.VarInt(), (long)Math.Min(input.VarInt(), ValueContent.LastMillis));
        }

        /// <summary>After a key's expiry has changed. Null is an absent key, and 0 a lasting one.</summary>
        public Totals With(long? before, long? after)
        {
            long others = Expiring - (before > 0 ? 1 : 0);
            return new Totals(
                Lasting - (before == 0 ? 1 : 0) + (after == 0 ? 1 : 0),
                others + (after > 0 ? 1 : 0),
                Math.Max(others > 0 ? EndMillis : 0, after ?? 0));
        }

        public ReadOnlyMemory<byte> Encode()
        {
            var output = new ByteWriter(16);
            output.VarInt((ulong)Lasting);
            output.VarInt((ulong)Expiring);
            output.VarInt((ulong)EndMillis);
            return output.Written;
        }
    }
}
