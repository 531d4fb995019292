using System.Buffers.Binary;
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
public sealed class StoreKey : IEquatable<StoreKey>
{
    /// <summary>The maximum length in bytes: the length byte, a 64-byte bucket, a 1,024-byte key.</summary>
    public const int BytesMax = KeyHash.BytesMax;

    // An empty bucket, which no other key has, and the hash of the value's key.
    private const int PageHeaderBytes = 1 + sizeof(ulong);

    // The bits that choose the partition in the largest ring.
    private const ulong PartitionMask = 0xFFFFUL << 48;

    private StoreKey(ReadOnlyMemory<byte> bytes, ulong hash)
    {
        Bytes = bytes;
        Hash = hash;
    }

    /// <summary>The canonical bytes.</summary>
    public ReadOnlyMemory<byte> Bytes { get; }

    /// <summary>XXH64 of the bytes, seed 0. Its top bits are the partition.</summary>
    public ulong Hash { get; }

    /// <summary>The bucket's name.</summary>
    public string Bucket => Encoding.ASCII.GetString(Bytes.Span.Slice(1, Bytes.Span[0]));

    /// <summary>The key's name within the bucket.</summary>
    public ReadOnlyMemory<byte> Name => Bytes[(1 + Bytes.Span[0])..];

    /// <summary>True for a register of a strong bucket.</summary>
    public bool IsStrong => Bytes.Span.Slice(1, Bytes.Span[0]).StartsWith("strong:"u8);

    /// <summary>True for the cluster's own records: terms, floors, users and leases.</summary>
    public bool IsSystem => IsStrong && (Bytes.Span[0] == StrongNames.Prefix.Length || IsIn(Principal.ReservedBucket));

    /// <summary>The key of the object that holds a client's key. Strong keys with the same tag share one.</summary>
    public static StoreKey Holding(string bucket, ReadOnlySpan<byte> name) =>
        Of(bucket, StrongNames.IsStrong(bucket) ? StrongNames.RegisterOf(name) : name);

    /// <summary>True for what <see cref="Of"/> takes: a bucket of 1 to 64 ASCII characters and a name of 1 to 1,024 bytes.</summary>
    public static bool CanBe(string? bucket, ReadOnlySpan<byte> name) =>
        bucket is { Length: >= 1 and <= 64 } && name.Length is >= 1 and <= 1024 && Ascii.IsValid(bucket);

    /// <summary>Makes a key from a bucket of 1 to 64 ASCII characters and a name of 1 to 1,024 bytes.</summary>
    public static StoreKey Of(string bucket, ReadOnlySpan<byte> name)
    {
        Invariant.Require(bucket.Length is >= 1 and <= 64, "a bucket has 1 to 64 characters", bucket.Length);
        Invariant.Require(Ascii.IsValid(bucket), "a bucket has ASCII characters", bucket);
        Invariant.Require(name.Length is >= 1 and <= 1024, "a key has 1 to 1024 bytes", name.Length);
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
        : StableHash.Of(bytes);

    /// <summary>Parses canonical bytes from a disk or a peer. The memory must not change afterwards.</summary>
    /// <returns>False when the bytes are not a key.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out StoreKey? key)
    {
        key = null;
        if (bytes.Length < 3 || bytes.Length > BytesMax)
            return false;
        int bucketLength = bytes.Span[0];
        if (bucketLength is < 1 or > 64 || bytes.Length < 1 + bucketLength + 1 || bytes.Length > 1 + bucketLength + 1024)
            return false;
        key = new StoreKey(bytes, StableHash.Of(bytes.Span));
        return true;
    }

    /// <summary>Orders keys by hash, then by their bytes: the same order on every node.</summary>
    public static int CompareByHash(StoreKey left, StoreKey right) =>
        left.Hash != right.Hash ? left.Hash.CompareTo(right.Hash) : left.Bytes.Span.SequenceCompareTo(right.Bytes.Span);

    public bool IsIn(string bucket) => Ascii.Equals(Bytes.Span.Slice(1, Bytes.Span[0]), bucket);

    public bool Equals(StoreKey? other) =>
        other is not null && Hash == other.Hash && Bytes.Span.SequenceEqual(other.Bytes.Span);

    public override bool Equals(object? obj) => Equals(obj as StoreKey);

    public override int GetHashCode() => (int)Hash;

    public override string ToString() => $"{Bucket}/{VisibleText.Of(Name.Span)}";
}
