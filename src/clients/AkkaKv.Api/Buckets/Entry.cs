using System.Diagnostics.CodeAnalysis;
using System.Globalization;

namespace AkkaKv.Api.Buckets;

/// <summary>One of a key's concurrent values.</summary>
/// <param name="Value">The value.</param>
/// <param name="WrittenAt">The wall clock of the node that made the write; null when it is unknown.</param>
/// <param name="ExpiresAt">When the value stops being visible; null is never.</param>
public sealed record Sibling<T>(T Value, DateTimeOffset? WrittenAt = null, DateTimeOffset? ExpiresAt = null);

/// <summary>An event of a watch.</summary>
/// <param name="Entry">The key as it was read after a write or a delete; null for a reset.</param>
public sealed record BucketChange<T>(Entry<T>? Entry)
{
    /// <summary>The watch has begun, or has missed writes. Discard copies of the watched keys, and read them again.</summary>
    [MemberNotNullWhen(false, nameof(Entry))]
    public bool IsReset => Entry is null;
}

/// <summary>A key as it was read. Its values are deserialized on first use, so that an invalid one does not end a scan.</summary>
/// <param name="key">The key.</param>
/// <param name="snapshot">The result of the read.</param>
/// <param name="serializer">Reads the values.</param>
/// <param name="resolver">Merges concurrent values; null for none.</param>
public sealed class Entry<T>(EntryKey key, EntrySnapshot snapshot, IValueSerializer<T> serializer, IConflictResolver<T>? resolver = null)
{
    private bool _isResolved;

    /// <summary>The key within its bucket.</summary>
    /// <exception cref="AkkaKvFormatException">The key is not UTF-8.</exception>
    public string Key => field ??= BucketErrors.TextOf(key);

    /// <summary>True when the key has a value.</summary>
    public bool Found => snapshot.Found;

    /// <summary>In a strong bucket: a number that each write raises; 0 for an absent key.</summary>
    /// <exception cref="InvalidOperationException">The bucket is not strong.</exception>
    public long Version => !StrongNames.IsStrong(key.Bucket) ? throw BucketErrors.NoVersions(key.Bucket)
        : snapshot.Siblings is [var only] ? long.Parse(only.Tag, CultureInfo.InvariantCulture) : 0;

    /// <summary>The key's values: none, one, or several concurrent ones. All readers get them in the same order.</summary>
    /// <exception cref="AkkaKvFormatException">The serializer cannot read one of them.</exception>
    public IReadOnlyList<Sibling<T>> Siblings => field ??= ReadSiblings();

    /// <summary>The only value, the resolver's merge of several, or the default of the type for none.</summary>
    /// <exception cref="AkkaKvConflictException">The key has different values, and the bucket has no resolver.</exception>
    /// <exception cref="AkkaKvFormatException">The serializer cannot read a value.</exception>
    public T? Value
    {
        get
        {
            if (Volatile.Read(ref _isResolved))
                return field;
            field = Resolve();
            Volatile.Write(ref _isResolved, true);
            return field;
        }
    }

    /// <summary>The bytes, the context and the quorum of the read.</summary>
    public EntrySnapshot Snapshot => snapshot;

    internal EntryKey StoredKey => key;

    /// <summary>The last expiry of the values; null if one has none.</summary>
    internal DateTimeOffset? ExpiresAt => snapshot.Siblings.Any(static sibling => sibling.ExpiresAt is null)
        ? null
        : snapshot.Siblings.Max(static sibling => sibling.ExpiresAt);

    /// <summary>The stored values from which <see cref="Value"/> is made.</summary>
    internal ReadOnlyMemory<byte>[] Sources => snapshot.Siblings.Count > 1 && resolver is not null && !ConflictResolver.Merges(resolver)
        ? [snapshot.Siblings.OrderBy(static sibling => sibling.WrittenAt).Last().Value]
        : [.. snapshot.Siblings.Select(static sibling => sibling.Value)];

    // The resolver gets objects of its own, because it may merge into one of them.
    private T? Resolve() => snapshot.Siblings switch
    {
        [] => default,
        [var only] => Read(only),
        _ when resolver is not null => resolver.Resolve(ReadSiblings()),
        var several => AreEqual(several) ? Read(several[0]) : throw BucketErrors.Unresolved(key, several.Count),
    };

    private static bool AreEqual(IReadOnlyList<Sibling> siblings) =>
        siblings.All(sibling => sibling.Value.Span.SequenceEqual(siblings[0].Value.Span));

    private Sibling<T>[] ReadSiblings() =>
        [.. snapshot.Siblings.Select(sibling => new Sibling<T>(Read(sibling), sibling.WrittenAt, sibling.ExpiresAt))];

    private T Read(Sibling sibling) => new ValueCodec<T>(serializer).Decode(key, sibling.Value);
}
