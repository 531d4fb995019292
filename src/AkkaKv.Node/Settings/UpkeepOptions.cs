using AkkaKv.Core.Hints;
using AkkaKv.Core.Reaping;

namespace AkkaKv.Node.Settings;

/// <summary>The settings of failure detection, hints, anti-entropy and tombstones.</summary>
internal sealed record UpkeepOptions
{
    public required TimeSpan GossipInterval { get; init; }

    /// <summary>The phi from which a silent member is suspected.</summary>
    public required double PhiThreshold { get; init; }

    /// <summary>The additional silence of a member that is accepted before suspicion grows.</summary>
    public required TimeSpan AcceptablePause { get; init; }

    /// <summary>Bytes of all hints on this node.</summary>
    public required long HintBytesMax { get; init; }

    /// <summary>The longest time that a hint waits for its target; null for no limit.</summary>
    public required TimeSpan? HintLifetime { get; init; }

    /// <summary>Each partition begins to deliver its hints at a random time up to this.</summary>
    public TimeSpan HintSpread { get; init; } = new HintOptions().SpreadMax;

    /// <summary>Limits the comparisons with other datacenters, and the hints for them; 0 for no limit.</summary>
    public long FarBytesPerSecondMax { get; init; }

    /// <summary>Each partition is compared with each of its other owners about once in this time.</summary>
    public required TimeSpan AntiEntropyInterval { get; init; }

    /// <summary>The part of each day, in UTC, for scheduled comparisons; null for the whole day.</summary>
    public (TimeOnly From, TimeOnly To)? AntiEntropyWindow { get; init; }

    /// <summary>The time for which every member must have agreed that a key is dead before it is removed.</summary>
    public required TimeSpan TombstoneGrace { get; init; }

    /// <summary>The interval at which a partition is searched for dead keys.</summary>
    public required TimeSpan TombstoneSweepInterval { get; init; }

    /// <summary>The grace, if it is shorter, while a node's memory or disk is nearly full.</summary>
    public TimeSpan LowSpaceGrace { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>Permits a grace below five minutes, with which deleted keys may return.</summary>
    public bool AllowShortGrace { get; init; }

    internal bool HasDefaultGrace { get; init; }

    /// <summary>The bound on the lifetimes of hints and of a dead key's request ids: the grace that an operator has set, or a day.</summary>
    internal TimeSpan RetentionMax => HasDefaultGrace ? ReapOptions.Default.IdLifetimeMax : TombstoneGrace;
}

/// <summary>The export of metrics, in addition to <c>/metrics</c>.</summary>
internal sealed record MetricsOptions
{
    /// <summary>An OpenTelemetry collector; null sends nothing.</summary>
    public Uri? OtlpEndpoint { get; init; }

    public required TimeSpan OtlpInterval { get; init; }

    /// <summary>The share of requests without a trace that begin one; null exports no traces at all.</summary>
    public int? OtlpTracesPerMillion { get; init; }
}
