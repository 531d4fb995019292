using System.Security.Cryptography.X509Certificates;

namespace AkkaKv.Security.Certificates;

/// <summary>The end of a certificate's validity.</summary>
/// <param name="Kind"><c>node</c>, <c>authority</c> or <c>public</c>.</param>
/// <param name="Path">Its file.</param>
/// <param name="At">The last valid moment.</param>
public sealed record CertificateExpiry(string Kind, string Path, DateTimeOffset At)
{
    /// <summary>Warnings begin this long before.</summary>
    public static readonly TimeSpan WarningTime = TimeSpan.FromDays(30);

    /// <summary>The last valid moment, in UTC.</summary>
    public static DateTimeOffset Of(X509Certificate2 certificate) => new(certificate.NotAfter.ToUniversalTime());

    internal string Warning(DateTimeOffset now) =>
        $"The {Kind} certificate in {Path} {(At < now ? "expired" : "expires")} on {At:u}. Connections fail from that time. "
        + "Renew it as docs/operating/security.md describes; the node needs no restart.";
}
