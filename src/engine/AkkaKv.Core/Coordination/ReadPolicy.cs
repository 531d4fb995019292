using AkkaKv.Api;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Coordination;

/// <summary>How a read chooses the replicas that it asks, and when.</summary>
/// <param name="SpeculationDelay">The time after which a read that has no quorum asks further replicas.</param>
/// <param name="AskAllOneIn">
/// One read in this many asks all owners at once, so that repair also reaches replicas that no read needs; 1 for every read.
/// </param>
/// <param name="ObjectBytesMax">As in <see cref="Api.RequestOptions"/>; 0 for any.</param>
/// <param name="WithoutValues">As in <see cref="Api.RequestOptions"/>. Such a read repairs nothing.</param>
/// <param name="WithoutContext">As in <see cref="Api.RequestOptions"/>.</param>
/// <param name="DigestAboveBytes">All but the first owner send only a digest of a larger object; 0 for no digests.</param>
public readonly record struct ReadPolicy(
    TimeSpan SpeculationDelay, int AskAllOneIn, long ObjectBytesMax, bool WithoutValues, bool WithoutContext, int DigestAboveBytes)
{
    /// <summary>As in <see cref="Api.RequestOptions"/>.</summary>
    internal bool ForCommands { get; init; }

    /// <summary>As in <see cref="RequestOptions"/>.</summary>
    internal PartQuery? Part { get; init; }

    /// <summary>As in <see cref="RequestOptions"/>.</summary>
    internal bool IsForHistory { get; init; }

    internal ValueQuery Query => new(ObjectBytesMax, WithoutValues, ForCommands, Part);

    /// <summary>The limit for the replicas. A part may lie in a large value that is not paged yet.</summary>
    internal long ReplicaBytesMax => Part is null ? ObjectBytesMax : 0;

    /// <summary>For the second read of a <see cref="SettledRead"/>: the epoch in which its request began.</summary>
    internal long? Resumes { get; init; }

    /// <summary>A read that finds no value considers that the key may have been written with a smaller N.</summary>
    internal bool ProvesAbsence { get; init; }
}

/// <summary>
/// The time after which a node that has not replied counts as late: the latency that 99 of 100 recent requests did not exceed,
/// within bounds.
/// </summary>
/// <param name="Initial">The time while there are too few recent requests.</param>
/// <param name="Min">The lower bound: a shorter pause of the machine is no slow node. Default 5 ms.</param>
/// <param name="Max">The upper bound: when all nodes are slow, waiting longer wastes the client's deadline. Default 100 ms.</param>
public sealed record LatenessOptions(TimeSpan Initial, TimeSpan Min, TimeSpan Max)
{
    public static LatenessOptions Default { get; } =
        new(TimeSpan.FromMilliseconds(20), TimeSpan.FromMilliseconds(5), TimeSpan.FromMilliseconds(100));

    public TimeSpan Of(LatencyTracker latencies)
    {
        if (latencies.Percentile(990) is not { } high)
            return Initial;
        return high < Min ? Min : high > Max ? Max : high;
    }
}
