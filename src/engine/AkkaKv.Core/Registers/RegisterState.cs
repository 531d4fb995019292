using System.Buffers.Binary;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Registers;

/// <summary>One register as a replica stores it.</summary>
/// <remarks>
/// A ballot is a round and, in its low 16 bits, a position in that round. Earlier releases promised rounds to the writers of a register,
/// and its versions must stay above those. The state is stored as a sibling set whose two writers are the two numbers. The merge
/// of such sets keeps the larger promise and the later value, so transfers, repairs and backups need not know registers.
/// </remarks>
/// <param name="Promised">The highest round that was promised; at least the round of the value.</param>
/// <param name="Accepted">The ballot of the value; of round 0 when there is none.</param>
/// <param name="Value">Its payload is a <see cref="RegisterContent"/>.</param>
public readonly record struct RegisterState(ulong Promised, ulong Accepted, ValueContent Value)
{
    /// <summary>Keeps ballots, and so versions, within the 53 bits of a JSON number.</summary>
    public const ulong RoundMax = (1UL << (53 - PositionBits)) - 1;

    private const int PositionBits = 16;
    private const int TermNameBytes = sizeof(ulong) + 1;
    private const ulong PromiseWriter = 1;
    private const ulong ValueWriter = 2;
    private const ulong LogWriter = 3;

    // A tombstone, so that a register with only a promise is reaped too.
    private static readonly ValueContent NoValue = new(default, null, 0, IsTombstone: true);

    /// <summary>The entries of the content's <see cref="KeyTree"/>.</summary>
    internal EntryTree Entries { get; init; } = EntryTree.Empty;

    /// <summary>The ballot of its write in a replicated log, which tells when it may be reaped; 0 for none.</summary>
    internal ulong LogBallot { get; init; }

    public static ulong RoundOf(ulong ballot) => ballot >> PositionBits;

    /// <summary>The ballot before all values of a round.</summary>
    public static ulong StartOf(ulong round) => round << PositionBits;

    public static RegisterState Of(SiblingSet set) =>
        new(set.Seen.CounterOf(PromiseWriter), set.Seen.CounterOf(ValueWriter), set.Plain is [var only] ? only.Content : NoValue)
        {
            Entries = set.Entries,
            LogBallot = set.Seen.CounterOf(LogWriter),
        };

    /// <summary>The intent or the decision in an object of either kind; empty for none.</summary>
    public static ReadOnlyMemory<byte> IntentOf(StoreKey key, SiblingSet set) =>
        key.IsStrong ? RegisterCodec.IntentOf(Of(set).Value) : set.Intent;

    /// <summary>The key of a partition's floor: a round that no reaped register of the partition has exceeded.</summary>
    public static StoreKey FloorKeyOf(int partition, int partitions) => ReservedKeyOf(partition, partitions, sizeof(ulong));

    /// <summary>The key whose promise is the term of a partition's primary in an earlier release. It is stored like a floor.</summary>
    public static StoreKey TermKeyOf(int partition, int partitions) => ReservedKeyOf(partition, partitions, TermNameBytes);

    public static bool IsTermKey(StoreKey key) =>
        key.Bytes.Span[0] == StrongNames.Prefix.Length && key.IsStrong && key.Name.Length == TermNameBytes;

    private VersionVector Logged(VersionVector seen) => LogBallot == 0 ? seen : seen.With(new Dot(LogWriter, LogBallot));

    private static StoreKey ReservedKeyOf(int partition, int partitions, int nameBytes)
    {
        Span<byte> name = stackalloc byte[nameBytes];
        name.Clear();
        for (ulong candidate = 0; ; candidate++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(name, candidate);
            StoreKey key = StoreKey.Of(StrongNames.Prefix, name);
            if (new Token(key.Hash).PartitionIn(partitions) == partition)
                return key;
        }
    }

    /// <summary>A floor has a promise and no tombstone, so it is never reaped.</summary>
    public static SiblingSet FloorOf(ulong round) => new(VersionVector.Of(new Dot(PromiseWriter, round)), []);

    public SiblingSet ToSet()
    {
        var dot = new Dot(ValueWriter, Math.Max(1, Accepted));
        var promise = new Dot(PromiseWriter, Promised);

        // Also a content without entries has their writer, so that its merge removes those of an earlier ballot.
        return RegisterCodec.AllowsTree(Value)
            ? new SiblingSet(Logged(VersionVector.Of(promise, dot, dot with { Writer = OrderBallot.Writer })), [new(dot, Value)], Entries)
            : new SiblingSet(Logged(VersionVector.Of(promise, dot)), [new VersionedValue(dot, Value)]);
    }

    /// <returns>Null for the content of a newer release.</returns>
    public RegisterContent? Decode() => RegisterCodec.Decode(Value) is var head && head is not null && Entries.Count > 0
        ? head with { Tree = new KeyTree(Entries) }
        : head;
}
