using AkkaKv.Api;

namespace AkkaKv.Simulation.Workload;

internal enum OperationKind
{
    Get,
    Put,
    Delete,
}

internal enum OperationOutcome
{
    /// <summary>Not answered yet.</summary>
    Pending,

    Ok,

    /// <summary>Refused before anything was done; or a failed read.</summary>
    NotAttempted,

    /// <summary>May have happened, or may happen later.</summary>
    Indeterminate,
}

/// <summary>One request of a client, as the client knows it.</summary>
internal sealed class Operation
{
    /// <summary>From 1, in the order of invocation.</summary>
    public required int Number { get; init; }

    public required int Session { get; init; }

    public required OperationKind Kind { get; init; }

    public required WorkloadKey Key { get; init; }

    public required int Node { get; init; }

    /// <summary>The N of the request; at most the key's.</summary>
    public required int N { get; init; }

    public required int R { get; init; }

    public required int W { get; init; }

    public required bool Strict { get; init; }

    public required TimeSpan Timeout { get; init; }

    public required long InvokedAt { get; init; }

    /// <summary>Part of the fault-free start.</summary>
    public bool IsQuiet { get; init; }

    /// <summary>The request names no N, R and W. Each is recorded as 1: the smallest quorums that overlap.</summary>
    public bool HasDefaultQuorum { get; init; }

    /// <summary>A W of <see cref="Quorums"/>, which goes with a local R; else null. The recorded numbers then overlap with none.</summary>
    public int? NamedW { get; init; }

    /// <summary>Its node had no older ring.</summary>
    public long RingEpoch { get; init; }

    public bool LastWriteWins { get; init; }

    /// <summary>The time at which the value expires, Unix milliseconds; 0 for never.</summary>
    public long ExpiresAtMillis { get; init; }

    /// <summary>The operation whose context was sent with this write; null for none.</summary>
    public Operation? Source { get; init; }

    public long CompletedAt { get; set; } = long.MaxValue;

    /// <summary>The wall clock of the node when it responded, Unix milliseconds.</summary>
    public long AnsweredAtMillis { get; set; }

    public OperationOutcome Outcome { get; set; }

    public KvError? Error { get; set; }

    /// <summary>The context that a read returned, or that a write produced.</summary>
    public CausalContext? Context { get; set; }

    /// <summary>The writes whose live values a read returned.</summary>
    public List<int> Shown { get; } = [];

    /// <summary>The expiry of each of <see cref="Shown"/>, Unix milliseconds; 0 for none.</summary>
    public List<long> ShownExpiries { get; } = [];

    public bool IsWrite => Kind != OperationKind.Get;

    public bool IsAcknowledgedWrite => IsWrite && Outcome == OperationOutcome.Ok;

    /// <summary>A write that replaces values that its client did not read.</summary>
    public bool IsLoose => IsWrite && (LastWriteWins || (Kind == OperationKind.Delete && Source is null));

    public override string ToString() =>
        $"operation {Number} (session {Session}, {Kind} {Key.Entry.NameText} at node-{Node + 1}, N {N} R {R} W {W}"
        + $"{NamedW switch { null => "", Quorums.Local => " local", _ => " each" }}{(Strict ? " strict" : "")}, "
        + $"{InvokedAt / 10_000.0:0.000} to {(CompletedAt == long.MaxValue ? "never" : $"{CompletedAt / 10_000.0:0.000}")} ms: {Outcome}"
        + $"{(Source is null ? "" : $", context of {Source.Number}")}{(ExpiresAtMillis == 0 ? "" : $", expires at {ExpiresAtMillis}")}"
        + $"{(Kind == OperationKind.Get && Outcome == OperationOutcome.Ok ? $", showed [{string.Join(", ", Shown)}]" : "")})";
}
