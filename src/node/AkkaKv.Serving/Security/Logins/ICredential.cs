using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api.Security;
using AkkaKv.Security.Certificates;
using AkkaKv.Security.Users;

namespace AkkaKv.Security.Logins;

/// <summary>The proof that a client has given. Each request checks it against the newest users, so the check is only a lookup.</summary>
internal interface ICredential
{
    /// <summary>Null when it is no longer valid.</summary>
    Principal? PrincipalIn(AccessSnapshot access, DateTimeOffset now);
}

internal sealed class PasswordCredential(string user, PasswordHash hash) : ICredential
{
    /// <summary>False for an old password, which must not buy a token that outlives it.</summary>
    public bool IsNewestIn(AccessDocument document) => document.Users[user].Password == hash;

    public Principal? PrincipalIn(AccessSnapshot access, DateTimeOffset now) =>
        access.Document.Users.GetValueOrDefault(user)?.Accepts(hash, now) == true ? access.PrincipalOf(user) : null;
}

internal sealed class TokenCredential(Token token) : ICredential
{
    private static readonly Principal OneTime = new("(one-time token)", []);

    public bool IsOneTime => token.Kind == TokenKind.Setup;

    public Principal? PrincipalIn(AccessSnapshot access, DateTimeOffset now)
    {
        Principal? principal = IsOneTime ? OneTime : access.PrincipalOf(token.User);
        return now < access.TokenOf(token.Hash)?.ExpiresAt ? principal : null;
    }
}

/// <param name="generation">The generation of the authorities that have accepted the certificate.</param>
internal sealed class CertificateCredential(X509Certificate2 certificate, NodeCertificates trusted, int generation) : ICredential
{
    private static readonly Grant[] OfNodes = [new(Permissions.Operator | Permissions.Members)];

    // The connection disposes of the certificate, and a request may outlive its connection.
    private readonly byte[] _bytes = certificate.RawData;
    private readonly CertificateIdentity _identity = CertificateIdentity.Of(certificate);
    private readonly string _serial = AccessDocument.SerialOf(certificate.SerialNumber);
    private readonly DateTimeOffset _end = new(certificate.NotAfter);
    private readonly DateTimeOffset _issuedAt = Issuer.IssueTimeOf(certificate);
    private volatile Verdict _verdict = new(generation, IsTrusted: true);

    public Principal? PrincipalIn(AccessSnapshot access, DateTimeOffset now)
    {
        if (now > _end || access.Document.Revoked.Contains(_serial) || !IsTrusted())
            return null;
        return _identity.IsNode ? new Principal($"(node {_identity.Name})", OfNodes)
            : access.WasRemovedSince(_identity.Name, _issuedAt) ? null
            : access.PrincipalOf(_identity.Name);
    }

    /// <summary>Why a trusted certificate has no user.</summary>
    public string RefusalIn(AccessSnapshot access) => access.WasRemovedSince(_identity.Name, _issuedAt)
        ? $"The certificate is from before the removal of the user {_identity.Name}. A new user of that name needs a new certificate."
        : $"The certificate names the user {_identity.Name}, which does not exist. Create that user.";

    private bool IsTrusted()
    {
        (Verdict verdict, int present) = (_verdict, trusted.Generation);
        if (verdict.Generation != present)
        {
            using X509Certificate2 copy = X509CertificateLoader.LoadCertificate(_bytes);
            _verdict = verdict = new Verdict(present, trusted.Validate(copy) is null);
        }

        return verdict.IsTrusted;
    }

    private sealed record Verdict(int Generation, bool IsTrusted);
}
