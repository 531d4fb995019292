using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Trees;

/// <summary>
/// The version of an object in a Merkle tree: a hash of its version vector and of the dots of its values, without the payloads.
/// A dot and a path name one value permanently, so replicas with the same hash hold the same object.
/// </summary>
public static class VersionHash
{
    /// <summary>The version of a key that is not there.</summary>
    public const ulong Absent = 0;

    /// <summary>The version of a key whose record cannot be read: equal to no other replica's.</summary>
    public const ulong Damaged = 1;

    private const int DotBytes = 16;

    /// <summary>XXH64 over the number of writers, the vector's dots and the values' dots. The hash of the paths is its seed.</summary>
    public static ulong Of(SiblingSet set)
    {
        if (set.IsPaged)
            return Of(ObjectHead.Of(set));
        ReadOnlySpan<VersionedValue> values = set.Stored;
        if (set.Seen.IsEmpty && values.IsEmpty)
            return Absent;
        int length = 8 + ((set.Seen.Newest.Length + values.Length) * DotBytes);
        Span<byte> bytes = length <= 1024 ? stackalloc byte[length] : new byte[length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, set.Seen.Newest.Length);
        int at = 8;
        foreach (Dot dot in set.Seen.Newest)
            Write(bytes, ref at, dot);
        ulong paths = 0;
        foreach (VersionedValue value in values)
        {
            Write(bytes, ref at, value.Dot);
            paths = value.Path.IsEmpty ? paths : StableHash.Of(value.Path.Span, paths);
        }

        return Hash(bytes, paths);
    }

    /// <summary>Of a set whose vector and only plain value have this dot.</summary>
    public static ulong Of(Dot only) => Of(only, only);

    /// <summary>Of a set with one writer and one plain value.</summary>
    internal static ulong Of(Dot newest, Dot value)
    {
        Span<byte> bytes = stackalloc byte[8 + (2 * DotBytes)];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, 1);
        int at = 8;
        Write(bytes, ref at, newest);
        Write(bytes, ref at, value);
        return Hash(bytes, paths: 0);
    }

    /// <summary>The digest of paged entries takes the place of their dots.</summary>
    public static ulong Of(ObjectHead head) => head.IsPaged ? Math.Max(Of(head.Set) ^ head.Digest, Damaged + 1) : Of(head.Set);

    private static ulong Hash(ReadOnlySpan<byte> dots, ulong paths) =>
        StableHash.Of(dots, paths) is var hash && hash is Absent or Damaged ? hash + 2 : hash;

    private static void Write(Span<byte> bytes, ref int at, Dot dot)
    {
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[at..], dot.Writer);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[(at + 8)..], dot.Counter);
        at += DotBytes;
    }
}
