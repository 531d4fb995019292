using System.IO.Hashing;

namespace AkkaKv.Commands.Protocol;

/// <summary>Compares keys, fields and channels by their content.</summary>
internal sealed class BytesComparer : IEqualityComparer<byte[]>, IComparer<byte[]>, IAlternateEqualityComparer<ReadOnlySpan<byte>, byte[]>
{
#pragma warning disable RS0030 // Clients must not be able to choose names that collide. No result depends on the order of the hashes.
    private static readonly long Seed = ((long)HashCode.Combine(1) << 32) ^ HashCode.Combine(2);
#pragma warning restore RS0030

    public static BytesComparer Instance { get; } = new();

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

    public int GetHashCode(byte[] obj) => GetHashCode(obj.AsSpan());

    public bool Equals(ReadOnlySpan<byte> alternate, byte[] other) => alternate.SequenceEqual(other);

    public int GetHashCode(ReadOnlySpan<byte> alternate) => (int)XxHash3.HashToUInt64(alternate, Seed);

    public byte[] Create(ReadOnlySpan<byte> alternate) => alternate.ToArray();
}
