using System.Runtime.InteropServices;

namespace AkkaKv.Core.Versions;

/// <summary>The facts of a leaf that are sums over its entries.</summary>
/// <param name="Digest">Null while no caller has asked for it.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct LeafSums(long Bytes, ulong? Digest)
{
    public LeafSums With(VersionedValue entry) =>
        new(Bytes + EntryNode.BytesOf(entry), Digest is { } sum ? sum + EntryNode.HashOf(entry) : null);

    public LeafSums Without(VersionedValue entry) =>
        new(Bytes - EntryNode.BytesOf(entry), Digest is { } sum ? sum - EntryNode.HashOf(entry) : null);
}
