using System.Text.Json.Serialization;
using AkkaKv.Api.Overview;

namespace AkkaKv.Api;

/// <summary>The placement of a key. The hash is hexadecimal text, because JSON numbers lose digits beyond 53 bits.</summary>
internal sealed record PlacementBody(
    string Bucket,
    string Key,
    string KeyBase64,
    string Hash,
    int Partition,
    IReadOnlyList<MemberInfo> Owners,
    IReadOnlyList<MemberInfo> Fallbacks);

/// <summary>The members, each with its health.</summary>
internal sealed record MembersBody(IReadOnlyList<MemberInfo> Members, bool IsComplete);

/// <summary>The whole report of one node at one moment.</summary>
internal sealed record ReportBody(
    IReadOnlyList<MemberInfo> Members,
    IReadOnlyList<HintsInfo> Hints,
    ReapInfo Tombstones,
    AntiEntropyInfo AntiEntropy,
    RepairInfo? Repair,
    IReadOnlyDictionary<string, long> Counters,
    bool IsComplete);

/// <summary>The responses about the cluster and its ids, as a client reads them. A Snowflake id is a number in a string.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    NumberHandling = JsonNumberHandling.AllowReadingFromString,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(SignedDurationJson)])]
[JsonSerializable(typeof(ChangePlanInfo))]
[JsonSerializable(typeof(ChangeReceipt))]
[JsonSerializable(typeof(CheckpointInfo))]
[JsonSerializable(typeof(ClientLease))]
[JsonSerializable(typeof(ClientRelease))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(IdBatch))]
[JsonSerializable(typeof(MembersBody))]
[JsonSerializable(typeof(NodeHealth))]
[JsonSerializable(typeof(PlacementBody))]
[JsonSerializable(typeof(RepairStatus))]
[JsonSerializable(typeof(ReportBody))]
[JsonSerializable(typeof(RingInfo))]
[JsonSerializable(typeof(SnowflakeInfo))]
internal sealed partial class ResponseJson : JsonSerializerContext;
