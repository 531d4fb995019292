using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Security.Access;

namespace AkkaKv.AspNetCore;

/// <summary>Users, roles, tokens and revocations. See docs/operating/security.md.</summary>
internal sealed class SecurityRoutes(Lazy<IAkkaKvNode> node)
{
    // Any user can send these requests, and each waits for those before it. So other users have fewer places than administrators.
    private const int RequestsMax = 64;
    private const int UnprivilegedRequestsMax = 16;

    // Users, roles and tokens take at most half of this. The rest is for revocations.
    private const int RestoredBytesMax = 1 << 20;

    // The parser's own message may quote a password.
    private static readonly ProblemDocument Malformed = Problems.OrderMalformed(
        $"it must have \"action\" ({string.Join(", ", EnumText.All<AccessAction>())}) and \"name\", and may have \"password\", "
        + "\"roles\", \"grants\" and \"validSeconds\"");

    private int requests;

    /// <summary>Adds the routes.</summary>
    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPlain("/security", [HttpMethods.Get], RoutePermissions.Of(Permissions.Users), Bounded(SummarizeAsync));
        routes.MapPlain("/security", [HttpMethods.Post], RoutePermissions.ByHandler, Bounded(ChangeAsync));
        routes.MapPlain("/security/login", [HttpMethods.Post], RoutePermissions.ByHandler, Bounded(LoginAsync));
        routes.MapPlain("/security/restore", [HttpMethods.Post], RoutePermissions.Of(Permissions.Users), Bounded(RestoreAsync));
        routes.MapPlain("/security/whoami", [HttpMethods.Get], RoutePermissions.ByHandler, WhoAmIAsync);
    }

    private static Task WhoAmIAsync(HttpContext context) => JsonReply.WriteAsync<Principal, NamedGrants>(
        context,
        Caller.Of(context).Principal is { } principal ? principal : AccessErrors.Ended,
        static user => new NamedGrants(user.Name, [.. user.Grants.Select(static grant => $"{grant}")]),
        AccessJson.Default.NamedGrants);

    private static async Task SummarizeAsync(HttpContext context, AccessControl access)
    {
        if ((await access.RefreshAsync() is { } error ? Problems.Of(error) : Caller.Check(context, Permissions.Users)) is { } problem)
            await ProblemWriter.WriteAsync(context, problem);
        else
            await JsonReply.WriteAsync(context, StatusCodes.Status200OK, access.Known, AccessJson.Default.AccessSummary);
    }

    private static async Task ChangeAsync(HttpContext context, AccessControl access)
    {
        if (await OrderReader.ReadAsync(context, AccessJson.Default.AccessChange) is (AccessChange change, null))
            await ReplyAsync(context, await access.Admin.ChangeAsync(Caller.Of(context).Login!, change, Caller.SourceOf(context)));
        else
            await ProblemWriter.WriteAsync(context, Malformed);
    }

    private async Task RestoreAsync(HttpContext context, AccessControl access)
    {
        (ReadOnlyMemory<byte> saved, ProblemDocument? problem) = await OrderReader.ReadBytesAsync(context, RestoredBytesMax);
        if (problem is not null)
        {
            await ProblemWriter.WriteAsync(context, problem);
            return;
        }

        var result = await access.Admin.RestoreAsync(Caller.Of(context).Login!, saved, Caller.SourceOf(context));
        await JsonReply.WriteAsync(context, result, AccessJson.Default.AccessRestored);
    }

    private static async Task LoginAsync(HttpContext context, AccessControl access)
    {
        if (RequestBodies.IsAnnounced(context.Request))
            await ProblemWriter.WriteAsync(context, Problems.UnexpectedBody());
        else
            await ReplyAsync(context, await access.Admin.ExchangeAsync(Caller.Of(context).Login!, Caller.SourceOf(context)));
    }

    private static Task ReplyAsync(HttpContext context, KvResult<AccessChanged> result) =>
        JsonReply.WriteAsync(context, result, AccessJson.Default.AccessChanged);

    private RequestDelegate Bounded(Func<HttpContext, AccessControl, Task> answer) => async context =>
    {
        context.Response.Headers.CacheControl = "no-store";
        int max = Caller.Of(context).Principal?.Has(Permissions.Users) == true ? RequestsMax : UnprivilegedRequestsMax;
        try
        {
            if (Interlocked.Increment(ref requests) > max)
                await ProblemWriter.WriteAsync(context, Problems.Busy($"{max} logins and changes of users in flight"));
            else if (node.Value.Access is AccessControl { RequiresLogin: true } access)
                await answer(context, access);
            else
                await ProblemWriter.WriteAsync(context, Problems.Of(AccessErrors.TurnedOff));
        }
        finally
        {
            Interlocked.Decrement(ref requests);
        }
    };
}
