using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Transfer;

/// <summary>The task of this node in one epoch: fetching or clearing.</summary>
internal interface IEpochTask
{
    bool IsDone { get; }

    void Begin(IActorContext context);

    /// <summary>All members have entered the epoch. Called once, after <see cref="Begin"/>.</summary>
    void OnAllEntered(IActorContext context);

    void OnCompared(IActorContext context, CompareResponse response);

    void OnHints(IActorContext context, HintsStatusResponse response);

    EpochWork Progress(TimeSpan now);

    /// <summary>Another epoch was entered.</summary>
    void Abandon(IActorContext context);
}
