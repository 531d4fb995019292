namespace AkkaKv.Aspire;

/// <summary>The health check and the telemetry of a client; read from <c>Aspire:AkkaKv</c>, then from <c>Aspire:AkkaKv:NAME</c>.</summary>
public sealed class AkkaKvSettings
{
    /// <summary>The bucket in which the health check reads a key. The client's user needs the permission for that.</summary>
    public string HealthCheckBucket { get; set; } = "cache";

    /// <summary>Adds no health check.</summary>
    public bool DisableHealthChecks { get; set; }

    /// <summary>Does not subscribe OpenTelemetry to the spans. All clients of a process share them, so set it for all or none.</summary>
    public bool DisableTracing { get; set; }

    /// <summary>Like <see cref="DisableTracing"/>, for the metrics.</summary>
    public bool DisableMetrics { get; set; }
}
