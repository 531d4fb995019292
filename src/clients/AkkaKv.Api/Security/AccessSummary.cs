namespace AkkaKv.Api.Security;

/// <summary>The cluster's users, roles, tokens and revoked serial numbers, without secrets.</summary>
public sealed record AccessSummary(
    IReadOnlyList<UserSummary> Users,
    IReadOnlyList<NamedGrants> Roles,
    IReadOnlyList<TokenSummary> Tokens,
    IReadOnlyList<string> RevokedCertificates);

/// <summary>A user. One without a password logs in by token or by certificate.</summary>
public sealed record UserSummary(string Name, IReadOnlyList<string> Roles, bool HasPassword);

/// <summary>A role or a user, and its grants in <see cref="Grant.Form"/>.</summary>
public sealed record NamedGrants(string Name, IReadOnlyList<string> Grants);

/// <summary>A token, which has the permissions of its user. Its text is <c>akv_ID_SECRET</c>.</summary>
public sealed record TokenSummary(string Id, string User, DateTimeOffset ExpiresAt);
