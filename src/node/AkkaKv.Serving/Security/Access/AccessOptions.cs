using AkkaKv.Api.Security;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Security.Access;

/// <summary>The settings and collaborators of an <see cref="AccessControl"/>.</summary>
public sealed record AccessOptions
{
    public required bool RequiresLogin { get; init; }

    /// <summary>Receives each audit event, on any thread. It must not block.</summary>
    public required Action<AuditEvent> Audit { get; init; }

    /// <summary>Requests the id of the node's cluster. The result is null or empty while it is unknown.</summary>
    public required Func<Task<string?>> ClusterId { get; init; }

    /// <summary>The store's limit of a value, within which all users must fit.</summary>
    public int ValueBytesMax { get; init; } = 1 << 20;

    /// <summary>The authorities of clients' certificates; null refuses all certificates.</summary>
    public NodeCertificates? Certificates { get; init; }

    /// <summary>The node's copy of the users, with which it serves after a restart without a majority; null for none.</summary>
    public string? CopyFile { get; init; }

    /// <summary>The other sites whose pages may send requests, such as <c>https://app.example.com</c>.</summary>
    public IReadOnlyList<string> AllowedOrigins { get; init; } = [];

    /// <summary>The DNS names at which a node without logins serves plain HTTP; <c>*</c> for all.</summary>
    public IReadOnlyList<string> AllowedHosts { get; init; } = [];

    /// <summary>The rounds of PBKDF2 for new passwords. The default is from OWASP's Password Storage Cheat Sheet.</summary>
    public int PasswordIterations { get; init; } = 600_000;

    /// <summary>The delay of each refusal for a source whose logins keep failing.</summary>
    public TimeSpan FailureDelay { get; init; } = TimeSpan.FromSeconds(1);
}
