using System.Text.Json.Nodes;

namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>The OpenAPI 3.1 document of the HTTP API. The handlers parse raw requests, so a generator would find only the paths.</summary>
internal sealed class ApiDocument
{
    private const string Frame = """
        {
          "openapi": "3.1.0",
          "info": {
            "title": "AkkaKv",
            "description": "Every node serves every key. A failed write had no effect only if its `outcome` is `not-attempted`.",
            "license": { "name": "Apache-2.0", "identifier": "Apache-2.0" }
          },
          "servers": [{ "url": "/" }],
          "security": [{}, { "token": [] }, { "password": [] }],
          "paths": {},
          "components": {
            "securitySchemes": { "token": { "type": "http", "scheme": "bearer" }, "password": { "type": "http", "scheme": "basic" } }
          }
        }
        """;

    private readonly JsonNode root = JsonNode.Parse(Frame)!;

    public Schemas Schemas { get; } = new();

    /// <summary>The section of the operations that are added next.</summary>
    public string Tag { get; set; } = "";

    public static string TextOf(string prefix)
    {
        var document = new ApiDocument();
        ClientOperations.Describe(document);
        BucketOperations.Describe(document);
        OperatorOperations.Describe(document);
        JsonNode json = document.root;
        (json["info"]!["version"], json["servers"]![0]!["url"]) = (ClusterRoutes.Version, $"/{prefix.Trim('/')}");
        json["components"]!["schemas"] = document.Schemas.Named;
        return json.ToJsonString(PlainJson.Bodies.Options);
    }

    /// <summary>Adds a request such as <c>GET /ready</c>, with the parameters of its path and the errors of all routes.</summary>
    public Operation Add(string request, string id, string summary)
    {
        string[] parts = request.Split(' ');
        var json = new JsonObject
        {
            ["operationId"] = id,
            ["summary"] = summary,
            ["tags"] = new JsonArray(Tag),
            ["parameters"] = new JsonArray(),
            ["responses"] = new JsonObject(),
        };
        (root["paths"]![parts[1]] ??= new JsonObject())[parts[0].ToLowerInvariant()] = json;
        return new Operation(json, Schemas)
            .With("path", parts[1].Split('/').Where(static segment => segment.StartsWith('{')).Select(static segment => segment[1..^1]))
            .Fails(400, 401, 403, 429, 500, 503);
    }
}
