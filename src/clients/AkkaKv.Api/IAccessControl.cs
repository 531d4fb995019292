using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;

namespace AkkaKv.Api;

/// <summary>A node's authentication and audit log, for the protocols that it serves. Thread-safe; no call blocks.</summary>
public interface IAccessControl
{
    /// <summary>False when every client is <see cref="Principal.Anonymous"/>.</summary>
    bool RequiresLogin { get; }

    /// <summary>The users that the node knows now.</summary>
    AccessSummary Known { get; }

    /// <summary>Checks a password or a token. A failure is audited, and slows its source.</summary>
    /// <param name="user">With a token it may be null or <c>default</c>. With a password, null means <c>default</c>.</param>
    /// <param name="secret">A password or a token.</param>
    /// <param name="source">The origin of the request.</param>
    /// <param name="cancellationToken">Ends the wait.</param>
    /// <returns>
    /// The errors are <see cref="KvErrorCode.Unauthenticated"/>, <see cref="KvErrorCode.Busy"/> and <see cref="KvErrorCode.NotReady"/>.
    /// </returns>
    ValueTask<KvResult<ILogin>> LoginAsync(string? user, string secret, RequestSource source, CancellationToken cancellationToken);

    /// <summary>Checks the authority, the dates, the revocation and the user of a certificate from a TLS handshake.</summary>
    /// <returns>As for a password.</returns>
    KvResult<ILogin> Login(X509Certificate2 certificate, RequestSource source);

    /// <summary>Counts an event, and writes it to the log and the audit file.</summary>
    void Audit(AuditEvent entry);
}

/// <summary>Credentials that were accepted. A connection keeps this object, and checks it for each request.</summary>
public interface ILogin
{
    /// <summary>The user with its present grants; null once the credentials have expired, changed or been revoked.</summary>
    Principal? Principal { get; }
}
