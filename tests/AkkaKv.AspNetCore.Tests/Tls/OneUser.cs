using System.Collections.Concurrent;
using System.Security.Cryptography.X509Certificates;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Access;
using AkkaKv.Security.Certificates;

namespace AkkaKv.AspNetCore.Tests.Tls;

/// <summary>Accepts every valid certificate as alice, and keeps the audit events.</summary>
internal sealed class OneUser(NodeCertificates certificates) : IAccessControl, ILogin
{
    public ConcurrentQueue<AuditEvent> Events { get; } = new();

    public bool RequiresLogin { get; set; } = true;

    public AccessSummary Known => throw new NotSupportedException();

    public Principal? Principal { get; } = new("alice", [Grant.All]);

    public ValueTask<KvResult<ILogin>> LoginAsync(string? user, string secret, RequestSource source, CancellationToken cancellationToken) =>
        new(AccessErrors.Unauthenticated("There are no passwords."));

    public KvResult<ILogin> Login(X509Certificate2 certificate, RequestSource source) =>
        certificates.Validate(certificate) is { } reason ? AccessErrors.Unauthenticated(reason) : KvResult<ILogin>.Success(this);

    public void Audit(AuditEvent entry) => Events.Enqueue(entry);
}
