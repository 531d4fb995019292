using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Topology;

/// <summary>Raises the floors of a cluster. Answered by <see cref="TopologyChangeResponse"/>.</summary>
public sealed record RaiseFloorsRequest(NumberFloors Floors, Address ReplyTo) : Message;

/// <summary>The decision that raises <see cref="ClusterConfiguration.Floors"/>; pure. See ADR 89.</summary>
internal static class FloorRules
{
    /// <summary>Begins a ring with the same owners, so that replicas refuse proposers and leaders that lack the floors.</summary>
    public static ConfigurationStep Raise(ClusterConfiguration before, NumberFloors floors)
    {
        if (!FormatRules.IsQuiet(before))
            return ConfigurationStep.Refused(FormatReasons.MembersChange());
        return ConfigurationStep.To(FormatRules.WithNewRing(before) with { Floors = before.Floors.Merge(floors) });
    }

    /// <summary>Why a successor with other floors may not follow; null when it may.</summary>
    public static Reason? WhyNot(ClusterConfiguration before, ClusterConfiguration after) =>
        Raise(before, after.Floors).Configuration is { } raised && ConfigurationRules.AreEqual(raised, after)
            ? null
            : FloorReasons.WrongStep();
}
