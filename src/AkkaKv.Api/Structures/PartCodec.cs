namespace AkkaKv.Api.Structures;

/// <summary>A query and its result as bytes, for the messages between nodes and those of Akka. Readers ignore appended fields.</summary>
internal static class PartCodec
{
    public static byte[] Encode(PartQuery query) => Write(writer =>
    {
        foreach (string? text in (string?[])[query.Path, query.Cursor, query.Member, query.From, query.To, query.Snapshot])
            WriteText(writer, text);
        writer.Write7BitEncodedInt(query.Limit);
        writer.Write7BitEncodedInt64(query.Start);
        writer.Write(query.Reverse);
        writer.Write(query.BeginsSnapshot);
        WriteScore(writer, query.MinScore);
        WriteScore(writer, query.MaxScore);
    });

    /// <returns>Null for malformed bytes. The query still needs <see cref="PartErrors.RefusalOf"/>.</returns>
    public static PartQuery? DecodeQuery(byte[] bytes) => Read(bytes, static reader => new PartQuery(ReadText(reader) ?? "")
    {
        Cursor = ReadText(reader),
        Member = ReadText(reader),
        From = ReadText(reader),
        To = ReadText(reader),
        Snapshot = ReadText(reader),
        Limit = reader.Read7BitEncodedInt(),
        Start = reader.Read7BitEncodedInt64(),
        Reverse = reader.ReadBoolean(),
        BeginsSnapshot = reader.ReadBoolean(),
        MinScore = reader.ReadBoolean() ? reader.ReadDouble() : null,
        MaxScore = reader.ReadBoolean() ? reader.ReadDouble() : null,
    });

    public static byte[] Encode(ValuePart part) => Write(writer =>
    {
        writer.Write((byte)part.Kind);
        writer.Write7BitEncodedInt64(part.Count);
        WriteValue(writer, part.Value, part.ExpiresAt);
        WriteText(writer, part.NextCursor);
        WriteText(writer, part.Snapshot);
        writer.Write7BitEncodedInt(part.Items.Count);
        foreach (PartItem item in part.Items)
        {
            writer.Write7BitEncodedInt64(item.Rank);
            WriteText(writer, item.Name);
            WriteValue(writer, item.Value, item.ExpiresAt);
            writer.Write(item.IsOmitted);
        }
    });

    /// <returns>Null for malformed bytes. The values refer to the bytes.</returns>
    public static ValuePart? DecodePart(byte[] bytes) => Read(bytes, reader =>
    {
        var items = new List<PartItem>();
        var part = new ValuePart((PartKind)reader.ReadByte(), reader.Read7BitEncodedInt64())
        {
            Value = ReadBytes(reader, bytes),
            ExpiresAt = ReadTime(reader),
            NextCursor = ReadText(reader),
            Snapshot = ReadText(reader),
            Items = items,
        };
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
        {
            items.Add(new PartItem(reader.Read7BitEncodedInt64(), ReadText(reader), ReadBytes(reader, bytes))
            {
                ExpiresAt = ReadTime(reader),
                IsOmitted = reader.ReadBoolean(),
            });
        }

        return Enum.IsDefined(part.Kind) ? part : null;
    });

    private static byte[] Write(Action<BinaryWriter> write)
    {
        var bytes = new MemoryStream();
        using var writer = new BinaryWriter(bytes);
        write(writer);
        return bytes.ToArray();
    }

    private static T? Read<T>(byte[] bytes, Func<BinaryReader, T?> read)
        where T : class
    {
        try
        {
            using var reader = new BinaryReader(new MemoryStream(bytes));
            return read(reader);
        }
        catch (Exception malformed) when (malformed is IOException or FormatException or ArgumentOutOfRangeException)
        {
            return null;
        }
    }

    private static void WriteText(BinaryWriter writer, string? text)
    {
        writer.Write(text is not null);
        if (text is not null)
            writer.Write(text);
    }

    private static void WriteScore(BinaryWriter writer, double? score)
    {
        writer.Write(score is not null);
        if (score is not null)
            writer.Write(score.Value);
    }

    private static void WriteValue(BinaryWriter writer, ReadOnlyMemory<byte> value, DateTimeOffset? expiry)
    {
        writer.Write7BitEncodedInt(value.Length);
        writer.Write(value.Span);
        writer.Write7BitEncodedInt64(expiry?.ToUnixTimeMilliseconds() ?? 0);
    }

    private static string? ReadText(BinaryReader reader) => reader.ReadBoolean() ? reader.ReadString() : null;

    private static DateTimeOffset? ReadTime(BinaryReader reader) =>
        reader.Read7BitEncodedInt64() is not 0 and var millis ? DateTimeOffset.FromUnixTimeMilliseconds(millis) : null;

    private static ReadOnlyMemory<byte> ReadBytes(BinaryReader reader, byte[] all)
    {
        int length = reader.Read7BitEncodedInt();
        ReadOnlyMemory<byte> bytes = all.AsMemory((int)reader.BaseStream.Position, length);
        reader.BaseStream.Position += length;
        return bytes;
    }
}
