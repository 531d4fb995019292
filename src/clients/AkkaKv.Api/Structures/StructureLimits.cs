namespace AkkaKv.Api.Structures;

/// <summary>The limits of a structured value. Sizes include the metadata of each entry.</summary>
internal static class StructureLimits
{
    public const long BytesMax = 512 << 20;

    /// <summary>An element, a member or a field is one entry, and a counter is two.</summary>
    public const int EntriesMax = 4_000_000;

    /// <summary>A member, or the name of a field, in the client's bytes.</summary>
    public const int NameBytesMax = 16 << 20;

    /// <summary>The part that one request may copy or compare as a whole, because that keeps an event loop.</summary>
    public const long WalkedBytesMax = 16 << 20;
}
