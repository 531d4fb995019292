using AkkaKv.Security.Certificates;

namespace AkkaKv.Node.Security;

/// <summary>The parts of a <see cref="NodeSecurity"/>.</summary>
internal sealed class SecurityPlan
{
    public required SecurityOptions Options { get; init; }

    public int ValueBytesMax { get; init; }

    /// <summary>Null without TLS.</summary>
    public required NodeCertificateOptions? Certificates { get; init; }

    /// <summary>The place of the audit files and of the copy of the users; null for a node without files.</summary>
    public required string? DataDirectory { get; init; }

    /// <summary>Gets the one-time token of the user admin, also on a node without other files.</summary>
    public required string TokenFile { get; init; }

    /// <summary>The ports that only Security:Insecure permits, as a sentence; null when there is none.</summary>
    public required string? Exposure { get; init; }
}
