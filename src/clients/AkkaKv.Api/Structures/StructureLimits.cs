namespace AkkaKv.Api.Structures;

/// <summary>The limits of a structured value. Sizes include the metadata of each entry.</summary>
internal static class StructureLimits
{
    /// <summary>The ids and results that a key remembers: some four million.</summary>
    public const int IdBytesMax = 256 << 20;

    /// <summary>A member, or the name of a field, in the client's bytes.</summary>
    public const int NameBytesMax = 16 << 20;

    /// <summary>The part that one request may copy or compare as a whole, because that keeps an event loop.</summary>
    public const long WalkedBytesMax = 16 << 20;

    /// <summary>Ranks have 31 bits, and must also hold the bookkeeping of a value and the result of a merge.</summary>
    public static StructureSize SizeMax { get; } = new(500_000_000, 256L << 30);
}

/// <param name="Entries">An element, a member or a field is one entry, and a counter is two.</param>
/// <param name="Bytes">With the metadata.</param>
internal sealed record StructureSize(int Entries, long Bytes)
{
    public override string ToString() => $"{Entries} entries of {Bytes} bytes";
}
