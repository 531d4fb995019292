using System.Diagnostics;
using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Serving.Budget;
using Grpc.AspNetCore.Server;
using Grpc.Core;

namespace AkkaKv.Grpc;

/// <summary>Records calls in the node's histogram of requests, with the operation names of HTTP. Streams and probes are left out.</summary>
internal static class CallMetrics
{
    public const string Protocol = "grpc";

    public static RequestDelegate Measure(string method, Lazy<IAkkaKvNode> node, RequestDelegate next)
    {
        if (OperationOf(method) is not { } operation)
            return next;
        return context => RequestGate.Of(node.Value).Metrics.IsEnabled ? MeasureAsync(context) : next(context);

        async Task MeasureAsync(HttpContext context)
        {
            long began = Stopwatch.GetTimestamp();
            await next(context);
            string name = CallState.Of(context).IsUpdate ? "update" : operation;
            RequestGate.Of(node.Value).Metrics.Record(Protocol, name, Stopwatch.GetElapsedTime(began), FailureOf(context));
        }
    }

    /// <summary>Null for a call that has not reached the library.</summary>
    public static Status? StatusOf(HttpContext context) => context.Features.Get<IServerCallContextFeature>()?.ServerCallContext.Status;

    // A failed call has no message, so its trailers are in the headers.
    private static RequestFailure? FailureOf(HttpContext context)
    {
        IHeaderDictionary headers = context.Response.Headers;
        if (EnumText.TryParse(headers[CallErrors.OutcomeTrailer].ToString(), out KvOutcome outcome))
            return new RequestFailure(headers[CallErrors.TypeTrailer].ToString(), outcome);
        return StatusOf(context) switch
        {
            { StatusCode: StatusCode.OK } => null,
            { DebugException: { } cause } => RequestFailure.Of(cause),
            _ => RequestFailure.Cancelled,
        };
    }

    private static string? OperationOf(string method) => method switch
    {
        nameof(KeyValueService.Get) => "get",
        nameof(KeyValueService.Put) => "put",
        nameof(KeyValueService.Delete) => "delete",
        nameof(KeyValueService.BatchGet) => "batch-get",
        nameof(KeyValueService.BatchPut) => "batch-put",
        nameof(KeyValueService.BatchDelete) => "batch-delete",
        nameof(KeyValueService.Scan) => "list",
        nameof(KeyValueService.NextIds) => "ids",
        _ => null,
    };
}
