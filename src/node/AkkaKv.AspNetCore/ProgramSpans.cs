using System.Diagnostics;
using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing.Template;

namespace AkkaKv.AspNetCore;

/// <summary>Replaces the URL, which names a key, by its route in the spans of a program's web server.</summary>
/// <remarks>
/// The program's middleware may refuse a request before its endpoint runs, and even before routing. So this runs on the web server's
/// event for the end of each span, which precedes the export.
/// </remarks>
internal sealed class ProgramSpans : IObserver<KeyValuePair<string, object?>>
{
    // The web server writes the second event only for a listener of the first.
    private const string StartEvent = "Microsoft.AspNetCore.Hosting.HttpRequestIn.Start";
    private const string StopEvent = "Microsoft.AspNetCore.Hosting.HttpRequestIn.Stop";

    private const int BaseSegmentsMax = 8;

    private static readonly ConditionalWeakTable<IServiceProvider, ProgramSpans> OfPrograms = [];

    private readonly Lazy<(TemplateMatcher Matcher, string? Route)[]> _routes;

    private ProgramSpans(IServiceProvider services)
    {
        _routes = new(() => RoutesOf(services.GetRequiredService<EndpointDataSource>()), LazyThreadSafetyMode.PublicationOnly);

        // The subscription ends with the program's listener.
        _ = services.GetService<DiagnosticListener>()?.Subscribe(this, static name => name is StartEvent or StopEvent);
    }

    /// <summary>Marks the endpoints of a group as those whose URLs are hidden.</summary>
    public static void Hide(IServiceProvider services, IEndpointConventionBuilder endpoints) =>
        endpoints.WithMetadata(OfPrograms.GetValue(services, static program => new ProgramSpans(program)));

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is { Key: StopEvent, Value: HttpContext context } && context.Features.Get<IHttpActivityFeature>()?.Activity is { } span
            && span.GetTagItem("url.path") is string path && RouteOf(context, path) is { } route)
            span.SetTag("url.path", route).SetTag("url.query", value: null);
    }

    public void OnError(Exception error)
    {
    }

    public void OnCompleted()
    {
    }

    private static bool IsHidden(Endpoint endpoint) => endpoint.Metadata.GetMetadata<ProgramSpans>() is not null;

    private static (TemplateMatcher, string?)[] RoutesOf(EndpointDataSource program) =>
    [
        .. from endpoint in program.Endpoints.Where(IsHidden).OfType<RouteEndpoint>()
           select (new TemplateMatcher(new RouteTemplate(endpoint.RoutePattern), []), endpoint.RoutePattern.RawText),
    ];

    /// <returns>Null for a request to the program's own routes.</returns>
    private string? RouteOf(HttpContext context, string path)
    {
        Endpoint? endpoint = context.Features.Get<IExceptionHandlerFeature>() is { } failure ? failure.Endpoint : context.GetEndpoint();
        if (endpoint is RouteEndpoint routed)
            return IsHidden(routed) ? routed.RoutePattern.RawText : null;

        // The first segments of a refused request may be a base that middleware has removed, or would have removed.
        int bases = context.Response.StatusCode >= StatusCodes.Status400BadRequest ? BaseSegmentsMax : 0;
        for (int at = path.IndexOf('/', StringComparison.Ordinal); at >= 0 && bases-- >= 0; at = path.IndexOf('/', at + 1))
        {
            (var rest, var values) = (new PathString(path[at..]), new RouteValueDictionary());
            if (Array.Find(_routes.Value, route => route.Matcher.TryMatch(rest, values)).Route is { } found)
                return found;
        }

        return null;
    }
}
