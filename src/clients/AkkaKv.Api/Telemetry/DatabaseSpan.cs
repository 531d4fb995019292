using System.Diagnostics;

namespace AkkaKv.Api.Telemetry;

/// <summary>The attributes that the spans of clients and nodes share.</summary>
internal static class DatabaseSpan
{
    public static void Describe(Activity span, string operation, string? bucket)
    {
        span.DisplayName = bucket is null ? operation : $"{operation} {bucket}";
        span.SetTag(TelemetryNames.System, TelemetryNames.Product);
        span.SetTag(TelemetryNames.Operation, operation);
        span.SetTag(TelemetryNames.Collection, bucket);
    }

    /// <summary>Does nothing without a span or without a failure.</summary>
    public static void Fail(Activity? span, RequestFailure? failure)
    {
        if (span is null || failure is null)
            return;
        span.SetTag(TelemetryNames.ErrorType, failure.Type);
        span.SetTag(TelemetryNames.Outcome, EnumText.Of(failure.Outcome));
        span.SetStatus(ActivityStatusCode.Error);
    }
}
