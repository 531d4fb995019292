using System.Buffers.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Histories;

/// <summary>A <see cref="HistoryCursor"/> as text. A member takes about 35 characters, and up to 60 while the watcher lags.</summary>
/// <remarks>
/// Layout: the version, the fields of the cursor, its members, its tags, and a checksum, because a damaged position would skip events
/// silently. The times of a member are its distances before that of the cursor.
/// </remarks>
internal static class CursorCodec
{
    // Version 1 is the cursor of the buffers.
    private const byte Version = 2;

    // It has HasRemovedNames and the tags, so it is issued only at format level 6.
    private const byte VersionWithTags = 3;

    // The flags of a member.
    private const int IsAtEnd = 1;
    private const int EndsAtHead = 2;

    public static string Encode(HistoryCursor cursor)
    {
        var output = new ByteWriter(256);
        output.Byte(cursor.HasRemovedNames ? VersionWithTags : Version);
        output.UInt64(cursor.Cluster);
        output.UInt64(Join(cursor.Keys, cursor.Nonce));
        output.VarInt((ulong)cursor.Catalog);
        output.VarInt(cursor.LossRound);
        output.VarInt((ulong)cursor.IssuedAt);
        output.VarInt((ulong)cursor.HistoryMillis);
        output.VarInt((ulong)cursor.Rewinds);
        output.Byte(cursor.IsBehind ? (byte)1 : (byte)0);
        output.Byte(cursor.ListFrom is null ? (byte)0 : (byte)1);
        if (cursor.ListFrom is { } hash)
            output.UInt64(hash);
        output.Block((cursor.Unfinished?.Tag ?? default).Span);
        output.Block((cursor.Unfinished?.After ?? default).Span);
        output.VarInt((ulong)cursor.Members.Count);
        foreach (MemberMark member in cursor.Members)
            Write(ref output, member, cursor.IssuedAt);
        if (cursor.HasRemovedNames)
            WriteTags(ref output, cursor);
        output.UInt64(StableHash.Of(output.Written.Span));
        return Base64Url.EncodeToString(output.Written.Span);
    }

    /// <returns>Null for a text that is no such cursor.</returns>
    public static HistoryCursor? Decode(string text)
    {
        byte[] bytes = Base64Url.IsValid(text) ? Base64Url.DecodeFromChars(text) : [];
        var input = new ByteReader(bytes);
        byte version = input.Byte();
        if (version is not (Version or VersionWithTags))
            return null;
        ulong cluster = input.UInt64();
        (uint keys, uint nonce) = Split(input.UInt64());
        long catalog = (long)input.VarInt();
        var cursor = new HistoryCursor(cluster, keys, catalog, input.VarInt(), Millis(ref input), Millis(ref input), Members: [])
        {
            Nonce = nonce,
            Rewinds = input.Count(ushort.MaxValue),
            IsBehind = input.Byte() == 1,
            ListFrom = input.Byte() == 1 ? input.UInt64() : null,
            Unfinished = new(input.Block(EntryKey.StoredNameBytesMax), input.Block(EntryKey.StoredNameBytesMax)),
        };
        List<MemberMark> members = input.List(2 * RingTopology.MembersMax, (ref from) => Read(ref from, cursor.IssuedAt));
        HistoryCursor whole = version == VersionWithTags ? ReadTags(ref input, cursor) : cursor;
        bool isValid = input.UInt64() is var sum && input.IsComplete && sum == StableHash.Of(bytes.AsSpan(..^sizeof(ulong)));
        return isValid && members.Count > 0
            ? whole with { Members = members, Unfinished = whole.Unfinished is { Tag.IsEmpty: false } rest ? rest : null }
            : null;
    }

    private static void WriteTags(ref ByteWriter output, HistoryCursor cursor)
    {
        output.VarInt((ulong)(cursor.Unfinished?.Version ?? 0));
        output.VarInt((ulong)cursor.Tags.Count);
        foreach (TagMark tag in cursor.Tags)
        {
            output.UInt64(tag.Tag);
            output.VarInt((ulong)tag.Version);
            output.Byte(tag.Size);
        }
    }

    private static HistoryCursor ReadTags(ref ByteReader input, HistoryCursor cursor) => cursor with
    {
        HasRemovedNames = true,
        Unfinished = cursor.Unfinished! with { Version = (long)input.VarInt() },
        Tags = input.List(HistoryCursor.TagsMax, static (ref from) => new TagMark(from.UInt64(), (long)from.VarInt(), from.Byte())),
    };

    private static void Write(ref ByteWriter output, MemberMark member, long issuedAt)
    {
        LogMark log = member.Log;
        output.UInt64(Join(member.Node, log.Directory));
        output.UInt64(Join(log.Head.Session, log.Head.Check));
        Write(ref output, log.Head.End);
        output.VarInt((ulong)Math.Max(0, issuedAt - member.ReadUntil));
        output.Byte((byte)((log.IsAtEnd ? IsAtEnd : 0) | (log.End == log.Head.End ? EndsAtHead : 0)));
        if (log.End != log.Head.End)
            Write(ref output, log.End);
        if (log.IsAtEnd)
            return;
        output.VarInt(log.Next.Segment);
        output.VarInt(log.Next.File);
        output.VarInt(log.Next.Offset);
        output.VarInt((ulong)Math.Max(0, issuedAt - member.EndTakenAt));
    }

    private static void Write(ref ByteWriter output, LogEnd end)
    {
        output.VarInt(end.Segment);
        output.VarInt(end.Offset);
    }

    private static MemberMark Read(ref ByteReader input, long issuedAt)
    {
        (uint node, uint directory) = Split(input.UInt64());
        (uint session, uint check) = Split(input.UInt64());
        var head = new LogHead(ReadEnd(ref input), session, check);
        (long readUntil, byte flags) = (issuedAt - Millis(ref input), input.Byte());
        LogEnd end = (flags & EndsAtHead) != 0 ? head.End : ReadEnd(ref input);
        if ((flags & IsAtEnd) != 0)
            return new(node, LogMark.At(directory, end, head), readUntil, readUntil);
        var next = new LogPlace((uint)input.VarInt(), (uint)input.VarInt(), (uint)input.VarInt());
        return new(node, new LogMark(directory, next, end, IsAtEnd: false, head), readUntil, issuedAt - Millis(ref input));
    }

    private static LogEnd ReadEnd(ref ByteReader input) => new((uint)input.VarInt(), (uint)input.VarInt());

    private static long Millis(ref ByteReader input) => (long)Math.Min(input.VarInt(), ValueContent.LastMillis);

    private static ulong Join(uint high, uint low) => ((ulong)high << 32) | low;

    private static (uint High, uint Low) Split(ulong both) => ((uint)(both >> 32), (uint)both);
}
