namespace AkkaKv.Api.Security;

/// <summary>The result of <c>POST /security/restore</c>.</summary>
/// <param name="HasUsers">False when the cluster has kept its own users, roles and tokens, and has taken only the revocations.</param>
/// <param name="Detail">The same for people, with the reason.</param>
internal sealed record AccessRestored(bool HasUsers, string Detail);
