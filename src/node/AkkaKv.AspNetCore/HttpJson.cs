using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Spelling;

namespace AkkaKv.AspNetCore;

/// <summary>The response of <c>/alive</c>.</summary>
internal sealed record AliveBody(bool Alive);

/// <summary>A short description of the server, for a visitor.</summary>
internal sealed record WelcomeBody(string Product, string Version, IReadOnlyList<string> Try);

/// <summary>JSON without reflection, in camelCase.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    Converters = [typeof(DurationJson)],
    WriteIndented = false)]
[JsonSerializable(typeof(ProblemDocument))]
[JsonSerializable(typeof(PlacementBody))]
[JsonSerializable(typeof(MembersBody))]
[JsonSerializable(typeof(HintsBody))]
[JsonSerializable(typeof(RepairBody))]
[JsonSerializable(typeof(TombstonesBody))]
[JsonSerializable(typeof(ReportBody))]
[JsonSerializable(typeof(ClusterStatus))]
[JsonSerializable(typeof(ChangePlanInfo))]
[JsonSerializable(typeof(OrderBody))]
[JsonSerializable(typeof(JoinBody))]
[JsonSerializable(typeof(ChangeOrder))]
[JsonSerializable(typeof(CommitOrder))]
[JsonSerializable(typeof(AbortOrder))]
[JsonSerializable(typeof(MajorityOrder))]
[JsonSerializable(typeof(JoinOrder))]
[JsonSerializable(typeof(KeysBody))]
[JsonSerializable(typeof(KeyListBody))]
[JsonSerializable(typeof(KeyCountBody))]
[JsonSerializable(typeof(KeyEventPageBody))]
[JsonSerializable(typeof(BatchEntry))]
[JsonSerializable(typeof(CheckpointInfo))]
[JsonSerializable(typeof(BackupOrder))]
[JsonSerializable(typeof(BackupReceipt))]
[JsonSerializable(typeof(BucketList))]
[JsonSerializable(typeof(BucketReceipt))]
[JsonSerializable(typeof(FloorsOrder))]
[JsonSerializable(typeof(FloorsReceipt))]
[JsonSerializable(typeof(RingInfo))]
[JsonSerializable(typeof(RoutingBody))]
[JsonSerializable(typeof(NodeHealth))]
[JsonSerializable(typeof(AliveBody))]
[JsonSerializable(typeof(WelcomeBody))]
[JsonSerializable(typeof(SessionBody))]
[JsonSerializable(typeof(IdsBody))]
[JsonSerializable(typeof(LeaseOrder))]
[JsonSerializable(typeof(ReleaseOrder))]
[JsonSerializable(typeof(StreamEntryOrder))]
[JsonSerializable(typeof(StreamEntryBody))]
[JsonSerializable(typeof(ClientLease))]
[JsonSerializable(typeof(ClientRelease))]
[JsonSerializable(typeof(SnowflakeBody))]
internal sealed partial class HttpJson : JsonSerializerContext;

/// <summary>The same for requests that change something: unknown and repeated names are errors.</summary>
internal static class StrictJson
{
    public static HttpJson Bodies { get; } = new(new JsonSerializerOptions(HttpJson.Default.Options)
    {
        AllowDuplicateProperties = false,
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    });
}

/// <summary>The same with only the escapes that JSON requires, because these bodies are never part of HTML.</summary>
internal static class PlainJson
{
    public static HttpJson Bodies { get; } = new(new JsonSerializerOptions(HttpJson.Default.Options)
    {
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    });
}
