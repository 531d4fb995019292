using AkkaKv.Api.Spelling;

namespace AkkaKv.Api;

/// <summary>
/// Names one entry: a bucket and a key within it. Both are part of what is hashed to a partition.
/// </summary>
/// <remarks>
/// Shape: <see cref="Bucket"/> is 1 to 64 characters of <c>a-z A-Z 0-9 . _ -</c> and does not start with a dot. That of a strong
/// bucket has <c>strong:</c> before these;
/// <see cref="Name"/> is up to <see cref="KvLimits.KeyBytesMax"/> bytes of any content, and not empty in a strong bucket.
/// The limits are checked by the gateway, not here, so that an invalid key gives an error and not an exception.
/// </remarks>
public sealed record EntryKey(string Bucket, ReadOnlyMemory<byte> Name)
{
    /// <summary>The largest number of characters of a bucket's name.</summary>
    public const int BucketCharsMax = 64;

    /// <summary>The largest value of Limits:KeyBytesMax.</summary>
    internal const int StoredNameBytesMax = 16 << 10;

    /// <summary>A longer name counts as several keys in a batch, and is shortened by a hash in paths and listings.</summary>
    internal const int ShortNameBytesMax = 1024;

    /// <summary>Makes a key from text; the name is its UTF-8 bytes.</summary>
    /// <exception cref="ArgumentException">The name has half of a surrogate pair, which has no UTF-8 bytes.</exception>
    public static EntryKey FromText(string bucket, string name)
    {
        ArgumentNullException.ThrowIfNull(name);
        return new EntryKey(bucket, StrictText.Encode(name));
    }

    /// <summary>The key's name as text, with <c>\xHH</c> for each byte that is not UTF-8; for messages to people.</summary>
    public string NameText => VisibleText.Of(Name.Span);

    /// <summary>False for a name that no write can store. A read of it is a miss.</summary>
    internal bool CanExist => Name.Length <= StoredNameBytesMax && !(Name.IsEmpty && StrongNames.IsStrong(Bucket));

    /// <summary>The number of keys for which a name counts in a page, so that a limit on keys also bounds their bytes.</summary>
    internal static int WeightOf(int nameBytes) => 1 + ((nameBytes - 1) / ShortNameBytesMax);

    /// <summary>True when both name the same bucket and the same bytes.</summary>
    public bool Equals(EntryKey? other) => other is not null && Bucket == other.Bucket && Name.Span.SequenceEqual(other.Name.Span);

    /// <inheritdoc/>
    public override int GetHashCode()
    {
        var hash = new HashCode();
        hash.Add(Bucket, StringComparer.Ordinal);
        hash.AddBytes(Name.Span);
        return hash.ToHashCode();
    }

    /// <summary><c>bucket/name</c>.</summary>
    public override string ToString() => $"{Bucket}/{NameText}";
}
