using System.Text.Json;
using System.Text.Json.Serialization;
using AkkaKv.Api.Security;

namespace AkkaKv.Api;

/// <summary>The bodies of the routes below <c>/security</c>.</summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false,
    Converters = [typeof(EnumTextConverter<AccessAction>)])]
[JsonSerializable(typeof(AccessChange))]
[JsonSerializable(typeof(AccessChanged))]
[JsonSerializable(typeof(AccessRestored))]
[JsonSerializable(typeof(AccessSummary))]
internal sealed partial class AccessJson : JsonSerializerContext;
