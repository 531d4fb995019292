using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.Client.Http;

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
