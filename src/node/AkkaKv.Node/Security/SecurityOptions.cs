namespace AkkaKv.Node.Security;

/// <summary>The settings of access control. It is no record, so that its text never shows the password.</summary>
internal sealed class SecurityOptions
{
    /// <summary>Clients must log in.</summary>
    public bool Authentication { get; init; }

    /// <summary>The node may listen beyond loopback without TLS or without logins.</summary>
    public bool Insecure { get; init; }

    /// <summary>The first password of the user admin; null for a one-time token.</summary>
    public string? AdminPassword { get; init; }

    /// <summary>This start gives the user admin new credentials.</summary>
    public bool ResetAdmin { get; init; }

    /// <summary>The other sites whose pages may send requests.</summary>
    public IReadOnlyList<string> AllowedOrigins { get; init; } = [];

    /// <summary>The DNS names at which a node without logins serves plain HTTP, including those of the members.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];
}
