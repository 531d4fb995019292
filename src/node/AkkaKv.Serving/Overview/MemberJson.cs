using System.Text.Json.Serialization;
using AkkaKv.Api.Overview;

namespace AkkaKv.Serving.Overview;

/// <summary>The JSON that only nodes and the dashboard read, in the notation of <see cref="OverviewJson"/>.</summary>
[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    GenerationMode = JsonSourceGenerationMode.Metadata,
    Converters = [typeof(SignedDurationJson)])]
[JsonSerializable(typeof(KeyReplicas))]
[JsonSerializable(typeof(LoadHistory))]
[JsonSerializable(typeof(MemberRequest))]
[JsonSerializable(typeof(MemberResponse))]
internal sealed partial class MemberJson : JsonSerializerContext;
