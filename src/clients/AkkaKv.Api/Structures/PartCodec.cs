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
        WriteCommand(writer, query.Command);
    });

    /// <returns>Null for malformed bytes. The query still needs <see cref="PartErrors.RefusalOf"/>.</returns>
    public static PartQuery? DecodeQuery(byte[] bytes) => Read(bytes, reader => new PartQuery(ReadText(reader) ?? "")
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
        Command = ReadCommand(reader, bytes),
    });

    public static byte[] Encode(ValuePart part) => Write(writer =>
    {
        writer.Write((byte)part.Kind);
        writer.Write7BitEncodedInt64(part.Count);
        WriteValue(writer, part.Value, part.ExpiresAt);
        WriteText(writer, part.NextCursor);
        WriteText(writer, part.Snapshot);
        writer.Write7BitEncodedInt(part.WholeBytes);
        WriteEffect(writer, part.Effect);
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
            WholeBytes = Math.Max(0, reader.Read7BitEncodedInt()),
            Effect = reader.ReadBoolean() ? ReadEffect(reader, bytes) : null,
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

    private static void WriteCommand(BinaryWriter writer, CommandQuery? command)
    {
        writer.Write7BitEncodedInt(command?.Parts.Length ?? 0);
        if (command is null)
            return;
        Array.ForEach(command.Parts, part => WriteBytes(writer, part));
        writer.Write(command.IsResp3);
        writer.Write(command.ValueBytesMax);
        writer.Write(command.Seed);
    }

    private static CommandQuery? ReadCommand(BinaryReader reader, byte[] all)
    {
        var parts = new List<byte[]>();
        for (int left = reader.Read7BitEncodedInt(); left > 0; left--)
            parts.Add(ReadBytes(reader, all).ToArray());
        return parts.Count == 0 ? null : new([.. parts], reader.ReadBoolean(), reader.ReadInt32(), reader.ReadUInt64());
    }

    private static void WriteEffect(BinaryWriter writer, CommandEffect? effect)
    {
        writer.Write(effect is not null);
        if (effect is null)
            return;
        WriteBytes(writer, effect.Reply.Span);
        writer.Write(effect.Merges);
        writer.Write(effect.IsChanged);
        writer.Write(effect.Put is not null);
        if (effect.Put is { } put)
        {
            WriteValue(writer, put.Value, put.ExpiresAt);
            WriteText(writer, put.ContentType);
        }

        writer.Write7BitEncodedInt(effect.SiblingsReplaced);
    }

    private static CommandEffect ReadEffect(BinaryReader reader, byte[] all) => new(
        ReadBytes(reader, all),
        reader.ReadBoolean(),
        reader.ReadBoolean(),
        reader.ReadBoolean() ? new PutRequest(ReadBytes(reader, all), ExpiresAt: ReadTime(reader), ContentType: ReadText(reader)) : null,
        reader.Read7BitEncodedInt());

    private static void WriteBytes(BinaryWriter writer, ReadOnlySpan<byte> bytes)
    {
        writer.Write7BitEncodedInt(bytes.Length);
        writer.Write(bytes);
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
        WriteBytes(writer, value.Span);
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
