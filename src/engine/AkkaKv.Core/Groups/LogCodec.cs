using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Groups;

/// <summary>The one record of a log beside its entries.</summary>
/// <param name="Applied">The applied mark: earlier records of the store have the keys of these entries.</param>
/// <param name="KeptAfter">The records up to this index are no part of the log, and wait for their removal. At most the mark.</param>
/// <param name="KeptBytes">What the entries from there to the mark count against the budget.</param>
/// <param name="IsRemoved">All records of the log wait for their removal.</param>
internal readonly record struct HeadRecord(HardState State, LogPrefix Applied, long KeptAfter, long KeptBytes, bool IsRemoved = false)
{
    /// <summary>The <see cref="DiskLoss.Id"/> that the state takes into account.</summary>
    public ulong Loss { get; init; }
}

/// <summary>An entry with the name of the one before it, so that a reader needs no second record for that.</summary>
internal sealed record StoredEntry(EntryId Previous, LogEntry Entry);

/// <summary>The records of a log. Each begins with the version 1. Numbers are varints, and bytes follow their length.</summary>
/// <remarks>
/// An entry: the kind; 1 if it needs a sync at once, else 0; term, index and the previous term; the number of outcomes, and of each its
/// origin (8 bytes), number, <see cref="LogRequestId.DoneBelow"/> and reply; the body.
/// A head: flags (1 recovering, 2 removed); the term; term, index and seal's term of the applied mark; the two numbers of kept entries;
/// the id of the loss.
/// </remarks>
internal static class LogCodec
{
    private const byte Version = 1;
    private const int Recovering = 1;
    private const int Removed = 2;

    public static bool IsNewer(ReadOnlyMemory<byte> record) => record.Span is [> Version, ..];

    public static ReadOnlyMemory<byte> Encode(LogEntry entry, ulong previousTerm)
    {
        var writer = new ByteWriter(checked((int)entry.Bytes));
        writer.Bytes([Version, (byte)entry.Kind, entry.NeedsSync ? (byte)1 : (byte)0]);
        writer.VarInt(entry.Id.Term);
        writer.VarInt((ulong)entry.Id.Index);
        writer.VarInt(previousTerm);
        WriteOutcomes(ref writer, entry.Outcomes);
        writer.Block(entry.Body.Span);
        return writer.Written;
    }

    /// <returns>Null when the bytes are no entry of this version. Its body and replies are views of them.</returns>
    public static StoredEntry? DecodeEntry(ReadOnlyMemory<byte> record)
    {
        var reader = new ByteReader(record);
        (byte version, var kind, int needsSync) = (reader.Byte(), (EntryKind)reader.Byte(), reader.Count(max: 1));
        var id = new EntryId(reader.VarInt(), (long)reader.VarInt());
        var previous = new EntryId(reader.VarInt(), id.Index - 1);
        RequestOutcome[] outcomes = ReadOutcomes(ref reader);
        var entry = new LogEntry(id, kind, reader.Block(record.Length), outcomes) { NeedsSync = needsSync == 1 };
        bool isValid = reader.IsComplete && version == Version && Enum.IsDefined(kind) && id.Index > EntryId.StartIndex;
        return isValid ? new StoredEntry(previous, entry) : null;
    }

    public static ReadOnlyMemory<byte> Encode(HeadRecord head)
    {
        var writer = new ByteWriter(capacity: 32);
        writer.Bytes([Version, (byte)((head.State.IsRecovering ? Recovering : 0) | (head.IsRemoved ? Removed : 0))]);
        writer.VarInt(head.State.Term);
        writer.VarInt(head.Applied.Last.Term);
        writer.VarInt((ulong)head.Applied.Last.Index);
        writer.VarInt(head.Applied.SealTerm);
        writer.VarInt((ulong)head.KeptAfter);
        writer.VarInt((ulong)head.KeptBytes);
        writer.VarInt(head.Loss);
        return writer.Written;
    }

    /// <returns>Null when the bytes are no head of this version.</returns>
    public static HeadRecord? DecodeHead(ReadOnlyMemory<byte> record)
    {
        var reader = new ByteReader(record);
        (byte version, int flags) = (reader.Byte(), reader.Count(max: Recovering | Removed));
        var state = new HardState(reader.VarInt(), (flags & Recovering) != 0);
        var applied = new LogPrefix(new EntryId(reader.VarInt(), (long)reader.VarInt()), reader.VarInt());
        var head = new HeadRecord(state, applied, (long)reader.VarInt(), (long)reader.VarInt(), (flags & Removed) != 0)
        {
            Loss = reader.VarInt(),
        };
        bool isValid = reader.IsComplete && version == Version && head.KeptAfter >= 0 && head.KeptAfter <= applied.Last.Index;
        return isValid ? head : null;
    }

    public static void WriteOutcomes(ref ByteWriter writer, RequestOutcome[] outcomes)
    {
        writer.VarInt((ulong)outcomes.Length);
        foreach ((LogRequestId request, ReadOnlyMemory<byte> reply) in outcomes)
        {
            writer.UInt64(request.Origin);
            writer.VarInt(request.Number);
            writer.VarInt(request.DoneBelow);
            writer.Block(reply.Span);
        }
    }

    public static RequestOutcome[] ReadOutcomes(ref ByteReader reader) => [.. reader.List(reader.Left, ReadOutcome)];

    private static RequestOutcome ReadOutcome(ref ByteReader reader) =>
        new(new LogRequestId(reader.UInt64(), reader.VarInt(), reader.VarInt()), reader.Block(reader.Left));
}
