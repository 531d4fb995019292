using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Overview;

namespace AkkaKv.Serving.Overview;

/// <summary>A request between nodes: for the versions of a key, an action, the last minutes, a backup, or else a sample.</summary>
internal sealed record MemberRequest(EntryKey? Key = null, MemberAction? Action = null, bool WantsPast = false, BackupOrder? Backup = null)
{
    /// <summary>An order for one other member, which the sender cannot reach.</summary>
    public BackupOrder? PassedOn { get; init; }

    public PurgeOrder? Purge { get; init; }

    /// <summary>Asks for only this part of a sample.</summary>
    public bool WantsReport { get; init; }
}

/// <summary>Begins a purge, or asks for its progress.</summary>
/// <param name="Id">As in <see cref="PurgeStatus"/>.</param>
internal sealed record PurgeOrder(string? Id, bool Begins);

/// <summary>It has the part that was requested, or the reason for the failure.</summary>
internal sealed record MemberResponse(
    MemberSample? Sample = null,
    HeldObject? Held = null,
    ActionReceipt? Receipt = null,
    string? Failure = null,
    IReadOnlyList<MemberPast>? Past = null,
    BackupReceipt? Backup = null,
    KvError? Error = null,
    MemberPurge? Purge = null,
    NodeReport? Report = null,
    PurgeTimes? PurgeTimes = null);

/// <summary>The last purge on command that a member has received, and the begin of its latest round, by its own clock.</summary>
internal sealed record PurgeTimes(string? CommandId = null, DateTimeOffset? CommandedAt = null, DateTimeOffset? BeganAt = null);

/// <summary>One member's share of an overview.</summary>
internal sealed record MemberSample(
    MemberDetails Details, IReadOnlyList<OperationSample> Operations, IReadOnlyList<KeyLoad> Keys, IReadOnlyList<LoggedEvent> Events);

/// <summary>A histogram, because the percentiles of members cannot be added. A tick is 100 ns.</summary>
internal sealed record OperationSample(
    string Protocol, string Operation, double ErrorsPerSecond, IReadOnlyDictionary<long, double> PerSecondByTicks);

/// <summary>The object of a key without its values. The version vector has the newest counter of each writer.</summary>
internal sealed record HeldObject(IReadOnlyDictionary<ulong, ulong> Seen, int Entries, IReadOnlyList<HeldVersion> Versions);
