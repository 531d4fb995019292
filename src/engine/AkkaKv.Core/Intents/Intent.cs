using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Intents;

/// <summary>A transaction's change of one key, stored with the key until its outcome is known. See docs/internals/upgrade.md.</summary>
/// <remarks>It has the commands instead of their effect, so its size does not depend on the size of a collection.</remarks>
/// <param name="NowMillis">The wall clock for the commands.</param>
/// <param name="Basis">What a replay must know of the value on which the commands have run.</param>
/// <param name="Grows">The commands add a value, so a full disk refuses the intent.</param>
public sealed record Intent(
    DecisionId Decision, long NowMillis, ReadOnlyMemory<byte> Basis, IReadOnlyList<CommandOperation> Commands, bool Grows)
{
    private const byte Format = 1;
    private const byte GrowsFlag = 1;

    private const byte DraftFlag = 2;
    private const long LifetimeMillis = 10_000;

    /// <summary>The encoded object of a large draft; else empty. The commands then only name the changed keys.</summary>
    public ReadOnlyMemory<byte> Draft { get; init; }

    /// <summary>True when an unordered write has replaced the string of its edits. They precede that write, and leave nothing.</summary>
    /// <param name="prepared">What is left of the object at its <see cref="Basis"/>.</param>
    internal bool HasLostString(SiblingSet prepared) =>
        Commands is [{ Request.Name: "strlen" }, ..] && !Array.Exists([.. prepared.Plain], static value => !value.Content.IsTombstone);

    public static bool NeedsSpace(ReadOnlyMemory<byte> encoded) => encoded.Span is [Format, GrowsFlag or (GrowsFlag | DraftFlag), ..];

    /// <summary>The digest of the paged entries of an encoded intent's <see cref="Draft"/>; 0 for none.</summary>
    public static ulong DraftDigestOf(ReadOnlyMemory<byte> encoded) =>
        encoded.Span is [Format, >= DraftFlag, ..] && Decode(encoded) is { } intent && ObjectHead.TryDecode(intent.Draft, out var head)
            ? head.Digest
            : 0;

    /// <summary>When an encoded intent or decision should be settled without a client, in Unix milliseconds.</summary>
    public static long DueMillisOf(ReadOnlyMemory<byte> encoded)
    {
        var input = new ByteReader(encoded);
        long lifetime = input.Take(2).Span is [Format, _] ? LifetimeMillis : (long)DecisionRecord.Lifetime.TotalMilliseconds;
        return ReadMillis(ref input) + lifetime;
    }

    /// <summary>The <see cref="NowMillis"/> of an encoded intent.</summary>
    public static long MillisOf(ReadOnlyMemory<byte> encoded) => DueMillisOf(encoded) - LifetimeMillis;

    /// <returns>Null for bytes of another format, and for none.</returns>
    public static Intent? Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        if (input.Byte() != Format)
            return null;
        (int flags, long now) = (input.Count(GrowsFlag | DraftFlag), ReadMillis(ref input));
        var decision = new DecisionId(input.UInt64(), input.VarInt());
        var intent = new Intent(decision, now, input.Block(int.MaxValue), IntentLists.ReadCommands(ref input), NeedsSpace(bytes))
        {
            Draft = flags >= DraftFlag ? input.Block(int.MaxValue) : default,
        };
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

    internal static long ReadMillis(ref ByteReader input) => (long)Math.Min(input.VarInt(), ValueContent.LastMillis);
}
