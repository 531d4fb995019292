namespace AkkaKv.Commands.Protocol;

/// <summary>Compares keys, fields and channels by their content.</summary>
internal sealed class BytesComparer : IEqualityComparer<byte[]>, IComparer<byte[]>
{
    public static BytesComparer Instance { get; } = new();

    public bool Equals(byte[]? x, byte[]? y) => x.AsSpan().SequenceEqual(y);

    public int Compare(byte[]? x, byte[]? y) => x.AsSpan().SequenceCompareTo(y);

#pragma warning disable RS0030 // Clients must not be able to choose names that collide. No result depends on the order of the hashes.
    public int GetHashCode(byte[] obj)
    {
        var hash = new HashCode();
        hash.AddBytes(obj);
        return hash.ToHashCode();
    }
#pragma warning restore RS0030
}
