using AkkaKv.Core.Agreement;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Wire.Codec;

/// <summary>
/// The ballots and the bounds of the messages about decisions. The proposer or voter is always the node at the other end of the
/// connection, whatever the message says: no node votes or proposes for another.
/// </summary>
internal static class AgreementMessages
{
    [Checks]
    public static void Check(V1.AgreementPrepare prepare) => AttributeToSender(prepare.Ballot);

    [Checks]
    public static void Check(V1.AgreementPromised promised) => RequireAttempt(promised.Ballot);

    [Checks]
    public static void Check(V1.AgreementAccept accept) => AttributeToSender(accept.Ballot);

    [Checks]
    public static void Check(V1.AgreementAccepted accepted) => RequireAttempt(accepted.Ballot);

    [Checks("Decision")]
    public static void CheckName(string name) =>
        Fields.Require(DecisionBounds.IsName(name), "a decision is named by 1 to 100 visible ASCII characters; characters", name.Length);

    [Checks]
    public static void Check(AgreementPromised promised) => CheckValue(promised.AcceptedValue);

    [Checks]
    public static void Check(AgreementAccept accept) => CheckValue(accept.Value);

    // No ballot at all is left out.
    [Converts]
    public static V1.Ballot? ToProto(Ballot ballot, NodeId sender) => ballot == Ballot.None ? null : new V1.Ballot
    {
        Round = (ulong)ballot.Round,
        Proposer = ballot.Proposer == sender ? "" : ballot.Proposer.Name,
        Proposal = ballot.Proposal,
    };

    [Converts]
    public static Ballot FromProto(V1.Ballot? ballot, NodeId sender)
    {
        if (ballot is null)
            return Ballot.None;
        Fields.Require(ballot.Round is > 0 and <= (ulong)Ballot.RoundMax, "a ballot's round is 1 to 2^60", ballot.Round);
        return new Ballot((long)ballot.Round, ballot.Proposer.Length == 0 ? sender : Fields.NodeOf(ballot.Proposer), ballot.Proposal);
    }

    // A reason of a newer release is no vote.
    [Converts]
    public static VoteOutcome OutcomeOf(uint outcome) => outcome <= (uint)VoteOutcome.Behind ? (VoteOutcome)outcome : VoteOutcome.Unable;

    private static void RequireAttempt(V1.Ballot? ballot) => Fields.Require(ballot is not null, "an attempt has a ballot", "none");

    private static void AttributeToSender(V1.Ballot ballot)
    {
        RequireAttempt(ballot);
        Fields.NodeNameOf(ballot.Proposer);
        ballot.Proposer = "";
    }

    private static void CheckValue(ReadOnlyMemory<byte> value) =>
        Fields.Require(value.Length <= DecisionBounds.ValueBytesMax, "a value to decide has at most 512 KiB", value.Length);
}
