using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Access;
using Microsoft.AspNetCore.Http.Features;

namespace AkkaKv.AspNetCore;

/// <summary>The sender of a request: a feature that <see cref="RequestGuard"/> sets.</summary>
/// <param name="node">Has the audit log.</param>
/// <param name="login">Null when the node requires none.</param>
internal sealed class Caller(IAkkaKvNode node, ILogin? login)
{
    public ILogin? Login => login;

    /// <summary>Null when the credentials have ended since the request arrived.</summary>
    public Principal? Principal => login is null ? Principal.Anonymous : login.Principal;

    public static Caller Of(HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    public static RequestSource SourceOf(HttpContext context) =>
        new(context.GetEndpoint()?.Metadata.GetMetadata<RoutePermissions>()?.Protocol ?? "http", context.Connection.RemoteIpAddress);

    /// <summary>Null when the caller has the permissions, as in <see cref="Api.Security.Principal"/>. A refusal is audited.</summary>
    public static ProblemDocument? Check(
        HttpContext context, Permissions needed, string? bucket = null, ReadOnlySpan<byte> key = default, Caller? caller = null)
    {
        caller ??= Of(context);
        if (caller.Principal is not { } user)
            return Problems.Of(caller.Refuse(context, user: null, AccessErrors.Ended));
        return user.Has(needed, bucket, key)
            ? null
            : Problems.Of(caller.Refuse(context, user.Name, AccessErrors.Forbidden(user, needed, bucket)));
    }

    /// <summary>Checks a put or a delete. It also needs read if its response can reveal the key's value.</summary>
    public static ProblemDocument? CheckWrite(HttpContext context, Permissions needed, EntryKey key, bool showsValue, Caller? caller = null)
    {
        needed |= showsValue || StrongNames.IsStrong(key.Bucket) ? Permissions.Read : Permissions.None;
        return Check(context, needed, key.Bucket, key.Name.Span, caller);
    }

    /// <summary>Audits an operator's request with its status when it ends, also if its client has left.</summary>
    public void Audit(HttpContext context, string detail)
    {
        AuditEvent entry = EntryOf(context, detail);
        context.Response.OnCompleted(() =>
        {
            node.Access?.Audit(entry with { Detail = $"{detail}; status {context.Response.StatusCode}" });
            return Task.CompletedTask;
        });
    }

    /// <summary>The entry of an operator's request in the audit log.</summary>
    public AuditEvent EntryOf(HttpContext context, string detail) =>
        new(SourceOf(context), Principal?.Name, ActionOf(context), detail) { IsAdministrative = true };

    /// <summary>Audits a refusal.</summary>
    public KvError Refuse(HttpContext context, string? user, KvError error)
    {
        node.Access?.Audit(new AuditEvent(SourceOf(context), user, ActionOf(context), error.Detail) { IsRefusal = true });
        return error;
    }

    // The route and not the path, because a key may be a secret, such as the id of a web session.
    private static string ActionOf(HttpContext context) =>
        $"{context.Request.Method} {(context.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? "/kv"}";
}
