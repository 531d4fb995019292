using System.Net;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api;
using AkkaKv.Api.Pbm;
using AkkaKv.Api.Security;
using AkkaKv.Security.Access;

namespace AkkaKv.Node.Pbm;

/// <summary>The login and the permissions of one connection. A refusal is audited and thrown.</summary>
internal sealed class CommandCaller(IAccessControl? access, X509Certificate2? certificate)
{
    private ILogin? _login;
    private string? _name;

    public static RequestSource Source { get; } = new("pbm", IPAddress.Loopback);

    public async Task LoginAsync(PbmRequest request, CancellationToken cancellation)
    {
        if (access is not { RequiresLogin: true })
            return;
        if (request.Secret is { } secret)
            _login = (await access.LoginAsync(request.User, secret, Source, cancellation)).Value;
        else
            _login = access.Login(certificate ?? throw Refuse(request.Command, AccessErrors.NoCredentials), Source).Value;
    }

    /// <summary>Uses the present grants, so a running command ends when they do.</summary>
    public void Check(PbmVerb verb, EntryKey? key)
    {
        Principal user = (access is { RequiresLogin: true } ? _login?.Principal : Principal.Anonymous)
            ?? throw Refuse(verb.Name, AccessErrors.Ended);
        _name = user.Name;
        if (!user.Has(verb.Needs, key?.Bucket, key is null ? default : key.Name.Span))
            throw Refuse(verb.Name, AccessErrors.Forbidden(user, verb.Needs, key?.Bucket));
    }

    public void Audit(PbmVerb verb, string detail) =>
        access?.Audit(new AuditEvent(Source, _name, verb.Name, detail) { IsAdministrative = true });

    private AkkaKvException Refuse(string command, KvError error)
    {
        access?.Audit(new AuditEvent(Source, _name, command, error.Detail) { IsRefusal = true });
        return AkkaKvException.From(error);
    }
}
