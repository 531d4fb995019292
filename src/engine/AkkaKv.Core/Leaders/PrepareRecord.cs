using System.Buffers.Binary;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Leaders;

/// <summary>What one group stores of a transaction that writes in several. It is the value of a hidden key, a <em>slot</em>.</summary>
/// <remarks>
/// Layout: the version 1; the state; the transaction's number; the participants, each with the name of its log and its voters;
/// the programs, each with its request and its reply; the writes, as the body of an entry. A free slot has no bytes.
/// </remarks>
/// <param name="Writes">Empty once it is committed.</param>
/// <param name="Programs">The outcomes for their origins, if the transaction commits. Empty once it has.</param>
internal sealed record PrepareRecord(
    PrepareState State, ulong Transaction, LogAddress[] Participants, ReadOnlyMemory<byte> Writes, RequestOutcome[] Programs)
{
    /// <summary>A further transaction is refused as a conflict, and tries again.</summary>
    public const int SlotsMax = 4096;

    private const byte Version = 1;
    private const int NodeNameBytesMax = 255;

    /// <summary>The key of a slot. A group uses those of its first partition, from 0 on and without gaps.</summary>
    public static StoreKey KeyOf(int slot, int partition, int partitions) =>
        CandidatesOf(checked((ushort)slot)).First(key => new Token(key.Hash).PartitionIn(partitions) == partition);

    /// <summary>By partition: the key of a slot that no prepare uses.</summary>
    public static StoreKey[] SpareKeysOf(int partitions) =>
    [
        .. CandidatesOf(ushort.MaxValue).DistinctBy(key => new Token(key.Hash).PartitionIn(partitions)).Take(partitions)
            .OrderBy(key => new Token(key.Hash).PartitionIn(partitions)),
    ];

    /// <returns>Null for other bytes.</returns>
    public static PrepareRecord? Decode(ReadOnlyMemory<byte> bytes)
    {
        var input = new ByteReader(bytes);
        (byte version, var state, ulong transaction) = (input.Byte(), (PrepareState)input.Byte(), input.UInt64());
        List<LogAddress> participants = input.List(bytes.Length, ReadAddress);
        RequestOutcome[] programs = LogCodec.ReadOutcomes(ref input);
        var record = new PrepareRecord(state, transaction, [.. participants], input.Block(bytes.Length), programs);
        return input.IsComplete && version == Version && state is PrepareState.Prepared or PrepareState.Committed ? record : null;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var output = new ByteWriter(128 + Writes.Length + Programs.Sum(static one => 32 + one.Reply.Length));
        output.Bytes([Version, (byte)State]);
        output.UInt64(Transaction);
        output.VarInt((ulong)Participants.Length);
        foreach ((LogName log, NodeId[] voters) in Participants)
        {
            output.VarInt(log.Epoch);
            output.VarInt(log.FirstPartition);
            output.VarInt((ulong)voters.Length);
            foreach (NodeId voter in voters)
                output.Text(voter.Name);
        }

        LogCodec.WriteOutcomes(ref output, Programs);
        output.Block(Writes.Span);
        return output.Written;
    }

    private static IEnumerable<StoreKey> CandidatesOf(ushort slot)
    {
        byte[] name = new byte[sizeof(ushort) + sizeof(uint)];
        BinaryPrimitives.WriteUInt16LittleEndian(name, slot);
        for (uint candidate = 0; ; candidate++)
        {
            BinaryPrimitives.WriteUInt32LittleEndian(name.AsSpan(sizeof(ushort)), candidate);
            yield return StoreKey.Of(StoreKey.DecisionBucket, name);
        }
    }

    private static LogAddress ReadAddress(ref ByteReader input) => new(
        new LogName(input.VarInt(), (ushort)input.Count(ushort.MaxValue)),
        [.. input.List(RaftOptions.MembersMax, static (ref voter) => new NodeId(voter.Text(NodeNameBytesMax)))]);
}
