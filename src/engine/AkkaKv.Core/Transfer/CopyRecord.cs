using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transfer;

/// <summary>The progress of copying a partition, as a fact: <c>transfer/&lt;partition&gt;</c>.</summary>
/// <param name="Epoch">The epoch of the configuration; the record is void in another epoch.</param>
/// <param name="Cursor">All objects before it are durable here.</param>
/// <param name="IsCopied">All objects of the source are durable here.</param>
internal sealed record CopyRecord(long Epoch, NodeId Source, long Cursor, bool IsCopied)
{
    private const byte Format = 1;
    private const int NameBytesMax = 1024;

    public static string FactOf(int partition) => $"transfer/{partition}";

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new ByteWriter(64);
        writer.Byte(Format);
        writer.VarInt((ulong)Epoch);
        writer.Text(Source.Name);
        writer.VarInt((ulong)Cursor);
        writer.Byte(IsCopied ? (byte)1 : (byte)0);
        return writer.Written;
    }

    /// <returns>Null for no record, or one of another release: then the copy begins again.</returns>
    public static CopyRecord? Decode(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        bool isKnown = reader.Byte() == Format;
        ulong epoch = reader.VarInt();
        string source = reader.Text(NameBytesMax);
        ulong cursor = reader.VarInt();
        bool isCopied = reader.Byte() == 1;
        return isKnown && reader.IsComplete && epoch <= long.MaxValue && cursor <= long.MaxValue && source.Length > 0
            ? new CopyRecord((long)epoch, new NodeId(source), (long)cursor, isCopied)
            : null;
    }
}
