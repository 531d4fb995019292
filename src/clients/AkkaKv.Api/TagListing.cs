using System.Security.Cryptography;

namespace AkkaKv.Api;

/// <summary>The watched keys that a <c>{tag}</c> of a strong bucket has now. Its other keys are deleted or expired.</summary>
/// <remarks>A large tag takes several listings, each for one range of its names.</remarks>
/// <param name="Bucket">The strong bucket.</param>
/// <param name="TagHash">The first 16 bytes of the SHA-256 of the tag with its braces, as lowercase hexadecimal digits.</param>
/// <param name="Keys">The names of the present keys.</param>
public sealed record TagListing(string Bucket, string TagHash, IReadOnlyList<ReadOnlyMemory<byte>> Keys)
{
    private const int HashBytes = 16;

    /// <summary>The tag with its braces. It is empty if the watch has a prefix and no key of the tag, so that no name leaks.</summary>
    public ReadOnlyMemory<byte> Tag { get; init; }

    /// <summary>The last name before the range; empty if the range begins with the first.</summary>
    public ReadOnlyMemory<byte> After { get; init; }

    /// <summary>The last name of the range; empty if the range has no end.</summary>
    public ReadOnlyMemory<byte> Through { get; init; }

    /// <summary>True for a key that has this tag, lies in the range, and is not listed. Remove it from your copy.</summary>
    public bool Removes(EntryKey key)
    {
        ArgumentNullException.ThrowIfNull(key);
        ReadOnlySpan<byte> name = key.Name.Span, tag = StrongNames.TagOf(name);
        return key.Bucket == Bucket && (Tag.IsEmpty ? HashOf(tag) == TagHash : tag.SequenceEqual(Tag.Span))
            && Compare(name, After.Span) > 0 && (Through.IsEmpty || Compare(name, Through.Span) <= 0)
            && !Keys.Any(present => present.Span.SequenceEqual(key.Name.Span));
    }

    internal static string HashOf(ReadOnlySpan<byte> tag) => Convert.ToHexString(SHA256.HashData(tag), 0, HashBytes).ToLowerInvariant();

    /// <summary>The order of the names in a register: by their lengths as varints, and then by their bytes.</summary>
    internal static int Compare(ReadOnlySpan<byte> left, ReadOnlySpan<byte> right)
    {
        ReadOnlySpan<byte> one = ShortNameOf(left), other = ShortNameOf(right);
        return one.Length == other.Length ? one.SequenceCompareTo(other) : RankOf(one.Length).CompareTo(RankOf(other.Length));

        static (int, int) RankOf(int length) => length < 128 ? (length, 0) : (128 + (length % 128), length / 128);
    }

    /// <summary>A long name is cut, and ends with its hash. Its length tells it from all short names.</summary>
    internal static ReadOnlySpan<byte> ShortNameOf(ReadOnlySpan<byte> name) => name.Length <= EntryKey.ShortNameBytesMax
        ? name
        : (byte[])[.. name[..(EntryKey.ShortNameBytesMax + 1 - SHA256.HashSizeInBytes)], .. SHA256.HashData(name)];
}
