using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Pages;

/// <summary>The key of a page in the store: that of its value, and a number that the node never uses again.</summary>
public static class PageKeys
{
    // The pages of a value share the other bits of its hash.
    private const ulong OwnHashBits = ulong.MaxValue >> 16;

    public static StoreKey Of(StoreKey key, ulong number)
    {
        Span<byte> name = stackalloc byte[key.Bytes.Length + sizeof(ulong)];
        key.Bytes.Span.CopyTo(name);
        BinaryPrimitives.WriteUInt64LittleEndian(name[key.Bytes.Length..], number);
        return StoreKey.OfPage(key.Hash, name);
    }

    /// <summary>The page with the roots of a draft. Other pages have lower numbers, and a patch has an odd one.</summary>
    public static StoreKey AnchorOf(StoreKey key, ulong digest) => Of(key, (digest | (1UL << 63)) & ~1UL);

    public static StoreKey OwnerOf(StoreKey page) => StoreKey.OfStored(page.Name[sizeof(ulong)..^sizeof(ulong)]);

    public static ulong NumberOf(StoreKey page) => BinaryPrimitives.ReadUInt64LittleEndian(page.Bytes.Span[^sizeof(ulong)..]);

    /// <summary>The range that has the hashes of all pages of a value.</summary>
    public static (ulong First, ulong Last) HashesOf(StoreKey key) => (key.Hash & ~OwnHashBits, key.Hash | OwnHashBits);
}
