using AkkaKv.Api;
using AkkaKv.Api.Telemetry;
using AkkaKv.Serving.Budget;
using AkkaKv.Serving.Metrics;

namespace AkkaKv.AspNetCore;

/// <summary>Records the HTTP requests of clients. Watches, probes and operators' requests are left out.</summary>
internal static class HttpMetrics
{
    // By the end of the pattern, because a program may add a prefix.
    private static readonly (string Pattern, Func<string, string> OperationOfMethod)[] Routes =
    [
        ("/kv/{**entry}", HttpOperation.OfKey),
        ("/batch/get", static _ => "batch-get"),
        ("/batch/put", static _ => "batch-put"),
        ("/batch/delete", static _ => "batch-delete"),
        ("/strong", static _ => "execute"),
        ("/keys/{bucket}", static _ => "list"),
        ("/keys/{bucket}/count", static _ => "count"),
        ("/ids/{scheme}", static _ => "ids"),
    ];

    /// <summary>Call it after <see cref="RequestGuard.Protect"/>, so that the guard's refusals count too.</summary>
    public static void Measure(IEndpointConventionBuilder routes, Lazy<IAkkaKvNode> node) => routes.Finally(endpoint =>
    {
        string pattern = (endpoint as RouteEndpointBuilder)?.RoutePattern.RawText ?? "";
        var operationOf = Array.Find(Routes, route => pattern.EndsWith(route.Pattern, StringComparison.Ordinal)).OperationOfMethod;
        if (operationOf is null || endpoint.RequestDelegate is not { } answer)
            return;
        endpoint.RequestDelegate = context => RequestGate.Of(node.Value).Metrics is { IsEnabled: true } metrics
            ? StopAfterAsync(Start(metrics, operationOf(context.Request.Method)), answer(context), context)
            : answer(context);
    });

    public static RequestTimer Start(RequestMetrics metrics, string operation) => metrics.Start("http", operation);

    /// <summary>For a request whose client has chosen its duration.</summary>
    public static void LeaveOut(HttpContext context) => context.Features.Set(new Unmeasured());

    public static async Task StopAfterAsync(RequestTimer timer, Task answering, HttpContext context)
    {
        try
        {
            await answering;
        }
        catch (Exception cause)
        {
            timer.Stop(RequestFailure.Of(cause));
            throw;
        }

        if (context.Features.Get<Unmeasured>() is null)
            timer.Stop(FailureOf(context));
    }

    public static RequestFailure? FailureOf(HttpContext context)
    {
        if (context.Response.StatusCode < StatusCodes.Status400BadRequest)
            return !context.Response.HasStarted && context.RequestAborted.IsCancellationRequested ? RequestFailure.Cancelled : null;

        // A key without a value and a failed condition in a strong bucket are results.
        if (context.Features.Get<ProblemDocument>() is not { } problem || !EnumText.TryParse(problem.Outcome, out KvOutcome outcome))
            return null;
        return new RequestFailure(problem.Type[(problem.Type.LastIndexOf(':') + 1)..], outcome);
    }

    private sealed class Unmeasured;
}
