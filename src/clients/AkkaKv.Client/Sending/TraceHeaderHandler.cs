using System.Diagnostics;

namespace AkkaKv.Client.Sending;

/// <summary>Sends the current span as W3C Trace Context, and turns off the spans of .NET, whose URLs would contain keys.</summary>
internal sealed class TraceHeaderHandler : DelegatingHandler
{
    public TraceHeaderHandler(SocketsHttpHandler inner)
        : base(inner) => inner.ActivityHeadersPropagator = null;

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // Without tracestate and baggage: they come from the program's own clients, and could make a node refuse the request.
        if (Activity.Current is { IdFormat: ActivityIdFormat.W3C } span)
            request.Headers.TryAddWithoutValidation("traceparent", span.Id);
        return base.SendAsync(request, cancellationToken);
    }
}
