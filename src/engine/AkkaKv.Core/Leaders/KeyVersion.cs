using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Leaders;

/// <summary>One state of a key at its leader. The usual small value is decoded only on demand.</summary>
internal sealed class KeyVersion
{
    // A replica frees an expired string unless its tail has the key. So an edit must reach the replicas well before that expiry.
    private const long BaseLifeMillisMin = 30_000;

    private SiblingSet? _set;
    private ulong? _hash;
    private RegisterVersion? _register;
    private DeferredWrite? _deferred;

    private KeyVersion(SiblingSet? set, ReadOnlyMemory<byte> lone, ulong? hash, TimeSpan readAt) =>
        (_set, Lone, _hash, ReadAt) = (set, lone, hash, readAt);

    /// <summary>The encoding of a set with only an ordered plain value; empty for any other.</summary>
    public ReadOnlyMemory<byte> Lone { get; }

    /// <exception cref="PageUnavailableException">The object of a deferred write cannot be made.</exception>
    public SiblingSet Set => _set ??= _register?.ToSet() ?? _deferred?.MakeSet()
        ?? (SiblingSetCodec.TryDecode(Lone, out SiblingSet set) ? set : throw new InvariantException("a lone value decodes"));

    /// <summary>The change of a deferred write until its <see cref="Set"/> is made; else null. Nothing in it expires.</summary>
    public OpenChange? Open => _set is null ? _deferred?.Change : null;

    /// <summary>Only for a strong key.</summary>
    public RegisterVersion Register => _register ??= RegisterVersion.Of(Set);

    /// <summary>As in the index.</summary>
    public ulong Hash => _hash ??= SiblingSetCodec.TryReadLone(Lone, out _, out _, out ulong ballot)
        ? VersionHash.Of(new Dot(OrderBallot.Writer, ballot))
        : VersionHash.Of(Set);

    /// <summary>When this version, or the one from which it stems, was read from the store.</summary>
    public TimeSpan ReadAt { get; }

    /// <summary>The entry that has it; 0 for a stored version, and for that of an open transaction.</summary>
    public long Index { get; set; }

    /// <summary>Only the index was asked. The set is empty, and serves only for an overwrite.</summary>
    public bool IsUnread { get; private init; }

    /// <summary>For an ordinary key: a plain write has taken part in it, so it may differ between the owners.</summary>
    public bool IsMixed => Lone.IsEmpty && Open is null && Set.Seen.Newest is not ([] or [{ Writer: OrderBallot.Writer }]);

    /// <summary>While it is <see cref="Open"/>, this tells it for its base.</summary>
    public bool IsPaged => _register?.Content?.Tree.Entries.IsPaged ?? Open?.Base.IsPaged ?? (Lone.IsEmpty && Set.IsPaged);

    /// <summary>What an overwrite starts from. It needs nothing of a lone value.</summary>
    public SiblingSet ToOverwrite => Lone.IsEmpty ? Set : SiblingSet.Empty;

    /// <summary>About the size of its encoding, without pages.</summary>
    public long Bytes
    {
        get
        {
            if (_register?.Content is { } content)
                return content.Bytes + (IsPaged ? 0 : content.Tree.Entries.Bytes);
            if (Open is { } open)
                return open.Base.IsPaged ? 0 : open.Value.Size;
            long bytes = !Lone.IsEmpty ? Lone.Length : Set.IsPaged ? 0 : Set.StoredEntries.Bytes;
            foreach (VersionedValue value in Lone.IsEmpty ? Set.StoredPlain : [])
                bytes += value.Content.Payload.Length;
            return bytes;
        }
    }

    public static KeyVersion Of(SiblingSet set, TimeSpan readAt) => new(set, default, hash: null, readAt);

    public static KeyVersion Of(RegisterVersion register, TimeSpan readAt) =>
        new(set: null, default, hash: null, readAt) { _register = register };

    public static KeyVersion Of(DeferredWrite write, TimeSpan readAt) => new(set: null, default, hash: null, readAt) { _deferred = write };

    public static KeyVersion OfLone(ReadOnlyMemory<byte> lone, TimeSpan readAt) => new(set: null, lone, hash: null, readAt);

    public static KeyVersion Unread(ulong hash, TimeSpan readAt) => new(SiblingSet.Empty, default, hash, readAt) { IsUnread = true };

    /// <summary>This version as an edit of an earlier one, if a command has changed a part of a long string, or only its expiry.</summary>
    /// <returns>Empty for any other change.</returns>
    public ReadOnlyMemory<byte> EditOf(KeyVersion before, int aboveBytes, long nowMillis) =>
        Lone.IsEmpty && _register is null && before != this
        && Set is { StoredEntries.Count: 0, StoredPlain: [{ Content.Payload: var text }] } && text.Length > aboveBytes
        && before.Set.StoredPlain is [{ Content: var old }]
        && (old.ExpiresAtMillis == 0 || old.ExpiresAtMillis - nowMillis > BaseLifeMillisMin)
        && (EditedString.Of(text) is not null || text.Equals(old.Payload))
            ? KeptPayload.Between(before.Set, Set, aboveBytes, editBytesMax: int.MaxValue)
            : default;

    /// <summary>This version for members that have an earlier one. Only a paged one needs that, and any other travels whole.</summary>
    public KeyWrite ToWrite(StoreKey key, KeyVersion before) => new(
        key,
        !Lone.IsEmpty ? Lone
            : before == this ? SiblingSetCodec.Encode(Set)
            : ObjectHead.EncodeChange(before.Open is not null || before.IsPaged ? before.Set : SiblingSet.Empty, Set),
        before.IsPaged ? VersionHash.Absent : before.Hash);
}
