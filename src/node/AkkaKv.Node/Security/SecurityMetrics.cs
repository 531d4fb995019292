using System.Diagnostics.Metrics;

namespace AkkaKv.Node.Security;

/// <summary>The figures of access control.</summary>
internal static class SecurityMetrics
{
    public static void Add(Meter meter, NodeSecurity security, TimeProvider clock)
    {
        meter.CreateObservableCounter(
            "akkakv.access_refusals",
            () => security.AuditLog.Refusals.Select(static count =>
                new Measurement<long>(count.Value, new KeyValuePair<string, object?>("protocol", count.Key))),
            unit: null,
            "Connections, logins and requests that were refused for their credentials, their permissions or their origin.");
        meter.CreateObservableCounter(
            "akkakv.audit_events_dropped", () => security.AuditLog.Dropped, unit: null, "Audit events that found their queue full.");
        meter.CreateObservableGauge(
            "akkakv.certificate_expiry_seconds",
            () => (security.Certificates?.Expiries ?? []).Select(expiry => new Measurement<double>(
                (expiry.At - clock.GetUtcNow()).TotalSeconds, new KeyValuePair<string, object?>("certificate", expiry.Kind))),
            unit: null,
            "Time until a certificate expires: the node's, its authority's, or the public one.");
    }
}
