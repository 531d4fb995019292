using AkkaKv.Api;
using AkkaKv.Commands.Collections;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Describes an object to the index. The result depends on no clock, so replicas with the same object agree on it.</summary>
public static class IndexStates
{
    // A file has few larger records, so reading them later takes little time.
    private const int SmallBytesMax = 1024;

    private static readonly byte[] ScoresPath =
        [1, (byte)Part.Map, (byte)CollectionReader.SortedName.Length, .. CollectionReader.SortedName, 1, (byte)Part.Map];

    public static IndexState Of(StoreKey key, SiblingSet set)
    {
        IndexState state = key.IsSystem ? With(Presence.Deleted)
            : !RegisterState.IntentOf(key, set).IsEmpty ? With(Presence.Unsure)
            : key.IsStrong ? OfRegister(key, set) : OfValues(set);
        return state with { Version = VersionHash.Of(set), PageBytes = set.IsPaged ? uint.CreateSaturating(set.StoredEntries.Bytes) : 0 };
    }

    /// <summary>For a record that an opening reads anyway. A large or paged one stays unexamined.</summary>
    public static IndexState OfSmall(ReadOnlySpan<byte> key, ReadOnlySpan<byte> stored) =>
        stored.Length <= SmallBytesMax && stored is [>= SiblingSetCodec.Format and <= SiblingSetCodec.FormatWithOrder, ..]
            && SiblingSetCodec.TryDecode(stored.ToArray(), out SiblingSet set)
            ? Of(StoreKey.OfStored(key.ToArray()), set)
            : default;

    /// <summary>For a record that an opening reads to learn whether it is dead; null for a paged one.</summary>
    /// <param name="passedMillis">A time that the clocks of a majority have passed.</param>
    public static (IndexState State, bool IsDead)? OfRead(StoreKey key, ReadOnlyMemory<byte> stored, long passedMillis) =>
        !ObjectHead.NeedsPages(stored) && SiblingSetCodec.TryDecode(stored, out SiblingSet set)
            ? (Of(key, set), WriteTraits.LifeOf(key, set).IsDead || HasExpired(key, set, passedMillis))
            : null;

    /// <summary>Such a key is dead, although its value cannot be freed while members are away.</summary>
    internal static bool HasExpired(StoreKey key, SiblingSet set, long passedMillis) =>
        !key.IsStrong && set is { Count: > 0, Intent.IsEmpty: true } && !StructuredValue.HasAnyValue(set, passedMillis);

    private static IndexState OfValues(SiblingSet set)
    {
        long? end = null;
        foreach (VersionedValue value in set.Plain)
        {
            if (value.Content is { IsTombstone: false, ExpiresAtMillis: var at })
                end = end == 0 || at == 0 ? 0 : Math.Max(end ?? at, at);
        }

        // A masked value may return in a merge.
        bool isSimple = set.StoredEntries.Summary.Live == 0 && set.StoredPlain.Length == set.Plain.Length;
        if (end is { } last)
            return With(isSimple ? Presence.Plain : Presence.Structured, last);
        if (set.Entries.Summary.Live == 0)
            return With(isSimple ? Presence.Deleted : Presence.Hidden);
        try
        {
            return HasItem(set) && !HasRepeatedUpdate(set)
                ? With(Presence.Structured, set.Entries.Summary.FirstExpiryMillis)
                : With(Presence.Unsure);
        }
        catch (PageUnavailableException)
        {
            return With(Presence.Unsure);
        }
    }

    // An empty collection is a value, but no key of Redis. Each writer adds at most two entries that only keep a container in existence.
    private static bool HasItem(SiblingSet set)
    {
        EntryTree entries = set.Entries;
        if (entries.Summary.Live > 2 * set.Seen.Newest.Length)
            return true;
        for (int at = 0; (at = entries.Find(at, entries.Count, static (in summary) => summary.Live > 0)) < entries.Count; at++)
        {
            ReadOnlySpan<byte> path = entries[at].Path.Span;
            if (path is not [1, (byte)Part.Map or (byte)Part.Set or (byte)Part.List] && !path.SequenceEqual(ScoresPath))
                return true;
        }

        return false;
    }

    // Readers leave out the entries of an update that two owners have run.
    private static bool HasRepeatedUpdate(SiblingSet set) =>
        set.Seen.Newest.Length > 1 && set.Entries.Summary.Has(EntryKinds.UpdateId) && UpdateIds.RepeatedIn(new(set.Entries)).Count > 0;

    // A merge keeps the value with the later ballot, so a register without keys adds none.
    private static IndexState OfRegister(StoreKey key, SiblingSet set) => RegisterCodec.Decode(RegisterState.Of(set).Value) switch
    {
        { Keys: [] } when set.Entries.Summary.Live == 0 => With(Presence.Deleted),
        { Keys: [], Locks: [] } when StrongNames.TagOf(key.Name.Span).IsEmpty => OfKeyInTree(key, set),
        { Keys: [var only] } when StrongNames.TagOf(key.Name.Span).IsEmpty => With(Presence.Plain, only.Value.ExpiresAtMillis),
        { } content when set.Entries.Summary.Live == 0 => With(Presence.Unsure) with { IsGrouped = IsGrouped(key, content) },
        _ => With(Presence.Unsure),
    };

    private static bool IsGrouped(StoreKey register, RegisterContent content)
    {
        ReadOnlySpan<byte> tag = StrongNames.TagOf(register.Name.Span);
        foreach (KeyEntry key in content.Keys)
        {
            if (!key.Name.Span.StartsWith(tag))
                return false;
        }

        return !tag.IsEmpty;
    }

    private static IndexState OfKeyInTree(StoreKey key, SiblingSet set)
    {
        try
        {
            // An upload keeps a register in existence without a key.
            (var tree, long first) = (new KeyTree(set.Entries), set.Entries.Summary.FirstExpiryMillis);
            if (first != 0 && tree.UploadOf(key.Name) is not null)
                return With(Presence.Unsure);
            long end = set.Plain[0].Content.ExpiresAtMillis;
            if (!RedisDatabases.Contains(key.Bucket) || tree.RootOf(key.Name) is not { Exists: true } value)
                return With(Presence.Plain, end);

            // The first part that expires may be the last field.
            return CommandView.IsEmpty(value) ? With(Presence.Unsure)
                : first != 0 && (end == 0 || first < end) ? With(Presence.Structured, first)
                : With(Presence.Plain, end);
        }
        catch (PageUnavailableException)
        {
            return With(Presence.Unsure);
        }
    }

    private static IndexState With(Presence presence, long expiresAtMillis = 0) => new(presence, Version: 0, expiresAtMillis);
}
