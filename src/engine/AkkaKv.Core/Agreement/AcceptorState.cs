using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Agreement;

/// <summary>
/// An acceptor's state and outcome after a request; the state is the same object as before when nothing changed.
/// </summary>
public readonly record struct AcceptorStep(AcceptorState State, VoteOutcome Outcome);

/// <summary>
/// The state of an acceptor for one decision, which it must never forget. Pure; a promise holds once it is durable.
/// Source: Lamport 2001, "Paxos Made Simple".
/// </summary>
/// <param name="Promised">The acceptor accepts no older ballot any more.</param>
/// <param name="AcceptedAt">Never above <paramref name="Promised"/>; <see cref="Ballot.None"/> when nothing was accepted.</param>
/// <param name="AcceptedValue">Empty when nothing was accepted; an accepted value may be empty too.</param>
public sealed record AcceptorState(Ballot Promised, Ballot AcceptedAt, ReadOnlyMemory<byte> AcceptedValue)
{
    private const byte FormatVersion = 1;
    private const int NameBytesMax = 1024;

    /// <summary>The state of a decision that it does not know.</summary>
    public static AcceptorState Empty { get; } = new(Ballot.None, Ballot.None, default);

    /// <summary>Phase 1. The same ballot again comes from the same proposal, whose reply was lost.</summary>
    public AcceptorStep OnPrepare(Ballot ballot)
    {
        if (ballot < Promised)
            return new AcceptorStep(this, VoteOutcome.Outbid);
        if (ballot.Round - Promised.Round > Ballot.RoundsAheadMax)
            return Approach(ballot);
        return new AcceptorStep(ballot == Promised ? this : this with { Promised = ballot }, VoteOutcome.Granted);
    }

    /// <summary>Phase 2. It may accept a ballot that it never promised, but never two values under one ballot.</summary>
    public AcceptorStep OnAccept(Ballot ballot, ReadOnlyMemory<byte> value)
    {
        if (ballot < Promised)
            return new AcceptorStep(this, VoteOutcome.Outbid);
        if (ballot.Round - Promised.Round > Ballot.RoundsAheadMax)
            return Approach(ballot);
        if (ballot == AcceptedAt)
            return new AcceptorStep(this, value.Span.SequenceEqual(AcceptedValue.Span) ? VoteOutcome.Granted : VoteOutcome.Outbid);
        return new AcceptorStep(new AcceptorState(ballot, ballot, value), VoteOutcome.Granted);
    }

    // Promises as much as one request may raise. Another request continues from there, so a correct proposal that is so far ahead,
    // because a faulty one drove it there, succeeds as well.
    private AcceptorStep Approach(Ballot ballot) =>
        new(this with { Promised = ballot with { Round = Promised.Round + Ballot.RoundsAheadMax } }, VoteOutcome.Behind);

    /// <summary>Format: version 1, both ballots (round as a varint, name, 8 bytes number; only the round for none), the value.</summary>
    public ReadOnlyMemory<byte> ToBytes()
    {
        var writer = new ByteWriter(64 + AcceptedValue.Length);
        writer.Byte(FormatVersion);
        Write(ref writer, Promised);
        Write(ref writer, AcceptedAt);
        writer.Block(AcceptedValue.Span);
        return writer.Written;
    }

    /// <returns>False for bytes that are no such state: from a newer release, or damaged.</returns>
    public static bool TryRead(ReadOnlyMemory<byte> bytes, out AcceptorState state)
    {
        var reader = new ByteReader(bytes);
        byte version = reader.Byte();
        Ballot promised = ReadBallot(ref reader);
        Ballot acceptedAt = ReadBallot(ref reader);
        ReadOnlyMemory<byte> value = reader.Block(DecisionBounds.ValueBytesMax);
        state = new AcceptorState(promised, acceptedAt, value);
        return reader.IsComplete && version == FormatVersion && acceptedAt <= promised && promised.Round <= Ballot.RoundMax;
    }

    private static void Write(ref ByteWriter writer, Ballot ballot)
    {
        writer.VarInt((ulong)ballot.Round);
        if (ballot == Ballot.None)
            return;
        writer.Text(ballot.Proposer.Name);
        writer.UInt64(ballot.Proposal);
    }

    private static Ballot ReadBallot(ref ByteReader reader)
    {
        ulong round = reader.VarInt();
        if (round == 0)
            return Ballot.None;
        var proposer = new NodeId(reader.Text(NameBytesMax));
        return new Ballot(round > Ballot.RoundMax ? long.MaxValue : (long)round, proposer, reader.UInt64());
    }
}
