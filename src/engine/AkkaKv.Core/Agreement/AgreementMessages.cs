using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Agreement;

/// <summary>A node that may vote on a decision, with the data directory by which the group knows it.</summary>
/// <param name="StoreId">
/// Only a node with this directory counts, because with another one it may have forgotten its promises; 0 skips the check.
/// </param>
public readonly record struct Voter(NodeId Node, ulong StoreId);

/// <summary>
/// The number of an attempt. No two proposals have the same ballot: a node may propose twice for one decision, also after a
/// restart, and with one ballot the voters could not tell its two values apart.
/// </summary>
/// <param name="Round">1 and above; greater than every round that the proposal has received.</param>
/// <param name="Proposal">The number of the proposing actor, which its host never uses twice.</param>
public readonly record struct Ballot(long Round, NodeId Proposer, ulong Proposal = 0) : IComparable<Ballot>
{
    /// <summary>No correct attempt reaches this round.</summary>
    public const long RoundMax = 1L << 60;

    /// <summary>
    /// How far one message may raise a promise. Far more than the attempts of any outage, and so little that no number of messages
    /// reaches <see cref="RoundMax"/>, above which nothing could be decided.
    /// </summary>
    public const long RoundsAheadMax = 1L << 32;

    /// <summary>The ballot before every attempt.</summary>
    public static Ballot None => default;

    /// <summary>True for a ballot that a proposal may have.</summary>
    public bool IsAttempt => Round is > 0 and <= RoundMax;

    public int CompareTo(Ballot other)
    {
        if (Round != other.Round)
            return Round.CompareTo(other.Round);
        int names = string.CompareOrdinal(Proposer.Name, other.Proposer.Name);
        return names != 0 ? names : Proposal.CompareTo(other.Proposal);
    }

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    public override string ToString() => $"{Round} of {Proposer.Name}/{Proposal}";
}

/// <summary>The value that was decided, permanently; it may be another proposer's value.</summary>
/// <param name="Decision">The name of the decision.</param>
public sealed record AgreementDecided(string Decision, ReadOnlyMemory<byte> Value) : Message;

/// <summary>The proposer has given up; the value may be decided all the same.</summary>
/// <param name="Reason">The voters that did not reply or refused, as text.</param>
public sealed record AgreementUndecided(string Decision, Reason Reason) : Message;

/// <summary>The bounds of a decision's name and value.</summary>
public static class DecisionBounds
{
    public const int NameCharsMax = 100;

    /// <summary>Larger than any configuration; with the acceptor's state around it, half of the size of a fact.</summary>
    public const int ValueBytesMax = 512 * 1024;

    /// <summary>True for 1 to 100 visible ASCII characters.</summary>
    public static bool IsName(string name) => name.Length is > 0 and <= NameCharsMax && !name.AsSpan().ContainsAnyExceptInRange('!', '~');
}

/// <summary>The outcome of a request to an acceptor.</summary>
public enum VoteOutcome : byte
{
    /// <summary>The promise or the accepted value is durable.</summary>
    Granted = 0,

    /// <summary>The acceptor has promised a higher ballot.</summary>
    Outbid = 1,

    /// <summary>The node has another data directory than the voter that was asked.</summary>
    OtherStore = 2,

    /// <summary>The acceptor cannot make a vote durable, or refuses for a reason that this release does not know.</summary>
    Unable = 3,

    /// <summary>
    /// The ballot is further ahead than one request may raise a promise. The promise was raised in part: ask again at once.
    /// </summary>
    Behind = 4,
}

/// <summary>
/// Asks a voter to promise that it accepts no older ballot, and to report the value that it has accepted. Answered by
/// <see cref="AgreementPromised"/>. Source: Lamport 2001, "Paxos Made Simple", phase 1.
/// </summary>
/// <param name="StoreId">The voter's data directory as the proposer knows it; 0 skips the check.</param>
public sealed record AgreementPrepare(string Decision, ulong StoreId, Ballot Ballot, Address ReplyTo) : Message;

/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Promised">The highest ballot that was promised durably.</param>
/// <param name="AcceptedAt"><see cref="Ballot.None"/> when nothing was accepted.</param>
public sealed record AgreementPromised(
    string Decision,
    Ballot Ballot,
    NodeId From,
    VoteOutcome Outcome,
    Ballot Promised,
    Ballot AcceptedAt,
    ReadOnlyMemory<byte> AcceptedValue) : Message;

/// <summary>Asks a voter to accept a value. Answered by <see cref="AgreementAccepted"/>; phase 2.</summary>
/// <param name="StoreId">As of <see cref="AgreementPrepare"/>.</param>
/// <param name="Value">At most 512 KiB.</param>
public sealed record AgreementAccept(string Decision, ulong StoreId, Ballot Ballot, ReadOnlyMemory<byte> Value, Address ReplyTo) : Message;

/// <param name="Ballot">The ballot of the request.</param>
/// <param name="Promised">The highest ballot that was promised durably.</param>
public sealed record AgreementAccepted(string Decision, Ballot Ballot, NodeId From, VoteOutcome Outcome, Ballot Promised) : Message;
