using System.Buffers.Binary;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Intents;

/// <summary>What recovery needs to fence the keys of a staged transaction.</summary>
/// <param name="Holder">The number of the attempt that had its holds.</param>
/// <param name="Generation">That of the bucket of all its written keys.</param>
public sealed record StagedCommit(ulong Holder, long Generation);

/// <summary>The outcome of the latest transaction that has used this record. It is stored as the intent of its own key.</summary>
/// <remarks>
/// Invariants: a sequence number gets one outcome, and may be staged before that. A coordinator uses the next number only after a commit
/// whose intents are all applied, and a record is removed only when no intent of a commit is left. Only its coordinator creates a record,
/// once, before any intent names it. So an intent may be applied exactly if the record says so. See docs/internals/upgrade.md.
/// </remarks>
/// <param name="Keys">Those with intents of a staged or committed transaction.</param>
public sealed record DecisionRecord(ulong Sequence, bool IsCommitted, long WrittenAtMillis, IReadOnlyList<StoreKey> Keys)
{
    private const byte Format = 2;

    // A staged record, or a wide commit.
    private const byte ParallelFormat = 3;

    // A record with parts, or a part.
    private const byte PartsFormat = 4;
    private const int CommittedFlag = 1;
    private const int WideFlag = 2;

    /// <summary>An unused record is removed after this time.</summary>
    public static TimeSpan Lifetime { get; } = TimeSpan.FromSeconds(30);

    /// <summary>Set while the record has no outcome. The transaction has then committed if all keys have its intent.</summary>
    public StagedCommit? Staged { get; init; }

    /// <summary>Its commit has promised more copies than a majority, so all owners must apply it before the record goes.</summary>
    public bool IsWide { get; init; }

    /// <summary>The records that list its keys in its place. It is their root, and serves one transaction.</summary>
    public int Parts { get; init; }

    /// <summary>For a part: the name of its root. The part has no outcome of its own.</summary>
    public ulong? Root { get; init; }

    /// <summary>The decision of the only transaction of a root.</summary>
    public static DecisionId DecisionOf(ulong root) => new(root, Sequence: 1);

    /// <summary>Names a part for its opening, its read and its removal.</summary>
    public static DecisionId PartOf(ulong root, int index) => new(unchecked(root + 1 + (ulong)index), Sequence: 0);

    public static StoreKey KeyOf(ulong record)
    {
        Span<byte> name = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(name, record);
        return StoreKey.Of(StoreKey.DecisionBucket, name);
    }

    /// <returns>Null for bytes of another format, and for none.</returns>
    public static DecisionRecord? Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        byte format = input.Byte();
        if (format is not (Format or ParallelFormat))
            return format == PartsFormat ? DecodeWithParts(ref input) : null;
        bool isCommitted = input.Count(1) == 1;
        (long writtenAt, ulong sequence) = (Intent.ReadMillis(ref input), input.VarInt());
        StagedCommit? staged = format == ParallelFormat && !isCommitted ? new(input.UInt64(), (long)input.VarInt()) : null;
        return EncodedKeys.Of(input.Take(input.Left)) is { } keys && input.IsComplete
            ? new(sequence, isCommitted, writtenAt, keys) { Staged = staged, IsWide = format == ParallelFormat && isCommitted }
            : null;
    }

    public bool Commits(DecisionId decision) => IsCommitted && Sequence == decision.Sequence;

    public bool Stages(DecisionId decision) => Staged is not null && Sequence == decision.Sequence;

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ByteWriter(48 + (32 * Keys.Count));
        bool hasParts = Parts > 0 || Root is not null;
        output.Byte(hasParts ? PartsFormat : Staged is null && !IsWide ? Format : ParallelFormat);
        output.VarInt((ulong)((IsCommitted ? CommittedFlag : 0) | (hasParts && IsWide ? WideFlag : 0)));
        output.VarInt((ulong)Math.Max(0, WrittenAtMillis));
        output.VarInt(Sequence);
        if (hasParts)
            output.VarInt((ulong)Parts);
        if (Root is { } root)
            output.UInt64(root);
        if (Staged is not null)
        {
            output.UInt64(Staged.Holder);
            output.VarInt((ulong)Staged.Generation);
        }

        if (Keys is EncodedKeys unread)
            output.Bytes(unread.Bytes.Span);
        else
            IntentLists.Write(ref output, Keys);
        return output.Written;
    }

    private static DecisionRecord? DecodeWithParts(ref ByteReader input)
    {
        int flags = input.Count(CommittedFlag | WideFlag);
        (long writtenAt, ulong sequence, int parts) = (Intent.ReadMillis(ref input), input.VarInt(), input.Count(int.MaxValue));
        ulong? root = parts == 0 ? input.UInt64() : null;
        return EncodedKeys.Of(input.Take(input.Left)) is { } keys && input.IsComplete
            ? new(sequence, (flags & CommittedFlag) != 0, writtenAt, keys) { IsWide = (flags & WideFlag) != 0, Parts = parts, Root = root }
            : null;
    }
}

/// <summary>Names the outcome of a transaction: its <see cref="DecisionRecord"/>, and its turn there.</summary>
public readonly record struct DecisionId(ulong Record, ulong Sequence);
