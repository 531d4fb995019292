using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>Finds when the keys in an object expire. The register of a tag has many.</summary>
internal static class KeyExpiries
{
    private const int KeysMax = 1024;

    public static KeyExpired[] Until(StoreKey key, SiblingSet set, long horizonMillis) =>
        [.. Of(key, set, horizonMillis).Where(one => one.AtMillis != 0 && one.AtMillis <= horizonMillis)];

    /// <summary>The next expiry among the listed keys of a tag, which the entries of its set do not show.</summary>
    /// <returns><see cref="long.MaxValue"/> for none.</returns>
    public static long NextListed(StoreKey key, SiblingSet set, long afterMillis)
    {
        long next = long.MaxValue;
        if (!key.IsStrong || StrongNames.TagOf(key.Name.Span).IsEmpty)
            return next;
        foreach (KeyEntry entry in RegisterCodec.Decode(RegisterState.Of(set).Value)?.Keys ?? [])
            next = entry.Value.ExpiresAtMillis > Math.Max(0, afterMillis) ? Math.Min(next, entry.Value.ExpiresAtMillis) : next;
        return next;
    }

    private static IEnumerable<KeyExpired> Of(StoreKey key, SiblingSet set, long horizonMillis)
    {
        if (!key.IsStrong)
            return StructuredValue.HasAnyValue(set, horizonMillis) ? [] : [new(new EntryKey(key.Bucket, key.Name), EndOf(set))];
        if (RegisterState.Of(set).Decode() is not { } content)
            return [];
        IEnumerable<ReadOnlyMemory<byte>> due = content.Tree.HasKeys ? content.Tree.NamesDueAt(horizonMillis).Take(KeysMax) : [];
        return content.Keys.Concat(due.Select(content.Tree.KeyOf).OfType<KeyEntry>())
            .Select(entry => new KeyExpired(new EntryKey(key.Bucket, entry.Name), entry.Value.ExpiresAtMillis));
    }

    private static long EndOf(SiblingSet set)
    {
        long end = Slots.ExpiryOf(new DotView(set.Entries));
        foreach (VersionedValue value in set.Plain)
            end = value.Content.IsTombstone ? end : Math.Max(end, value.Content.ExpiresAtMillis);
        return end;
    }
}
