using System.Buffers.Binary;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>The outcome of the latest transaction that has used this record. It is stored as the intent of its own key.</summary>
/// <remarks>
/// Invariants: a sequence number gets one outcome. A coordinator uses the next number, and a record is removed, only when no intent of a
/// commit is left. Only its coordinator creates a record, once, before any intent names it. So an intent has committed exactly if the
/// record says so, and a record serves many transactions with one write for each.
/// </remarks>
/// <param name="Keys">Those with intents of a commit.</param>
public sealed record DecisionRecord(ulong Sequence, bool IsCommitted, long WrittenAtMillis, IReadOnlyList<StoreKey> Keys)
{
    private const byte Format = 2;

    /// <summary>An unused record is removed after this time.</summary>
    public static TimeSpan Lifetime { get; } = TimeSpan.FromSeconds(30);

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
        if (input.Byte() != Format)
            return null;
        (bool isCommitted, long writtenAt, ulong sequence) = (input.Count(1) == 1, Intent.ReadMillis(ref input), input.VarInt());
        return TransactionCodec.ReadKeys(ref input) is { } keys && input.IsComplete ? new(sequence, isCommitted, writtenAt, keys) : null;
    }

    /// <summary>The record after an operation; the same instance when it stays. Null is an absent record.</summary>
    public static DecisionRecord? After(DecisionRecord? record, TransactionOperation operation, long nowMillis)
    {
        ulong sequence = operation.Decision.Sequence;
        return operation.Verb switch
        {
            TransactionVerb.OpenRecord => record ?? new(Sequence: 0, IsCommitted: false, nowMillis, []),
            TransactionVerb.RemoveRecord => record?.Sequence == sequence ? null : record,
            _ when record?.Sequence < sequence => new(sequence, operation.Verb == TransactionVerb.DecideCommit, nowMillis, operation.Keys),
            _ => record,
        };
    }

    public bool Commits(DecisionId decision) => IsCommitted && Sequence == decision.Sequence;

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ByteWriter(32 + (32 * Keys.Count));
        output.Byte(Format);
        output.VarInt(IsCommitted ? 1UL : 0);
        output.VarInt((ulong)Math.Max(0, WrittenAtMillis));
        output.VarInt(Sequence);
        TransactionCodec.Write(ref output, Keys);
        return output.Written;
    }
}
