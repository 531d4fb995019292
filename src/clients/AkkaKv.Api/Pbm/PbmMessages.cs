using System.Text.Json;
using System.Text.Json.Serialization;

namespace AkkaKv.Api.Pbm;

/// <summary>The first line of a connection to a command host. See docs/using/management.md.</summary>
/// <param name="Protocol"><see cref="Current"/>.</param>
/// <param name="Tls">A TLS handshake follows this line.</param>
/// <param name="Login">The request needs credentials.</param>
internal sealed record PbmGreeting(string Protocol, bool Tls, bool Login)
{
    public const string Current = "akkakv-pbm/1";
    public const int DefaultPort = 9110;
}

/// <summary>The only line that a client sends.</summary>
/// <param name="Command">The name of a <see cref="PbmVerb"/>.</param>
/// <param name="Options">Values by <see cref="PbmOption.Name"/>.</param>
/// <param name="User">The user of a password.</param>
/// <param name="Secret">A password or a token.</param>
/// <param name="Confirm">The <see cref="PbmResponse.Confirm"/> of a question, or <see cref="Yes"/> for any question.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
internal sealed record PbmRequest(
    string Command, Dictionary<string, string>? Options = null, string? User = null, string? Secret = null, string? Confirm = null)
{
    public const string Yes = "yes";

    /// <summary>The request without its credentials.</summary>
    public override string ToString() => Command + string.Concat(Options?.Select(static pair => $" --{pair.Key} {pair.Value}") ?? []);
}

/// <summary>A line of output, the end of a command, or without any field a heartbeat.</summary>
/// <param name="Text">Output; with <paramref name="End"/> the error or the question.</param>
/// <param name="End">Set in the last response.</param>
/// <param name="Confirm">The value that answers the question with yes.</param>
internal sealed record PbmResponse(string? Text = null, PbmEnd? End = null, string? Confirm = null);

/// <summary>The ways in which a command ends.</summary>
[JsonConverter(typeof(EnumTextConverter<PbmEnd>))]
internal enum PbmEnd
{
    Ok,
    NotFound,
    Invalid,
    Unconfirmed,
    Unavailable,
    Indeterminate,
    RepairIncomplete,
    Denied,
}

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true,
    AllowDuplicateProperties = false)]
[JsonSerializable(typeof(PbmGreeting))]
[JsonSerializable(typeof(PbmRequest))]
[JsonSerializable(typeof(PbmResponse))]
internal sealed partial class PbmJson : JsonSerializerContext;
