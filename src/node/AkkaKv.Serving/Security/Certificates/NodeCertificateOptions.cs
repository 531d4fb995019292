namespace AkkaKv.Security.Certificates;

/// <summary>The files of a node's certificates.</summary>
/// <param name="Directory">It has <c>ca.crt</c> and <c>node.NAME.pem</c>.</param>
/// <param name="NodeName">The node's name.</param>
public sealed record NodeCertificateOptions(string Directory, string NodeName)
{
    /// <summary>A certificate with its intermediates for the client ports; null to use the node's.</summary>
    public string? PublicCertificate { get; init; }

    /// <summary>Its private key; null when it is in the same file.</summary>
    public string? PublicKey { get; init; }

    /// <summary>Receives a failed reload once, and a near expiry once a day.</summary>
    public Action<string> Warn { get; init; } = static _ => { };

    /// <summary>Receives the serial number and the expiry dates, at the start and after each change.</summary>
    public Action<string> Inform { get; init; } = static _ => { };
}
