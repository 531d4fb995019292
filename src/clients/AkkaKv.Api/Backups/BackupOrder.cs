using System.Text.Json.Serialization;

namespace AkkaKv.Api.Backups;

/// <summary>A node that passes the requests of a backup on to the members. See ADR 106.</summary>
internal interface IBackupRelay
{
    Task<KvResult<BackupReceipt>> SendAsync(BackupOrder order, CancellationToken cancellationToken);
}

/// <summary>What a backup asks of members. The names travel between nodes.</summary>
[JsonConverter(typeof(EnumTextConverter<BackupAction>))]
internal enum BackupAction
{
    /// <summary>Does nothing, and so shows that the members take these requests.</summary>
    Probe,

    /// <summary>Opens checkpoints of one instant.</summary>
    Cut,

    /// <summary>Opens a checkpoint of each member by itself.</summary>
    Open,
    Read,
    Close,

    /// <summary>Reports that a backup is complete and verified.</summary>
    Confirm,

    /// <summary>The first stage of a cut. Only its coordinator sends it.</summary>
    Pause,

    /// <summary>The second stage.</summary>
    Resume,

    /// <summary>Keeps the segments that a follower has yet to copy out of the compaction, for a limited time.</summary>
    Keep,

    /// <summary>Reports that a follower has added an instant.</summary>
    ConfirmInstant,
}

/// <summary>The body of <c>POST /cluster/backup</c>. A confirmation has the time since the backup began, so no clocks must agree.</summary>
internal sealed record BackupOrder(
    BackupAction Action, IReadOnlyList<string> Members, string? Id = null, string? File = null, long Offset = 0, long AgeMillis = 0)
{
    /// <summary>By member, the first segment that a follower needs; null unless a follower sends the order. See ADR 164.</summary>
    /// <remarks>For a member that is not listed, a cut has all files, and "keep" only prolongs what the member keeps.</remarks>
    public IReadOnlyDictionary<string, uint>? From { get; init; }
}

/// <summary>Where the log of a member ends in a follower's cut.</summary>
/// <param name="Node">The member.</param>
/// <param name="Lineage">Changes when the log may no longer continue an earlier copy, or needs other encryption keys.</param>
/// <param name="PurgeStamp">Changes with each purge.</param>
/// <param name="Segment">The active segment.</param>
/// <param name="Offset">The end of its last record.</param>
/// <param name="MayLackWrites">The member is new, or has lost writes that it had acknowledged.</param>
internal sealed record LogEnd(string Node, string Lineage, long PurgeStamp, uint Segment, uint Offset, bool MayLackWrites);

/// <summary>The checkpoints that were opened or closed, in the order of the members; or the bytes of a read.</summary>
/// <remarks>It also says how many members a backup of one instant may leave out.</remarks>
internal sealed record BackupReceipt(IReadOnlyList<CheckpointInfo> Checkpoints, byte[]? Bytes = null, int LeftOutMax = 0)
{
    /// <summary>The wall clock of the node that passes the requests on, in milliseconds since 1970; 0 if it reports none.</summary>
    /// <remarks>For a cut, it is a time at which all members were paused.</remarks>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long NowMillis { get; init; }

    /// <summary>One for each checkpoint of a follower's cut; else null.</summary>
    public IReadOnlyList<LogEnd>? Logs { get; init; }

    /// <summary>In a follower's cut: one of the members is purging its files.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IsPurging { get; init; }
}
