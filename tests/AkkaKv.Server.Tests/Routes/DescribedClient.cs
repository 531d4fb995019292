using System.Text.Json;
using System.Text.Json.Nodes;
using Json.Schema;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>Sends requests by an OpenAPI document, and checks the status, the headers and the body of each response against it.</summary>
internal sealed class DescribedClient
{
    private readonly HttpClient _http;
    private readonly JsonObject _schemas;

    public DescribedClient(HttpClient http, string text)
    {
        JsonNode document = JsonNode.Parse(text.Replace("#/components/schemas/", "#/$defs/", StringComparison.Ordinal))!;
        (_http, _schemas) = (http, document["components"]!["schemas"]!.AsObject());
        Operations = document["paths"]!.AsObject().SelectMany(path => path.Value!.AsObject())
            .ToDictionary(method => (string)method.Value!["operationId"]!, method => method.Value!);

        // The document allows the members of later releases, but this release must have none that it does not describe.
        foreach (var (_, schema) in _schemas.Where(named => named.Value!["properties"] is not null))
            schema!["additionalProperties"] = false;
    }

    public Dictionary<string, JsonNode> Operations { get; }

    /// <summary>The values of the paths' parameters.</summary>
    public Dictionary<string, string> Arguments { get; } = new()
    {
        ["bucket"] = "described", ["key"] = "k", ["scheme"] = "snowflake", ["id"] = "1", ["file"] = "f", ["offset"] = "0",
        ["member"] = "solo", ["path"] = "index.html",
    };

    public static string RequestOf(JsonNode operation) =>
        $"{operation.GetPropertyName().ToUpperInvariant()} {operation.Parent!.GetPropertyName()}";

    /// <summary>Sends the document's example unless a body is given.</summary>
    public async Task<(int Status, JsonNode? Body)> SendAsync(string id, string query = "", string? header = null, string? body = null)
    {
        JsonNode operation = Operations[id];
        string path =
            string.Concat(operation.Parent!.GetPropertyName().Split('{', '}').Select((part, at) => at % 2 == 0 ? part : Arguments[part]));
        using var request = new HttpRequestMessage(HttpMethod.Parse(operation.GetPropertyName()), path + query);
        request.Headers.Accept.ParseAdd("application/json");
        if (header?.Split(": ") is [var name, var value])
            request.Headers.Add(name, value);
        if (operation["requestBody"]?["content"]!.AsObject().GetAt(0) is (string type, JsonNode taken))
        {
            JsonNode sent = body is null ? taken["example"]! : JsonNode.Parse(body)!;
            Check(sent, taken["schema"]!, id);
            request.Content = new StringContent(sent.ToJsonString(), encoding: null, type);
        }

        using HttpResponseMessage response = await _http.SendAsync(request);
        (int status, string text) = ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        JsonNode described = operation["responses"]![$"{status}"].ShouldNotBeNull($"{id} {status} {text}");
        response.Headers.Select(one => one.Key)
            .Except(["Date", "Transfer-Encoding", "Connection", "Cache-Control", "Vary", "Content-Security-Policy"])
            .ShouldBeSubsetOf(described["headers"]!.AsObject().Select(one => one.Key), id);
        if (text.Length == 0 && described["content"] is null)
            return (status, null);
        string mediaType = response.Content.Headers.ContentType!.MediaType!;
        JsonNode content = (described["content"]![mediaType] ?? described["content"]!["*/*"]).ShouldNotBeNull($"{id} {status} {mediaType}");
        JsonNode found =
            content.GetPropertyName().EndsWith("json", StringComparison.Ordinal) ? JsonNode.Parse(text)! : JsonValue.Create(text);
        Check(found, content["schema"]!, id);
        return (status, found);
    }

    private void Check(JsonNode value, JsonNode schema, string id)
    {
        JsonNode whole = schema.DeepClone();
        whole["$defs"] = _schemas.DeepClone();
        EvaluationResults result = JsonSchema.FromText(whole.ToJsonString(), new() { Dialect = Dialect.Draft202012, SchemaRegistry = new() })
            .Evaluate(JsonSerializer.SerializeToElement(value), new() { OutputFormat = OutputFormat.List });
        if (!result.IsValid)
            Assert.Fail($"{id}: {value.ToJsonString()}\n{JsonSerializer.Serialize(result.Details?.Where(one => one.Errors is not null))}");
    }
}
