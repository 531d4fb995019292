using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Agreement;

/// <summary>How far a decision is, as known to a voter. It opens once and closes for good.</summary>
public enum DecisionStage : byte
{
    /// <summary>Settled long ago, or no decision at all. The voter ignores it, stores nothing, and removes what it had stored.</summary>
    Closed = 0,

    /// <summary>To be decided now. The voter accepts possible values.</summary>
    Open = 1,

    /// <summary>Decided. The voter reports what it has accepted, for a proposer that missed it, and accepts only that again.</summary>
    Settled = 2,

    /// <summary>Not possible yet. The voter ignores it and stores nothing, but keeps a vote of an older release.</summary>
    Future = 3,
}

/// <summary>
/// Which decisions a voter takes part in, and which values they can have. A faulty peer may ask for anything. Immutable.
/// </summary>
public interface IDecisionRules
{
    /// <summary>The stage of a decision by its name, which may be any text.</summary>
    DecisionStage StageOf(string decision);

    /// <summary>Whether a correct node may propose the value for the decision that is open.</summary>
    bool IsPossible(ReadOnlyMemory<byte> value);
}

/// <summary>New rules for the node's voter, after a decision was settled. The state that led to them is durable.</summary>
public sealed record DecisionRulesChanged(IDecisionRules Rules) : Message;
