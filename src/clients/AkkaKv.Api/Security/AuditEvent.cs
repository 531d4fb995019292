using System.Net;

namespace AkkaKv.Api.Security;

/// <summary>The origin of a request.</summary>
/// <param name="Protocol">
/// <c>http</c>, <c>redis</c>, <c>memcached</c>, <c>pbm</c>, <c>peer</c>, <c>akka</c>, or <c>node</c> for its own.
/// </param>
/// <param name="Address">The other end of the connection; null when it has none.</param>
public sealed record RequestSource(string Protocol, IPAddress? Address);

/// <summary>A change of members, users or settings, or a refusal. It never contains a value or a secret.</summary>
/// <param name="Source">The origin of the request.</param>
/// <param name="User">The authenticated user; null when there is none.</param>
/// <param name="Action">The request, such as <c>POST /cluster/commit</c>, <c>CONFIG SET</c> or <c>handshake</c>.</param>
/// <param name="Detail">The change, or the reason for the refusal.</param>
public sealed record AuditEvent(RequestSource Source, string? User, string Action, string Detail)
{
    /// <summary>The node refused the request or the connection.</summary>
    public bool IsRefusal { get; init; }

    /// <summary>It needed the permission for members or for users. Other users cannot push such an event out of its file.</summary>
    public bool IsAdministrative { get; init; }
}
