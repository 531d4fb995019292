using AkkaKv.Core.Kernel;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>One change of the stored hints.</summary>
/// <param name="Key">The key.</param>
/// <param name="Object">The key's new record; empty when it is removed.</param>
internal readonly record struct HintEdit(StoreKey Key, ReadOnlyMemory<byte> Object);

/// <summary>Changes as one event of the journal. A snapshot has the same layout and contains every record.</summary>
/// <remarks>
/// Layout (varints are LEB128): format byte 1; number of edits; for each edit the key's canonical bytes and the record, each after its
/// length.
/// </remarks>
internal static class HintEvents
{
    private const byte Format = 1;

    /// <summary>Returns the event.</summary>
    public static byte[] Encode(IReadOnlyCollection<HintEdit> edits)
    {
        var writer = new ByteWriter(16 + edits.Sum(static edit => edit.Key.Bytes.Length + edit.Object.Length + 8));
        writer.Byte(Format);
        writer.VarInt((ulong)edits.Count);
        foreach (HintEdit edit in edits)
        {
            writer.Block(edit.Key.Bytes.Span);
            writer.Block(edit.Object.Span);
        }

        return writer.Written.ToArray();
    }

    /// <summary>Returns the changes, as views into the bytes.</summary>
    /// <exception cref="InvalidDataException">The bytes are not an event of this release.</exception>
    public static IReadOnlyList<HintEdit> Decode(byte[] bytes)
    {
        var reader = new ByteReader(bytes);
        bool isKnown = reader.Byte() == Format;
        int count = reader.Count(int.MaxValue);
        var edits = new List<HintEdit>();
        for (int i = 0; i < count && isKnown && !reader.Failed; i++)
        {
            isKnown = StoreKey.TryRead(reader.Block(StoreKey.BytesMax), out StoreKey? key);
            if (isKnown)
                edits.Add(new HintEdit(key!, reader.Block(int.MaxValue)));
        }

        return isKnown && reader.IsComplete
            ? edits
            : throw new InvalidDataException(
                $"An event of the hints' journal has another format than {Format}, or is incomplete ({bytes.Length} bytes). "
                + "Start the node with the release that wrote it.");
    }
}
