using System.Runtime.InteropServices;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>
/// The keys of a group as its leader sees them: those of its replicas, and over them the writes that are not applied yet.
/// </summary>
/// <remarks>
/// Invariant: a key is in the overlay from its write until its newest entry is applied. So a key outside it is committed.
/// The leader serves only after the entries of earlier terms are applied, so the overlay has only writes of this term.
/// </remarks>
internal sealed class NewestState(RaftLog log, ulong term, StoredKeys stored) : IBallots
{
    // A term hands over long before its ballots end, because one transaction may take many.
    private const ulong SpareBallots = 1 << 28;

    private readonly Dictionary<StoreKey, Overlaid> _overlay = [];

    // The keys of the proposed entries that are not applied, in the order of the entries.
    private readonly Queue<(long Index, Overlaid Key)> _proposed = new();

    // The parts of the next entry: the keys with new versions, and writes that are encoded already.
    private readonly List<Overlaid> _changed = [];
    private readonly List<KeyWrite> _writes = [];

    // The bodies of the parts that precede the next entry.
    private readonly List<ReadOnlyMemory<byte>> _parts = [];
    private ulong _lastBallot = OrderBallot.StartOf(term);

    /// <summary>The newest entry on which the present request depends; 0 for none.</summary>
    public long SeenIndex { get; set; }

    /// <summary>The present request has put something into the next entry.</summary>
    public bool HasWritten { get; set; }

    /// <summary>The present request uses a strong key, so no power cut may take back what it has written or seen.</summary>
    public bool NeedsSync { get; set; }

    /// <summary>About the size of the next entry.</summary>
    public long OpenBytes { get; private set; }

    public FullMembers Full { get; } = new(log);

    public bool HasOpenWrites => _changed.Count + _writes.Count + _parts.Count > 0;

    /// <summary>The index of the next entry. The host appends no other between a write and its proposal.</summary>
    public long OpenIndex => log.Last.Index + _parts.Count + 1;

    public bool IsRunningOut => OrderBallot.TermOf(_lastBallot + SpareBallots) != term;

    public Dot NextBallot(IActorContext context) => new(OrderBallot.Writer, ++_lastBallot);

    /// <param name="overwrites">The caller needs no value, so the version may be unread.</param>
    /// <param name="seesPlainWrites">It must include all that the own replica has, also while the key is in the overlay.</param>
    /// <returns>Null when the request must wait, for a read of the store or for an entry to be applied.</returns>
    public KeyVersion? Find(IActorContext context, StoreKey key, bool overwrites, bool seesPlainWrites)
    {
        NeedsSync |= key.IsStrong;
        if (_overlay.Count == 0 || !_overlay.TryGetValue(key, out Overlaid? overlaid))
            return stored.Find(context, key, overwrites);

        // A hot key must return to the store from time to time: folds free the pages of its tree, and hints arrive only there.
        if (overlaid.Version is { } old && (context.Now - old.ReadAt > stored.VersionAgeMax
            || (seesPlainWrites && (stored.Find(context, key, overwrites: false) is not { } own || !old.Set.Seen.Covers(own.Set.Seen)))))
            overlaid.IsDraining = true;
        if (overlaid.IsDraining)
            return null;
        SeenIndex = Math.Max(SeenIndex, overlaid.Index);
        return overlaid.Version;
    }

    /// <summary>Why a version must not enter the next entry; null when it may.</summary>
    /// <param name="bytes">About what the present request adds to that entry, with this version.</param>
    public KvError? RefusalOf(IActorContext context, StoreKey key, KeyVersion before, KeyVersion after, long bytes) =>
        Full.RefusalOf(context, key, before, after, OpenBytes + bytes);

    public void BeginRequest() => (SeenIndex, HasWritten, NeedsSync) = (0, false, false);

    public bool Has(StoreKey key) => _overlay.Count > 0 && _overlay.ContainsKey(key);

    /// <summary>True while no request can use the key, until it has left the overlay.</summary>
    public bool IsDraining(StoreKey key) => _overlay.GetValueOrDefault(key) is { IsDraining: true };

    /// <summary>True for a version of a key that only this owner may have, so that a later leader could lack it.</summary>
    public bool IsUnlogged(StoreKey key, KeyVersion version) =>
        version.Index == 0 && !key.IsStrong && version.IsMixed && !stored.IsLogged(key, version);

    /// <summary>Puts a version into the next entry.</summary>
    /// <param name="before">The version from which it was made, or the same one.</param>
    /// <param name="bytes">About the size of the change.</param>
    public void Write(StoreKey key, KeyVersion before, KeyVersion after, long bytes)
    {
        Overlaid overlaid = Open(key);
        if (overlaid.Before is null)
            _changed.Add(overlaid);
        (overlaid.Before, overlaid.Version, after.Index) = (overlaid.Before ?? before, after, OpenIndex);
        OpenBytes += bytes;
    }

    /// <summary>Puts an encoded write into the next entry. Its key can be used again once that is applied.</summary>
    public void Write(in KeyWrite write)
    {
        Invariant.Require(_overlay.GetValueOrDefault(write.Key)?.Before is null, "an encoded write is the first of its key", write.Key);
        _writes.Add(write);
        Drain(write);
    }

    /// <summary>The same for more writes than one entry takes. It moves the index of the next entry, so that must be empty.</summary>
    public void WriteInParts(KeyWrite[] writes, int writesMax)
    {
        _parts.AddRange(EntryBody.EncodeParts(_lastBallot, writes, writesMax));
        foreach (ref readonly KeyWrite write in writes.AsSpan())
            Drain(write);
    }

    /// <summary>A version for the members, which have the one from which it was made.</summary>
    public KeyWrite Encode(IActorContext context, StoreKey key, KeyVersion before, KeyVersion after) =>
        after.Lone.IsEmpty && !key.IsStrong
        && after.EditOf(before, stored.ShortStringBytesMax, context.ClusterNow.ToUnixTimeMilliseconds()) is { IsEmpty: false } edit
        && !IsUnlogged(key, before)
            ? new KeyWrite(key, edit, VersionHash.Absent)
            : after.ToWrite(key, before);

    /// <summary>Ends the next entry.</summary>
    /// <exception cref="PageUnavailableException">The writes are lost, so the term must end.</exception>
    public (EntryBody Body, ReadOnlyMemory<byte>[] Parts) TakeBodies(IActorContext context)
    {
        foreach (Overlaid changed in _changed)
        {
            _writes.Add(Encode(context, changed.Key, changed.Before!, changed.Version!));
            (changed.Before, changed.IsEdit) = (null, _writes[^1].Object.Span is [KeptPayload.Format, ..]);
            _proposed.Enqueue((changed.Index, changed));
            if (!changed.Key.IsStrong && changed.Version!.IsMixed)
                stored.NoteLogged(changed.Key, changed.Version);
        }

        var body = new EntryBody(_lastBallot, [.. _writes]);
        ReadOnlyMemory<byte>[] parts = [.. _parts];
        _changed.Clear();
        _writes.Clear();
        _parts.Clear();
        OpenBytes = 0;
        return (body, parts);
    }

    /// <summary>Forgets the versions that the replicas have now.</summary>
    /// <remarks>
    /// An edit that has met a plain write is logged again as a whole string, because every replica may have skipped it:
    /// 1. The leader edits a string, and its client gets the reply.
    /// 2. A concurrent plain write replaces that string on the replicas, before they apply the edit.
    /// </remarks>
    /// <param name="mayWrite">The leader takes proposals.</param>
    /// <returns>True when a request may have waited for one of them.</returns>
    public bool DropApplied(IActorContext context, bool mayWrite)
    {
        bool hasDrained = false;
        for (; _proposed.TryPeek(out (long Index, Overlaid Key) oldest) && oldest.Index <= log.Applied.Last.Index; _proposed.Dequeue())
        {
            (StoreKey key, KeyVersion? version) = (oldest.Key.Key, oldest.Key.Version);
            if (oldest.Key.Index != oldest.Index)
                continue;
            if (oldest.Key.IsEdit && context.Store.VersionOf(key) is { } own && own != version!.Hash)
            {
                if (!mayWrite)
                    break;
                Write(version.ToWrite(key, version));
            }
            else if (_overlay.Remove(key))
            {
                hasDrained |= oldest.Key.IsDraining;
                if (oldest.Key.IsEdit)
                    PageStore.Of(context).OnEditApplied(key, version!.Set);
                else if (version is { IsPaged: true })
                    stored.OnApplied(key, version);
            }
        }

        return hasDrained;
    }

    private void Drain(in KeyWrite write)
    {
        Overlaid overlaid = Open(write.Key);
        (overlaid.IsDraining, overlaid.IsEdit, overlaid.Version) = (true, false, null);
        _proposed.Enqueue((OpenIndex, overlaid));
        OpenBytes += write.Object.Length;
    }

    private Overlaid Open(StoreKey key)
    {
        Overlaid overlaid = CollectionsMarshal.GetValueRefOrAddDefault(_overlay, key, out _) ??= new Overlaid(key);
        (overlaid.Index, SeenIndex, HasWritten) = (OpenIndex, OpenIndex, true);
        return overlaid;
    }

    private sealed class Overlaid(StoreKey key)
    {
        public StoreKey Key => key;

        /// <summary>Null only while it is draining.</summary>
        public KeyVersion? Version { get; set; }

        /// <summary>The newest entry with the key.</summary>
        public long Index { get; set; }

        /// <summary>The version before the next entry; null unless that entry changes the key.</summary>
        public KeyVersion? Before { get; set; }

        /// <summary>The last entry with the key has only an edit of its string.</summary>
        public bool IsEdit { get; set; }

        /// <summary>No further request uses the key until it has left the overlay.</summary>
        public bool IsDraining { get; set; }
    }
}
