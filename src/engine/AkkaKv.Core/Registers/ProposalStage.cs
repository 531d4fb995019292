namespace AkkaKv.Core.Registers;

/// <summary>The stages of an attempt of a <see cref="Proposal"/>, in their order. An attempt skips those that it does not need.</summary>
internal enum ProposalStage
{
    /// <summary>No phase is open. The next attempt begins when the timer fires.</summary>
    Pausing,

    /// <summary>The own replica reads the register. Its value decides which stage follows.</summary>
    Loading,

    /// <summary>The register has no promise, so the own replica reads the floor that the rounds of its partition must exceed.</summary>
    LoadingFloor,

    /// <summary>The requests change nothing. They are complete when a majority has the same promise and value as the own replica.</summary>
    Confirming,

    /// <summary>The own replica promises a new round, and then the others. The latest value in their votes becomes the state.</summary>
    Preparing,

    /// <summary>The own replica stores the changed value, and then the others. The requests are complete when a majority has it.</summary>
    Accepting,
}
