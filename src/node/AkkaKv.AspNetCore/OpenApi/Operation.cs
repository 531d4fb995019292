using System.Text.Json.Nodes;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore.OpenApi;

/// <summary>Builds the description of one method of one path.</summary>
internal sealed class Operation(JsonObject json, Schemas schemas)
{
    public const string Json = "application/json";

    private JsonObject Responses => json["responses"]!.AsObject();

    /// <summary>Needs no credentials.</summary>
    public Operation Public()
    {
        json["security"] = new JsonArray();
        Array.ForEach(["401", "403", "429", "503"], status => Responses.Remove(status));
        return this;
    }

    public Operation Note(string text)
    {
        json["description"] = text;
        return this;
    }

    /// <summary>Adds the parameters that the parser accepts.</summary>
    public Operation Query(KvQueryScope scope) => With("query", KvQueryParser.Names(scope), name =>
        scope == KvQueryScope.Read && PartParameters.Names.Contains(name) ? Parameters.OfPart(name) : Parameters.Of(name, "query"));

    /// <summary>Adds parameters in the path, the query or the headers. Generators of clients need each name only once.</summary>
    public Operation With(string place, params IEnumerable<string> names) => With(place, names, name => Parameters.Of(name, place));

    private Operation With(string place, IEnumerable<string> names, Func<string, JsonObject> describe)
    {
        JsonArray all = json["parameters"]!.AsArray();
        foreach (string name in names.Where(name => all.All(known => (string?)known!["name"] != name)))
        {
            JsonObject parameter = describe(name);
            (parameter["name"], parameter["in"], parameter["required"]) = (name, place, place == "path");
            all.Add((JsonNode)parameter);
        }

        return this;
    }

    public Operation Takes(JsonTypeInfo type, string example) => Takes(Json, schemas.Of(type), example);

    public Operation Takes(string mediaType, JsonObject schema, string? example = null)
    {
        JsonObject content = AddContent(json["requestBody"] ??= new JsonObject { ["required"] = true }, mediaType, schema);
        if (example is not null)
            content["example"] = JsonNode.Parse(example);
        return Fails(408, 413);
    }

    public Operation Returns(JsonTypeInfo type) => Returns(200, "The request has succeeded.").As(type);

    public Operation Returns(int status, string meaning, params IEnumerable<string> headers)
    {
        Responses.Remove($"{status}");
        Responses[$"{status}"] = new JsonObject
        {
            ["description"] = meaning,
            ["headers"] = new JsonObject(headers.Select(static name => KeyValuePair.Create(name, (JsonNode?)Parameters.Header(name)))),
        };
        return this;
    }

    /// <summary>Adds a body to the last response.</summary>
    public Operation As(string mediaType, JsonObject schema)
    {
        AddContent(Responses.GetAt(Responses.Count - 1).Value!, mediaType, schema);
        return this;
    }

    public Operation As(JsonTypeInfo type) => As(Json, schemas.Of(type));

    public Operation AsProblem() => As("application/problem+json", schemas.Of(PlainJson.Bodies.ProblemDocument));

    public Operation Fails(params IEnumerable<int> statuses)
    {
        foreach (int status in statuses)
        {
            string[] headers = status switch { 429 or 503 => ["Retry-After"], 401 => ["WWW-Authenticate"], _ => [] };
            Returns(status, MeaningOf(status), [.. headers, KvHeaders.Problem]).AsProblem();
        }

        return this;
    }

    /// <summary>Describes HEAD like this complete GET, without the bodies.</summary>
    public void AndHead()
    {
        JsonNode head = json.Parent!["head"] = json.DeepClone();
        (head["operationId"], head["summary"]) = ($"{json["operationId"]}Head", $"{json["summary"]} (headers only)");
        foreach (var (_, response) in head["responses"]!.AsObject())
            response!.AsObject().Remove("content");
    }

    private static JsonObject AddContent(JsonNode message, string mediaType, JsonObject schema)
    {
        var content = new JsonObject { ["schema"] = schema };
        (message["content"] ??= new JsonObject())[mediaType] = content;
        return content;
    }

    private static string MeaningOf(int status) => status switch
    {
        400 => "A parameter, a header or the body is not valid.",
        401 => "The credentials are missing, wrong, expired or revoked.",
        403 => "The user lacks a permission, or a page of another site sent the request.",
        404 => "The path names something that does not exist.",
        408 => "The body arrived too slowly.",
        409 => "The request does not fit the present state; `detail` says what to do.",
        413 => "The body is too large.",
        415 => "The request has a Content-Encoding.",
        429 => "A limit of the node is reached.",
        500 => "The node has failed, or its data is damaged.",
        503 => "The node is not ready, or too few nodes respond. Check `outcome` before you repeat a write.",
        507 => "The disks or the memory of too many owners are nearly full.",
        _ => throw new ArgumentOutOfRangeException(nameof(status), status, "The status has no description. Add it."),
    };
}
