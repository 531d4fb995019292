using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Holds;

/// <summary>The change of a transaction to one key, stored with the key until its outcome is known. See ADR 99.</summary>
/// <remarks>It has the commands instead of their effect, so its size does not depend on the size of a collection.</remarks>
/// <param name="NowMillis">The wall clock for the commands.</param>
/// <param name="Basis">See <see cref="HeldValue.Basis"/>.</param>
/// <param name="Grows">The commands add a value, so a full disk refuses the intent.</param>
public sealed record Intent(
    DecisionId Decision, long NowMillis, ReadOnlyMemory<byte> Basis, IReadOnlyList<CommandOperation> Commands, bool Grows)
{
    private const byte Format = 1;
    private const long LifetimeMillis = 10_000;

    public static bool NeedsSpace(ReadOnlyMemory<byte> encoded) => encoded.Span is [Format, 1, ..];

    /// <summary>When an encoded intent or decision should be settled without a client, in Unix milliseconds.</summary>
    public static long DueMillisOf(ReadOnlyMemory<byte> encoded)
    {
        var input = new ByteReader(encoded);
        long lifetime = input.Take(2).Span is [Format, _] ? LifetimeMillis : (long)DecisionRecord.Lifetime.TotalMilliseconds;
        return ReadMillis(ref input) + lifetime;
    }

    /// <returns>Null for bytes of another format, and for none.</returns>
    public static Intent? Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        if (input.Byte() != Format)
            return null;
        (bool grows, long now) = (input.Count(1) == 1, ReadMillis(ref input));
        var decision = new DecisionId(input.UInt64(), input.VarInt());
        var intent = new Intent(decision, now, input.Block(int.MaxValue), TransactionCodec.ReadCommands(ref input), grows);
        return input.IsComplete ? intent : null;
    }

    /// <summary>The <see cref="Decision"/> of an encoded intent, without decoding its commands; null for other bytes.</summary>
    public static DecisionId? DecisionOf(ReadOnlyMemory<byte> encoded)
    {
        var input = new ByteReader(encoded);
        if (input.Take(2).Span is not [Format, _])
            return null;
        _ = ReadMillis(ref input);
        return new DecisionId(input.UInt64(), input.VarInt());
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ByteWriter(128);
        output.Byte(Format);
        output.VarInt(Grows ? 1UL : 0);
        output.VarInt((ulong)Math.Max(0, NowMillis));
        output.UInt64(Decision.Record);
        output.VarInt(Decision.Sequence);
        output.Block(Basis.Span);
        TransactionCodec.Write(ref output, Commands);
        return output.Written;
    }

    internal static long ReadMillis(ref ByteReader input) => (long)Math.Min(input.VarInt(), ValueContent.LastMillis);
}
