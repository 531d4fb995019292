namespace AkkaKv.Api.Telemetry;

/// <summary>The names that the client and the node give to the same HTTP request.</summary>
internal static class HttpOperation
{
    /// <summary>The operation of a request below <c>/kv/</c>.</summary>
    public static string OfKey(string method) => method switch
    {
        "GET" => "get",
        "HEAD" => "head",
        "PUT" => "put",
        "POST" or "PATCH" => "update",
        "DELETE" => "delete",
        _ => TelemetryNames.Other,
    };
}
