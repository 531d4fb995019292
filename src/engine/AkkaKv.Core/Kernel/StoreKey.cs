using System.Buffers.Binary;
using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Hashing;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Core.Kernel;

/// <summary>
/// A key as it is hashed, stored and sent: one byte with the length of the bucket's name, the bucket's name, the key's
/// name. Caches its hash, so that it is computed once per request.
/// </summary>
/// <remarks>
/// Once a bucket was emptied, its name is followed by '~' and its generation in hexadecimal digits. The hash leaves these out, so a key
/// stays in its partition, and clients need not know generations. See ADR 96.
/// </remarks>
public sealed class StoreKey : IEquatable<StoreKey>
{
    /// <summary>The maximum length in bytes: the length byte, a 64-byte bucket, its generation, the longest name.</summary>
    public const int BytesMax = KeyHash.BytesMax + 1 + GenerationDigitsMax;

    /// <summary>Has the outcomes of transactions. No client can name it.</summary>
    public const string DecisionBucket = ".transactions";

    private const char GenerationMark = '~';

    // Enough for every epoch.
    private const int GenerationDigitsMax = 13;

    // An empty bucket, which no other key has, and the hash of the value's key.
    private const int PageHeaderBytes = 1 + sizeof(ulong);

    // The bits that choose the partition in the largest ring.
    private const ulong PartitionMask = 0xFFFFUL << 48;

    // These take the space of one memory. Each step of a request asks for the two flags.
    private readonly byte[] _array;
    private readonly int _start;
    private readonly ushort _length;
    private readonly bool _hasGeneration;

    private StoreKey(ReadOnlyMemory<byte> bytes, ulong hash)
    {
        ArraySegment<byte> all = MemoryMarshal.TryGetArray(bytes, out ArraySegment<byte> segment) ? segment : bytes.ToArray();
        (_array, _start, _length, Hash) = (all.Array!, all.Offset, checked((ushort)all.Count), hash);
        ReadOnlySpan<byte> bucket = Span is [var length, .. var rest] && length <= rest.Length ? rest[..length] : [];
        (IsStrong, _hasGeneration) = (bucket.StartsWith("strong:"u8), bucket.Contains((byte)GenerationMark));
    }

    /// <summary>The canonical bytes.</summary>
    public ReadOnlyMemory<byte> Bytes => new(_array, _start, _length);

    /// <inheritdoc cref="Bytes"/>
    public ReadOnlySpan<byte> Span => new(_array, _start, _length);

    /// <summary>XXH64 of the bytes without the generation, seed 0. Its top bits are the partition.</summary>
    public ulong Hash { get; }

    /// <summary>The bucket's name.</summary>
    public string Bucket => Encoding.ASCII.GetString(BucketBytes);

    /// <summary>The bucket's name with its generation.</summary>
    public string StoredBucket => Encoding.ASCII.GetString(StoredBucketOf(Span));

    /// <summary>The generation of the bucket; 0 for its first.</summary>
    public long Generation => _hasGeneration ? GenerationOf(StoredBucketOf(Span)) : 0;

    internal ReadOnlySpan<byte> BucketBytes => BucketOf(StoredBucketOf(Span));

    /// <summary>The key's name within the bucket.</summary>
    public ReadOnlyMemory<byte> Name => Bytes[(1 + Span[0])..];

    /// <summary>True for a register of a strong bucket.</summary>
    public bool IsStrong { get; }

    /// <summary>True for the cluster's own records: terms, floors, users and leases.</summary>
    public bool IsSystem => IsOfSystem(Span);

    public bool IsDecision => Span[1] == '.' && IsIn(DecisionBucket);

    /// <summary><see cref="IsSystem"/> for the bytes of a key.</summary>
    public static bool IsOfSystem(ReadOnlySpan<byte> bytes) =>
        bytes is [var length, (byte)'.' or (byte)'s', ..] && length < bytes.Length && StoredBucketOf(bytes) is var bucket
        && (Ascii.Equals(bucket, DecisionBucket) || bucket.SequenceEqual("strong:"u8) || Ascii.Equals(bucket, Principal.ReservedBucket));

    /// <summary>Whether these are the bytes of a key in any generation of the bucket.</summary>
    public static bool IsOfBucket(ReadOnlySpan<byte> bytes, string bucket) => Ascii.Equals(BucketOf(StoredBucketOf(bytes)), bucket);

    /// <summary>The key of the object that holds a client's key. Strong keys with the same tag share one.</summary>
    public static StoreKey Holding(string bucket, ReadOnlySpan<byte> name) =>
        Of(bucket, StrongNames.IsStrong(bucket) ? StrongNames.RegisterOf(name) : name);

    /// <summary>True for what <see cref="Of"/> takes: a bucket of 1 to 64 ASCII characters and a name that can exist in it.</summary>
    public static bool CanBe(string? bucket, ReadOnlySpan<byte> name) =>
        bucket is { Length: >= 1 and <= 64 } && name.Length <= EntryKey.StoredNameBytesMax && Ascii.IsValid(bucket)
        && !bucket.Contains(GenerationMark) && !(name.IsEmpty && StrongNames.IsStrong(bucket));

    /// <summary>Makes a key from a bucket of 1 to 64 ASCII characters and a name of up to 16 KiB.</summary>
    public static StoreKey Of(string bucket, ReadOnlySpan<byte> name)
    {
        Invariant.Require(bucket.Length is >= 1 and <= 64, "a bucket has 1 to 64 characters", bucket.Length);
        Invariant.Require(Ascii.IsValid(bucket), "a bucket has ASCII characters", bucket);
        Invariant.Require(name.Length <= EntryKey.StoredNameBytesMax, "a key has at most 16 KiB", name.Length);
        var bytes = new byte[KeyHash.LengthOf(bucket, name)];
        return new StoreKey(bytes, KeyHash.Write(bucket, name, bytes));
    }

    /// <summary>The key of a page of a value. It is in the value's partition, and its <see cref="Name"/> begins with that hash.</summary>
    public static StoreKey OfPage(ulong valueHash, ReadOnlySpan<byte> name)
    {
        var bytes = new byte[PageHeaderBytes + name.Length];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), valueHash);
        name.CopyTo(bytes.AsSpan(PageHeaderBytes));
        return OfStored(bytes);
    }

    /// <summary>A key or a page's key that this node has stored. The memory must not change afterwards.</summary>
    public static StoreKey OfStored(ReadOnlyMemory<byte> bytes) => new(bytes, HashOf(bytes.Span));

    /// <summary>The <see cref="Hash"/> of a key or a page's key.</summary>
    public static ulong HashOf(ReadOnlySpan<byte> bytes) => bytes.Length >= PageHeaderBytes && bytes[0] == 0
        ? (BinaryPrimitives.ReadUInt64LittleEndian(bytes[1..]) & PartitionMask) | (StableHash.Of(bytes) & ~PartitionMask)
        : HashWithoutGeneration(bytes);

    /// <summary>Parses canonical bytes from a disk or a peer. The memory must not change afterwards.</summary>
    /// <returns>False when the bytes are not a key.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out StoreKey? key)
    {
        key = IsCanonical(bytes.Span) ? OfStored(bytes) : null;
        return key is not null;
    }

    /// <summary>True for the bytes that <see cref="TryRead"/> takes.</summary>
    internal static bool IsCanonical(ReadOnlySpan<byte> bytes)
    {
        if (bytes is not [>= 1 and var bucketLength, ..] || bytes.Length - 1 - bucketLength is < 0 or > EntryKey.StoredNameBytesMax)
            return false;
        ReadOnlySpan<byte> stored = StoredBucketOf(bytes);
        if (bytes.Length == 1 + bucketLength && stored.StartsWith("strong:"u8))
            return false;
        int nameLength = BucketOf(stored).Length;
        return nameLength is >= 1 and <= 64 && (nameLength == bucketLength || GenerationOf(stored) != 0);
    }

    /// <summary>The name within a <see cref="StoredBucket"/>.</summary>
    public static string BucketOf(string storedBucket) =>
        storedBucket.IndexOf(GenerationMark) is >= 0 and var mark ? storedBucket[..mark] : storedBucket;

    /// <summary>The <see cref="StoredBucket"/> of a bucket's keys in one generation.</summary>
    public static string StoredBucketOf(string bucket, long generation) =>
        generation == 0 ? bucket : string.Create(CultureInfo.InvariantCulture, $"{bucket}{GenerationMark}{generation:x}");

    /// <summary>The same key in another generation of its bucket.</summary>
    public StoreKey In(long generation)
    {
        Span<byte> suffix = stackalloc byte[1 + GenerationDigitsMax];
        suffix[0] = (byte)GenerationMark;
        bool fits = generation.TryFormat(suffix[1..], out int digits, "x", CultureInfo.InvariantCulture);
        Invariant.Require(fits, "a generation is an epoch", generation);
        suffix = suffix[..(generation == 0 ? 0 : 1 + digits)];
        ReadOnlySpan<byte> bucket = BucketBytes;
        byte[] bytes = [(byte)(bucket.Length + suffix.Length), .. bucket, .. suffix, .. Name.Span];
        return new StoreKey(bytes, Hash);
    }

    /// <summary>Orders keys by hash, then by their bytes: the same order on every node.</summary>
    public static int CompareByHash(StoreKey left, StoreKey right) =>
        left.Hash != right.Hash ? left.Hash.CompareTo(right.Hash) : left.Span.SequenceCompareTo(right.Span);

    public bool IsIn(string bucket) => Ascii.Equals(Span.Slice(1, Span[0]), bucket);

    public bool Equals(StoreKey? other) =>
        ReferenceEquals(this, other) || (other is not null && Hash == other.Hash && Span.SequenceEqual(other.Span));

    public override bool Equals(object? obj) => Equals(obj as StoreKey);

    public override int GetHashCode() => (int)Hash;

    public override string ToString() => $"{StoredBucket}/{VisibleText.Of(Name.Span)}";

    /// <returns>0 also for a malformed generation.</returns>
    internal static long GenerationOf(ReadOnlySpan<byte> storedBucket) =>
        storedBucket[BucketOf(storedBucket).Length..] is [_, .. { Length: <= GenerationDigitsMax } digits]
        && long.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out long generation) ? generation : 0;

    private static ulong HashWithoutGeneration(ReadOnlySpan<byte> bytes)
    {
        int mark = bytes.Length is > 0 and <= BytesMax && bytes.Length > bytes[0]
            ? StoredBucketOf(bytes).IndexOf((byte)GenerationMark)
            : -1;
        if (mark < 0)
            return StableHash.Of(bytes);
        Span<byte> plain = stackalloc byte[bytes.Length - bytes[0] + mark];
        plain[0] = (byte)mark;
        bytes.Slice(1, mark).CopyTo(plain[1..]);
        bytes[(1 + bytes[0])..].CopyTo(plain[(1 + mark)..]);
        return StableHash.Of(plain);
    }

    private static ReadOnlySpan<byte> StoredBucketOf(ReadOnlySpan<byte> bytes) => bytes.Slice(1, bytes[0]);

    private static ReadOnlySpan<byte> BucketOf(ReadOnlySpan<byte> stored) =>
        stored.IndexOf((byte)GenerationMark) is >= 0 and var mark ? stored[..mark] : stored;
}
