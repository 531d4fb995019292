using System.Text.Json.Nodes;
using AkkaKv.AspNetCore.OpenApi;
using AkkaKv.Grpc.V1;
using AkkaKv.Node.Settings;
using AkkaKv.Server.Launch;
using AkkaKv.Tests.Shared;
using Google.Protobuf.Reflection;

namespace AkkaKv.Server.Tests.Releases;

public sealed class ReleasedNameTests
{
    [Fact]
    public void The_server_has_every_released_flag() =>
        ReleasedNames.MustRemain("server-flags", ReleasedNames.SyntaxOf(new ServerCommand().Root, "akkakv-server"));

    [Fact]
    public void Every_released_setting_takes_its_released_default_bounds_and_choices()
    {
        IEnumerable<string> values =
            from setting in SettingsCatalog.All
            let isChoice = setting.Rule.Required.StartsWith("one of", StringComparison.Ordinal)
            from value in setting.Rule.Required.Split(' ', ',').Where(word => isChoice || long.TryParse(word, out _))
                .Append(setting.Default)
            where !string.IsNullOrEmpty(value) && !setting.Secret
            select $"{setting.Name}={value}";
        IEnumerable<string> lines = SettingsCatalog.All.Select(setting => setting.Name).Concat(values);
        ReleasedNames.MustRemain("settings", lines.Concat(ReleasedNames.Of("settings")).Where(IsAccepted));
    }

    // OpenApiTests checks that the server does what this document says.
    [Fact]
    public void HTTP_has_every_released_route_parameter_header_and_JSON_field()
    {
        JsonNode document = JsonNode.Parse(ApiDocument.TextOf(""))!;
        IEnumerable<string> routes = document["paths"]!.AsObject().SelectMany(path => path.Value!.AsObject()
            .SelectMany(method => LinesOfOperation($"{method.Key.ToUpperInvariant()} {path.Key}", method.Value!)));
        IEnumerable<string> fields = document["components"]!["schemas"]!.AsObject().SelectMany(one => LinesOfSchema(one.Key, one.Value));
        ReleasedNames.MustRemain("http", routes.Concat(fields));
    }

    [Fact]
    public void GRPC_has_every_released_method_and_field()
    {
        FileDescriptor file = KeyValue.Descriptor.File;
        IEnumerable<string> methods = file.Services.SelectMany(service => service.Methods).Select(method =>
            $"{method.FullName} {method.InputType.Name} {method.OutputType.Name}{(method.IsServerStreaming ? " stream" : "")}");
        ReleasedNames.MustRemain("grpc", [.. methods, .. file.MessageTypes.SelectMany(LinesOf), .. file.EnumTypes.SelectMany(LinesOf)]);
    }

    private static bool IsAccepted(string line)
    {
        string[] parts = line.Split('=', 2);
        return SettingsCatalog.Find(parts[0].Replace('*', '0')) is { } known && (parts.Length == 1 || known.Definition.Rule.Holds(parts[1]));
    }

    // All errors have the same body, which is among the schemas.
    private static IEnumerable<string> LinesOfOperation(string route, JsonNode operation) =>
    [
        .. operation["parameters"]!.AsArray().SelectMany(one => LinesOfSchema($"{route} {one!["in"]} {one["name"]}", one["schema"])),
        .. LinesOfMessage($"{route} body", operation["requestBody"]),
        .. Members(operation["responses"]).Where(one => one.Key[0] < '4')
            .SelectMany(one => LinesOfMessage($"{route} {one.Key}", one.Value).Prepend($"{route} {one.Key}")),
    ];

    private static IEnumerable<string> LinesOfMessage(string place, JsonNode? message) =>
    [
        .. Members(message?["headers"]).Select(header => $"{place} header {header.Key}"),
        .. Members(message?["content"]).SelectMany(type => LinesOfSchema($"{place} {type.Key}", type.Value!["schema"])),
    ];

    private static IEnumerable<string> LinesOfSchema(string place, JsonNode? schema) => Members(schema).SelectMany(rule => rule.Key switch
    {
        "type" or "$ref" => [$"{place}: {rule.Value!.ToJsonString().Split('/')[^1].Trim('"')}"],
        "enum" => rule.Value!.AsArray().Select(choice => $"{place} = {choice}"),
        "properties" => Members(rule.Value).SelectMany(field => LinesOfSchema($"{place}.{field.Key}", field.Value)),
        "items" or "additionalProperties" => LinesOfSchema($"{place}[]", rule.Value),
        "oneOf" or "anyOf" or "allOf" => rule.Value!.AsArray().SelectMany(part => LinesOfSchema(place, part)),
        _ => [],
    }).DefaultIfEmpty(place);

    private static JsonObject Members(JsonNode? node) => node as JsonObject ?? [];

    private static IEnumerable<string> LinesOf(MessageDescriptor message) =>
    [
        .. message.Fields.InFieldNumberOrder()
            .Select(one => $"{one.FullName} = {one.FieldNumber} {one.FieldType}{(one.IsRepeated ? "[]" : "")}"),
        .. message.NestedTypes.SelectMany(LinesOf),
        .. message.EnumTypes.SelectMany(LinesOf),
    ];

    private static IEnumerable<string> LinesOf(EnumDescriptor type) => type.Values.Select(one => $"{one.FullName} = {one.Number}");
}
