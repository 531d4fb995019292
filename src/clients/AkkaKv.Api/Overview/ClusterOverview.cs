using System.Text.Json.Serialization;
using AkkaKv.Api.Security;

namespace AkkaKv.Api.Overview;

/// <summary>The whole cluster at one moment, as one node has collected it. See docs/operating/monitoring.md.</summary>
internal sealed record ClusterOverview(
    DateTimeOffset At,
    string Node,
    string Cluster,
    double PhiThreshold,
    IReadOnlyList<ClusterProblem> Problems,
    IReadOnlyList<MemberOverview> Members,
    RingOverview Ring,
    ClusterStatus Changes,
    ChangePlanInfo? Plan,
    IReadOnlyList<OperationLoad> Operations,
    IReadOnlyList<KeyLoad> HotKeys,
    IReadOnlyList<KeyLoad> LargeKeys,
    IdsOverview? Ids,
    IReadOnlyList<LoggedEvent> Events)
{
    /// <summary>The length of each list of keys.</summary>
    public const int KeysMax = 10;

    /// <summary>Null for a cluster without datacenters.</summary>
    public IReadOnlyList<DatacenterState>? Datacenters { get; init; }

    /// <summary>The node has just restarted and is still connecting, so it cannot judge the members yet.</summary>
    public bool IsStarting { get; init; }

    /// <summary>Null for a node that was not made from settings.</summary>
    public JoinSettings? Join { get; init; }

    /// <summary>Leaves out the keys that the user may not read, because a key may be a secret.</summary>
    public ClusterOverview VisibleTo(Principal user)
    {
        return this with
        {
            HotKeys = Readable(HotKeys),
            LargeKeys = Readable(LargeKeys),
            Events = [.. Events.Where(logged => !logged.NamesKey || user.Has(Permissions.Read))],
        };

        KeyLoad[] Readable(IEnumerable<KeyLoad> keys) =>
            [.. keys.Where(key => user.Has(Permissions.Read, key.Bucket, key.KeyBase64.Span)).Take(KeysMax)];
    }
}

/// <summary>The worst comes first.</summary>
[JsonConverter(typeof(EnumTextConverter<ProblemSeverity>))]
internal enum ProblemSeverity
{
    Error,
    Warning,
    Info,
}

/// <summary>A problem of one node, or without a node one of the cluster. The advice may be empty.</summary>
internal sealed record ClusterProblem(ProblemSeverity Severity, string? Node, string Text, string Advice);

/// <summary>The owners of each partition before and after a staged or running change, and the numbers of notable partitions.</summary>
internal sealed record RingOverview(
    IReadOnlyList<IReadOnlyList<string>> Owners,
    IReadOnlyList<IReadOnlyList<string>>? Next,
    IReadOnlyList<int> Moving,
    IReadOnlyList<int> UnderReplicated);

/// <summary>The requests of one operation on all members, since the last overview.</summary>
internal sealed record OperationLoad(
    string Protocol, string Operation, double PerSecond, double ErrorsPerSecond, double P50Millis, double P95Millis, double P99Millis);

/// <summary>The estimated requests of a key, and the size of its values; 0 when that is unknown.</summary>
internal sealed record KeyLoad(string Bucket, string Key, ReadOnlyMemory<byte> KeyBase64, double PerSecond, long Bytes);

/// <summary>The time at which the Snowflake layout runs out, and how many worker numbers it has.</summary>
internal sealed record IdsOverview(DateTimeOffset Horizon, int Workers);

/// <summary>The settings that a new member must share with the collecting node.</summary>
/// <param name="Flags">Those that are no defaults and no secrets, as flags of the server.</param>
/// <param name="Secrets">The names of the secret ones.</param>
/// <param name="Certificates">The node's directory of certificates; null without TLS.</param>
internal sealed record JoinSettings(IReadOnlyList<string> Flags, IReadOnlyList<string> Secrets, string? Certificates);

/// <summary>A line of a node's log.</summary>
internal sealed record LoggedEvent(DateTimeOffset At, string Node, int Id, string Name, string Level, string Text, bool NamesKey);
