using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Listeners.Connections;
using AkkaKv.Security.Access;

namespace AkkaKv.AspNetCore;

/// <summary>Checks the origin and the credentials of a request, before it takes a place or its body is read.</summary>
/// <param name="node">The node.</param>
/// <param name="ownsHost">The web server is AkkaKv's, and not a program's.</param>
internal sealed class RequestGuard(IAkkaKvNode node, bool ownsHost)
{
    private static readonly KvError Malformed = AccessErrors.Unauthenticated(
        "The header Authorization must be \"Bearer TOKEN\", or \"Basic\" and the base64 of USER:PASSWORD, and be given once.");

    private readonly Caller anonymous = new(node, login: null);

    // A program may serve requests before it has configured its node. Until then it is unknown whether they need a login.
    private bool IsUnconfigured => !ownsHost && node.Facts is null && node.Access is null;

    /// <summary>Puts routes behind a guard and their <see cref="RoutePermissions"/>. No route is served if one lacks them.</summary>
    public static void Protect(IEndpointConventionBuilder routes, Lazy<RequestGuard> guard) => routes.Finally(endpoint =>
    {
        RoutePermissions needed = endpoint.Metadata.OfType<RoutePermissions>().LastOrDefault()
            ?? throw new InvalidOperationException($"The route {endpoint.DisplayName} has no {nameof(RoutePermissions)}. Add them.");
        if (needed.IsPublic || endpoint.RequestDelegate is not { } answer)
            return;
        endpoint.RequestDelegate = async context =>
        {
            if ((await guard.Value.AdmitAsync(context) ?? Caller.Check(context, needed.For(context.Request.Method))) is { } problem)
                await ProblemWriter.WriteAsync(context, problem);
            else
                await answer(context);
        };
    });

    /// <summary>Sets the request's <see cref="Caller"/>, or returns the refusal. Synchronous after a connection's first login.</summary>
    public ValueTask<ProblemDocument?> AdmitAsync(HttpContext context)
    {
        if (IsUnconfigured)
            return new(Problems.Of(new KvError(KvErrorCode.NotReady, "The node has not started yet. Retry in a moment.", Retryable: true)));
        if (RefusalOfSource(context) is { } refusal)
            return new(Problems.Of(anonymous.Refuse(context, user: null, refusal)));
        if (KnownCallerOf(context) is not { } caller)
            return new(AdmitNewAsync(context, context.Request.Headers.Authorization.ToString()));
        context.Features.Set(caller);
        return default;
    }

    /// <summary>The caller that <see cref="AdmitAsync"/> would admit at once; else null.</summary>
    /// <remarks>It sets no feature, which would make the request look up all its others again.</remarks>
    public Caller? TryAdmit(HttpContext context) => IsUnconfigured || RefusalOfSource(context) is not null ? null : KnownCallerOf(context);

    /// <summary>For a public route with details for operators. Missing credentials are no refusal here.</summary>
    public async ValueTask<bool> IsOperatorAsync(HttpContext context) =>
        (await PrincipalOfAsync(context))?.Has(Permissions.Operator) == true;

    /// <summary>The user of a request to a public route; null without valid credentials.</summary>
    public async ValueTask<Principal?> PrincipalOfAsync(HttpContext context)
    {
        if (node.Access is not { RequiresLogin: true })
            return IsClosed(context) && RefusalOfSource(context) is not null ? null : Principal.Anonymous;
        bool hasCredentials = context.Request.Headers.Authorization.Count > 0 || context.Connection.ClientCertificate is not null;
        return hasCredentials && await AdmitAsync(context) is null ? Caller.Of(context).Principal : null;
    }

    private KvError? RefusalOfSource(HttpContext context)
    {
        bool isClosed = IsClosed(context);
        return isClosed && !ProgramCheck.IsLocal(context)
            ? ProgramCheck.Closed
            : BrowserCheck.RefusalOf(context.Request, (node.Access as AccessControl)?.Options, checksHost: ownsHost || isClosed);
    }

    private bool IsClosed(HttpContext context) =>
        !ownsHost && node.Access is not { RequiresLogin: true } && !ProgramCheck.HasPolicy(context);

    private Caller? KnownCallerOf(HttpContext context)
    {
        if (node.Access is not { RequiresLogin: true })
            return anonymous;
        ILogin? login = context.Features.Get<OpenConnection>()?.Login?.For(context.Request.Headers.Authorization.ToString());
        return login is null ? null : new Caller(node, login);
    }

    private async Task<ProblemDocument?> AdmitNewAsync(HttpContext context, string header)
    {
        // This may be an event loop, which a client without credentials must not occupy.
        await Task.Yield();
        if (!(await LoginAsync(context, header)).TryGetValue(out ILogin? login, out KvError? error))
            return Problems.Of(error);
        if (context.Features.Get<OpenConnection>() is { } connection)
        {
            connection.Login = new ConnectionLogin(header, login);
            connection.MarkAuthenticated();
        }

        context.Features.Set(new Caller(node, login));
        return null;
    }

    private async ValueTask<KvResult<ILogin>> LoginAsync(HttpContext context, string header)
    {
        if (header.Length > 0)
        {
            return AuthorizationHeader.TryParse(header, out string? user, out string? secret)
                ? await node.Access!.LoginAsync(user, secret, Caller.SourceOf(context), context.RequestAborted)
                : anonymous.Refuse(context, user: null, Malformed);
        }

        return context.Connection.ClientCertificate is { } certificate
            ? node.Access!.Login(certificate, Caller.SourceOf(context))
            : anonymous.Refuse(context, user: null, AccessErrors.NoCredentials);
    }
}
