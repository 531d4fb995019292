using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.AntiEntropy;

/// <summary>The step of an exchange. Each value states what holds from the entry into the step until its end.</summary>
public enum ExchangeStep
{
    /// <summary>The exchange was created and has sent nothing.</summary>
    Waiting = 0,

    /// <summary>Both replicas were asked for the root of their trees. Nothing has been compared.</summary>
    FetchingRoots = 1,

    /// <summary>
    /// A replica rebuilds its tree, and a timer runs until the roots are requested again. No request is open, and what was
    /// compared so far is discarded.
    /// </summary>
    AwaitingRebuild = 2,

    /// <summary>The roots differ. Nodes are left to compare, and no leaf that differs waits.</summary>
    WalkingTree = 3,

    /// <summary>
    /// Leaves differ. Both replicas list the keys of some of them, and each reserves its partition for this exchange. No
    /// object is on its way.
    /// </summary>
    ListingKeys = 4,

    /// <summary>Both lists are complete, and the objects that differ are moved. No list is open.</summary>
    MovingObjects = 5,

    /// <summary>Both trees were walked to the end, and every object that differed was moved. Final.</summary>
    Done = 6,

    /// <summary>Another exchange has reserved the partition, so this pair is compared later. Final.</summary>
    PutOff = 7,

    /// <summary>The exchange was given up for a reason that it states; what was moved stays moved. Final.</summary>
    Failed = 8,
}

/// <summary>The progress of an exchange, for a report.</summary>
/// <param name="DifferingKeys">Keys found to differ so far.</param>
/// <param name="KeysMoved">Objects moved so far, in either direction.</param>
/// <param name="WaitingFor">The reason for waiting; none while it works.</param>
public sealed record ExchangeStatus(int Partition, NodeId Peer, ExchangeStep Step, int DifferingKeys, int KeysMoved, Reason WaitingFor)
{
    /// <summary>The time of its begin, by <see cref="IActorContext.Now"/>.</summary>
    public TimeSpan StartedAt { get; init; }

    internal ExchangeInfo InfoAt(TimeSpan now) =>
        new(Partition, Peer.Name, EnumText.Of(Step), now - StartedAt, DifferingKeys, KeysMoved, WaitingFor.Text);

    public override string ToString() =>
        $"partition {Partition} with {Peer}: {Step}, {DifferingKeys} keys differ, {KeysMoved} objects moved"
        + (WaitingFor.IsNone ? "" : $"; {WaitingFor}");
}

/// <summary>The steps that may follow each other.</summary>
internal static class ExchangeSteps
{
    /// <summary>True for a step that no other follows.</summary>
    public static bool IsFinal(this ExchangeStep step) => step is ExchangeStep.Done or ExchangeStep.PutOff or ExchangeStep.Failed;

    /// <summary>Any exchange that is under way may fail. To put it off takes a replica that was asked for keys.</summary>
    public static bool CanFollow(ExchangeStep from, ExchangeStep to) => (from, to) switch
    {
        (_, ExchangeStep.Failed) => !from.IsFinal(),
        (ExchangeStep.Waiting or ExchangeStep.AwaitingRebuild, ExchangeStep.FetchingRoots) => true,
        (ExchangeStep.FetchingRoots or ExchangeStep.WalkingTree, ExchangeStep.AwaitingRebuild) => true,
        (ExchangeStep.FetchingRoots or ExchangeStep.WalkingTree or ExchangeStep.MovingObjects, ExchangeStep.WalkingTree) => true,
        (ExchangeStep.WalkingTree or ExchangeStep.MovingObjects, ExchangeStep.ListingKeys) => true,
        (ExchangeStep.ListingKeys, ExchangeStep.MovingObjects or ExchangeStep.PutOff) => true,
        (ExchangeStep.FetchingRoots or ExchangeStep.WalkingTree or ExchangeStep.MovingObjects, ExchangeStep.Done) => true,
        _ => false,
    };
}
