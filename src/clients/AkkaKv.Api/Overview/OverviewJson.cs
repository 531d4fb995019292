using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api.Backups;
using AkkaKv.Api.Spelling;

namespace AkkaKv.Api.Overview;

/// <summary>The JSON of overviews for clients. Readers ignore the names of later releases.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(SignedDurationJson)])]
[JsonSerializable(typeof(ClusterOverview))]
[JsonSerializable(typeof(ActionReceipt))]
[JsonSerializable(typeof(BackupOrder))]
[JsonSerializable(typeof(BackupReceipt))]
[JsonSerializable(typeof(CopyLimits))]
[JsonSerializable(typeof(BucketList))]
[JsonSerializable(typeof(BucketReceipt))]
[JsonSerializable(typeof(PurgeStatus))]
[JsonSerializable(typeof(RefoundOrder))]
[JsonSerializable(typeof(RefoundState))]
internal sealed partial class OverviewJson : JsonSerializerContext;

/// <summary>Unlike the durations of requests, a clock's skew may be negative.</summary>
internal sealed class SignedDurationJson : JsonConverter<TimeSpan>
{
    public override TimeSpan Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => reader.GetString() switch
    {
        ['-', .. var text] when DurationText.TryParse(text, out TimeSpan length) => -length,
        var text when DurationText.TryParse(text, out TimeSpan length) => length,
        _ => throw new JsonException($"A duration must be {DurationText.Required}."),
    };

    public override void Write(Utf8JsonWriter writer, TimeSpan value, JsonSerializerOptions options) =>
        writer.WriteStringValue(DurationText.Format(value));
}
