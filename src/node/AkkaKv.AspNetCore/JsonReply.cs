using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore;

/// <summary>Writes a response as JSON, with its length.</summary>
internal static class JsonReply
{
    /// <summary>Writes the body of a result's value, or the problem of its error.</summary>
    public static Task WriteAsync<T, TBody>(
        HttpContext context, KvResult<T> result, Func<T, TBody> bodyOf, JsonTypeInfo<TBody> type, int status = StatusCodes.Status200OK)
        where T : class => result.TryGetValue(out T? value, out KvError? error)
        ? WriteAsync(context, status, bodyOf(value), type)
        : ProblemWriter.WriteAsync(context, Problems.Of(error));

    /// <summary>Writes a result's value, or the problem of its error.</summary>
    public static Task WriteAsync<T>(HttpContext context, KvResult<T> result, JsonTypeInfo<T> type, int status = StatusCodes.Status200OK)
        where T : class => WriteAsync(context, result, static value => value, type, status);

    public static Task WriteAsync<T>(HttpContext context, int status, T body, JsonTypeInfo<T> type) =>
        WriteAsync(context, status, JsonSerializer.SerializeToUtf8Bytes(body, type));

    public static Task WriteAsync(HttpContext context, int status, byte[] bytes, string contentType = "application/json")
    {
        context.Response.StatusCode = status;
        context.Response.ContentType = contentType;
        context.Response.ContentLength = bytes.Length;
        return HttpMethods.IsHead(context.Request.Method)
            ? Task.CompletedTask
            : context.Response.BodyWriter.WriteAsync(bytes, context.RequestAborted).AsTask();
    }
}
