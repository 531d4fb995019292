using System.Diagnostics;
using AkkaKv.Api.Telemetry;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Node.Tracing;

/// <summary>Starts and ends spans on an event loop. They overlap, so none of them stays the current span of the thread.</summary>
/// <remarks>Listeners are the program's code. Their exception loses the span, and must not stop the node.</remarks>
internal static class LoopSpans
{
    /// <returns>Null when no listener wants the span.</returns>
    public static Activity? Start(string name, ActivityContext parent, NodeId node, DateTimeOffset startTime = default)
    {
        try
        {
            ActivityKind kind = parent.IsRemote ? ActivityKind.Server : ActivityKind.Internal;
            return RequestSpan.Source.StartActivity(name, kind, parent, startTime: startTime)?.SetTag(TelemetryNames.Node, node.Name);
        }
        catch (Exception)
        {
            return null;
        }
        finally
        {
            Activity.Current = null;
        }
    }

    /// <param name="error">Null for a success.</param>
    public static void End(Activity span, string? error)
    {
        if (error is not null)
            span.SetTag(TelemetryNames.ErrorType, error).SetStatus(ActivityStatusCode.Error);
        try
        {
            span.Stop();
        }
        catch (Exception)
        {
            // Only this span is lost.
        }

        Activity.Current = null;
    }
}
