using AkkaKv.Api.Security;

namespace AkkaKv.AspNetCore;

/// <summary>The permissions of a route. Every route has this metadata.</summary>
/// <param name="ToRead">For GET and HEAD.</param>
/// <param name="ToChange">For the other methods.</param>
internal sealed record RoutePermissions(Permissions ToRead, Permissions ToChange)
{
    /// <summary>Needs no credentials.</summary>
    public static RoutePermissions Public { get; } = new(Permissions.None, Permissions.None) { IsPublic = true };

    /// <summary>Needs a login. The handler calls <see cref="Caller.Check"/> when it knows the keys.</summary>
    public static RoutePermissions ByHandler { get; } = Of(Permissions.None);

    public static RoutePermissions Operator { get; } = Of(Permissions.Operator);

    public static RoutePermissions Members { get; } = new(Permissions.Operator, Permissions.Members);

    /// <summary>The name of the route's protocol in the audit log; null for HTTP.</summary>
    public string? Protocol { get; init; }

    public bool IsPublic { get; private init; }

    public static RoutePermissions Of(Permissions needed) => new(needed, needed);

    public Permissions For(string method) => HttpMethods.IsGet(method) || HttpMethods.IsHead(method) ? ToRead : ToChange;
}
