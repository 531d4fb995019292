using System.Text.Json.Serialization;

namespace AkkaKv.Api.Overview;

/// <summary>One member in an overview.</summary>
/// <param name="Member">As the collecting node sees it.</param>
/// <param name="HintsFor">Keys that the responding members keep for it.</param>
/// <param name="Silence">The reason why it has no details.</param>
/// <param name="Details">Its report about itself.</param>
internal sealed record MemberOverview(MemberInfo Member, long HintsFor, string? Silence, MemberDetails? Details);

/// <summary>A member's report about itself. It has a load from the second overview on.</summary>
internal sealed record MemberDetails(
    string Version,
    DateTimeOffset StartedAt,
    bool Draining,
    long MemoryBytes,
    int Cores,
    NodeHealth Health,
    MemberLoad? Load,
    MemberDisk Disk,
    CompactionProgress? Compaction,
    IReadOnlyList<BackupProgress> Backups,
    NodeReport Report,
    AkkaOverview? Akka);

/// <summary>Rates since the last overview. The processor time is that of the whole process.</summary>
internal sealed record MemberLoad(
    double RequestsPerSecond, double ErrorsPerSecond, double P99Millis, double CpuCores, double GossipPerSecond);

/// <summary>A store in memory has no free bytes.</summary>
internal sealed record MemberDisk(long Keys, long LiveBytes, long LogBytes, long? FreeBytes)
{
    /// <summary>With the next two, the parts of <see cref="Keys"/>.</summary>
    public long UserKeys { get; init; }

    public long DeadKeys { get; init; }

    public long InternalKeys { get; init; }
}

/// <summary>The state names the work or the reason for waiting. Only work has a percentage.</summary>
internal sealed record CompactionProgress(string State, int? Percent, long BytesFreed);

[JsonConverter(typeof(EnumTextConverter<BackupState>))]
internal enum BackupState
{
    Running,
    Closed,
    Expired,
}

/// <summary>How far a client has read a checkpoint. An incremental backup skips files, so it may close early.</summary>
internal sealed record BackupProgress(DateTimeOffset StartedAt, DateTimeOffset LastReadAt, long BytesDone, long Bytes, BackupState State);

/// <summary>The Akka cluster as one member sees it, and that member's shards.</summary>
internal sealed record AkkaOverview(
    string Address, string? Leader, IReadOnlyList<AkkaMemberOverview> Members, IReadOnlyList<RegionOverview> Regions);

internal sealed record AkkaMemberOverview(string Address, string Status, IReadOnlyList<string> Roles, bool Reachable, string Version);

internal sealed record RegionOverview(string Name, int Shards, int Entities);
