using System.Buffers.Binary;
using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using Google.Protobuf;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// Gossip between memberships. The entries are one block: four bytes of hash, then incarnation and counter as varints;
/// tags and lengths for each would be half of the message.
/// </summary>
internal static class MembershipMessages
{
    private const int EntriesBytesMax = 64 * 1024;
    private const int EntryBytesMin = 6;

    [Converts]
    public static ByteString ToProto(IReadOnlyList<GossipEntry> entries)
    {
        var writer = new ByteWriter(entries.Count * 10);
        Span<byte> hash = stackalloc byte[4];
        foreach (GossipEntry entry in entries)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(hash, entry.Member);
            writer.Bytes(hash);
            writer.VarInt(entry.Incarnation);
            writer.VarInt(entry.Counter);
        }

        return Fields.Opaque(writer.Written);
    }

    [Converts]
    public static IReadOnlyList<GossipEntry> EntriesOf(ByteString bytes)
    {
        Fields.Require(bytes.Length <= EntriesBytesMax, "the entries of gossip have at most 65536 bytes", bytes.Length);
        var entries = new List<GossipEntry>(bytes.Length / EntryBytesMin);
        var reader = new ByteReader(bytes.Memory);
        while (reader.Left > 0 && !reader.Failed)
        {
            ReadOnlySpan<byte> hash = reader.Take(4).Span;
            entries.Add(
                new GossipEntry(hash.Length == 4 ? BinaryPrimitives.ReadUInt32LittleEndian(hash) : 0, reader.VarInt(), reader.VarInt()));
        }

        Fields.Require(reader.IsComplete, "the entries of gossip are whole; bytes left", reader.Left);
        return entries.ToArray();
    }

    // Traits of a newer release pass.
    [Converts]
    public static DirectoryTraits TraitsOf(uint traits) => (DirectoryTraits)traits;
}
