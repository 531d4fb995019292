using System.Buffers.Binary;
using AkkaKv.Commands.Collections;
using AkkaKv.Commands.Protocol;
using AkkaKv.Commands.Rdb;

namespace AkkaKv.Commands.Values;

/// <summary>The inverse of <see cref="RdbStreamReader"/>. It keeps the groups in memory, and one block of entries.</summary>
/// <param name="isPadded">See <see cref="PackedStrings.HasTwoForms"/>.</param>
internal sealed class RdbStreamWriter(RdbOutput output, int versionMax, bool isPadded)
{
    private const int BlockEntriesMax = 100;
    private const int BlockBytes = 4 << 10;

    /// <summary>It has written an element that some releases misread.</summary>
    public bool HasTwoForms { get; private set; }

    /// <param name="rows">Enumerated twice. Their entries ascend.</param>
    /// <exception cref="RedisException">A row is malformed.</exception>
    public void Write(IEnumerable<Member> rows)
    {
        (List<Member> others, long length, UInt128 first) = ([], 0, 0);
        output.Number(BlocksOf(rows, others).LongCount());
        foreach (List<Member> block in BlocksOf(rows, others: null))
        {
            (first, length) = (length == 0 ? IdOf(block[0]) : first, length + block.Count);
            WriteBlock(block);
        }

        StoredValue? bookkeeping = StoredValue.Of(new Collection(CollectionType.Stream, new ArraySource([.. others])), expiresAt: null);
        var stream = new StreamLog(new KeyState(bookkeeping, now: 0, valueBytesMax: 0) { Draw = static _ => 0 });
        output.Number(length);
        WriteId(stream.LastId);
        if (versionMax >= RdbVersion.Redis7)
        {
            WriteId(first);
            WriteId(stream.HighestDeleted);
            output.Number(stream.Added);
        }

        output.Number(stream.Rows.Count(StreamGroup.Table));
        foreach (string name in stream.Rows.Names(StreamGroup.Table))
            WriteGroup(new StreamGroup(stream, name), name);
    }

    private static IEnumerable<List<Member>> BlocksOf(IEnumerable<Member> rows, List<Member>? others)
    {
        (List<Member> block, long bytes) = ([], 0);
        foreach (Member row in rows)
        {
            if (!row.Name.StartsWith("e/"u8))
            {
                others?.Add(row);
                continue;
            }

            block.Add(row);
            if ((bytes += row.Item.Value.Length) < BlockBytes && block.Count < BlockEntriesMax)
                continue;
            yield return block;
            (block, bytes) = ([], 0);
        }

        if (block.Count > 0)
            yield return block;
    }

    private static UInt128 IdOf(Member entry) => StreamRows.IdOf(entry.Name.AsSpan(2));

    private static byte[][] ContentOf(Member entry) =>
        RequestParser.ReadAll(entry.Item.Value) is [var only] && only.Count % 2 == 0 ? only.Parts : throw StreamRows.Malformed;

    private static byte[] BytesOf(UInt128 id)
    {
        var bytes = new byte[16];
        BinaryPrimitives.WriteUInt128BigEndian(bytes, id);
        return bytes;
    }

    private void WriteBlock(List<Member> block)
    {
        (UInt128 start, byte[][] shared) = (IdOf(block[0]), Column(ContentOf(block[0]), 0));
        List<byte[]> packed = [Request.Digits(block.Count), Request.Digits(0), Request.Digits(shared.Length), .. shared, Request.Digits(0)];
        foreach (Member entry in block)
        {
            (UInt128 id, byte[][] content, int before) = (IdOf(entry), ContentOf(entry), packed.Count);
            bool shares = Column(content, 0).SequenceEqual(shared, BytesComparer.Instance);
            packed.Add(Request.Digits(shares ? RdbStreamReader.HasSharedFields : 0));
            packed.Add(Request.Digits((long)(StreamId.MillisOf(id) - StreamId.MillisOf(start))));
            packed.Add(Request.Digits((long)((ulong)id - (ulong)start)));
            packed.AddRange(shares ? Column(content, 1) : content.Prepend(Request.Digits(content.Length / 2)));
            packed.Add(Request.Digits(packed.Count - before));
        }

        output.String(BytesOf(start));
        output.String(PackedStrings.ToListpack(packed, isPadded));
        HasTwoForms |= packed.Exists(PackedStrings.HasTwoForms);

        static byte[][] Column(byte[][] pairs, int column) => [.. pairs.Where((_, at) => at % 2 == column)];
    }

    private void WriteGroup(StreamGroup group, string name)
    {
        output.String(StreamRows.BytesOfHex(name));
        WriteId(group.Position.Id);
        if (versionMax >= RdbVersion.Redis7)
            output.Number(group.Position.Read ?? -1);
        WritePending(group, consumer: null);
        output.Number(group.ConsumerCount);
        foreach (string consumer in group.Consumers)
        {
            output.String(StreamRows.BytesOfHex(consumer));
            output.Integer(group.SeenAt(consumer) ?? 0);
            WritePending(group, consumer);
        }
    }

    private void WritePending(StreamGroup group, string? consumer)
    {
        output.Number(group.PendingCount(consumer));
        foreach (PendingEntry entry in group.Pending(consumer, 0, UInt128.MaxValue, long.MaxValue))
        {
            output.Bytes(BytesOf(entry.Id));
            if (consumer is not null)
                continue;
            output.Integer(entry.DeliveredAt);
            output.Number(entry.Deliveries);
        }
    }

    private void WriteId(UInt128 id)
    {
        output.Number((long)StreamId.MillisOf(id));
        output.Number((long)(ulong)id);
    }
}
