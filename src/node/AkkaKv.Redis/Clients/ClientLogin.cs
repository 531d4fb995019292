using System.Net;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Spelling;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Clients;

/// <summary>The user of one connection. Only its own commands log in and out; any thread may check its permissions.</summary>
/// <param name="access">Null when the node has no authentication.</param>
internal sealed class ClientLogin(IAccessControl? access, RequestSource source)
{
    private volatile Accepted? _present;

    // RESET keeps it: the connection has no login deadline any more, so it must end with these credentials.
    private volatile Accepted? _latest;

    private Accepted? _ofCertificate;
    private string _certificateFault = "";

    public RequestSource Source { get; private set; } = source;

    public bool IsRequired => access is not null;

    /// <summary>The client must log in, and has not done so.</summary>
    public bool IsMissing => access is not null && _present is null;

    /// <summary>Null before a login, and when its credentials have ended.</summary>
    public Principal? Principal => access is null ? Principal.Anonymous : _present?.Login.Principal;

    /// <summary>As Redis shows it.</summary>
    public string UserName => _present?.User ?? "default";

    /// <summary>Why there is no <see cref="Principal"/>.</summary>
    public string Fault => IsMissing
        ? $"Authentication required.{_certificateFault}"
        : "The credentials of this connection have expired, changed or been revoked. Connect again with valid ones.";

    public bool Allows(Permissions needed, string? bucket = null, ReadOnlySpan<byte> key = default) =>
        access is null || Principal?.Has(needed, bucket, key) is true;

    /// <summary>After a refused certificate, the client may still log in with a password or a token.</summary>
    /// <exception cref="RedisException">The node cannot check it now.</exception>
    public void Present(X509Certificate2 certificate)
    {
        KvResult<ILogin> result = access!.Login(certificate, Source);
        if (TryAccept(result))
            _ofCertificate = _present;
        else
            _certificateFault = $" {result.Error?.Detail}";
    }

    /// <returns>False for wrong credentials. An earlier login then remains.</returns>
    /// <exception cref="RedisException">The node cannot check them now.</exception>
    public async ValueTask<bool> TryLoginAsync(byte[]? user, byte[] secret, CancellationToken cancellationToken)
    {
        return TryAccept(await access!.LoginAsync(user is null ? null : TextOf(user), TextOf(secret), Source, cancellationToken));

        // No name and no secret is empty, so this fails like any other wrong one.
        static string TextOf(byte[] bytes) => bytes.Length <= BeforeLogin.BytesMax && StrictText.TryDecode(bytes, out var text) ? text : "";
    }

    /// <summary>Takes the user of another node's client. That node has checked the login.</summary>
    public void ActFor(Principal user, IPAddress? address) =>
        (_present, Source) = (new Accepted(new CheckedLogin(user), user.Name) { Reviewed = user }, Source with { Address = address });

    /// <summary>Returns to the user of the certificate, or to none.</summary>
    public void Reset() => (_present, _latest) = (_ofCertificate, _ofCertificate ?? _latest);

    /// <summary>Compares the user with that of the last call, and audits the end of the connection.</summary>
    /// <param name="isSubscriber">It would miss messages without noticing, so it must not lose a permission to read.</param>
    /// <returns>False when the connection must be closed.</returns>
    public bool Review(bool isSubscriber)
    {
        if (_latest is not { Reviewed: var before } latest)
            return true;
        if (latest.Login.Principal is { } now && (now == before || !isSubscriber || ReadsAllOf(now, before)))
        {
            latest.Reviewed = now;
            return true;
        }

        AuditRefusal("connection", "Closed, because its credentials have ended or its subscriber has lost a permission.");
        return false;
    }

    /// <summary>The texts must not contain a client's arguments: any of them may be a value or a secret.</summary>
    public void AuditRefusal(string action, string reason) =>
        access?.Audit(new(Source, _present?.User, action, reason) { IsRefusal = true });

    public void AuditChange(string action, string change) => access?.Audit(new(Source, _present?.User, action, change));

    private static bool ReadsAllOf(Principal now, Principal before) =>
        before.Grants.All(grant => now.Has(grant.Permissions & Permissions.Read, grant.Bucket, StrictText.Encode(grant.Prefix)));

    private bool TryAccept(KvResult<ILogin> result)
    {
        if (result.Error is { Code: KvErrorCode.Unauthenticated } || RedisException.Unless(result) is not { Principal: { } user } login)
            return false;
        _latest = _present = new Accepted(login, user.Name) { Reviewed = user };
        return true;
    }

    private sealed record CheckedLogin(Principal Principal) : ILogin;

    private sealed record Accepted(ILogin Login, string User)
    {
        public required Principal Reviewed { get; set; }
    }
}
