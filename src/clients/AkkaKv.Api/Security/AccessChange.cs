using System.Text.Json.Serialization;

namespace AkkaKv.Api.Security;

/// <summary>The kinds of <see cref="AccessChange"/>.</summary>
public enum AccessAction
{
    /// <summary>Creates a user, or changes its password or roles.</summary>
    SetUser,

    /// <summary>Removes a user and its tokens.</summary>
    RemoveUser,

    /// <summary>Creates a role, or replaces its grants.</summary>
    SetRole,

    /// <summary>Removes a role that no user has.</summary>
    RemoveRole,

    /// <summary>Creates a token for the named user.</summary>
    CreateToken,

    /// <summary>Ends the token with this id. Any user may end its own.</summary>
    RevokeToken,

    /// <summary>Refuses the certificate with this serial number, in hexadecimal, from clients and from peers.</summary>
    RevokeCertificate,
}

/// <summary>One change of users, roles, tokens or revocations: the body of <c>POST /security</c>.</summary>
/// <param name="Action">The kind of change. Properties of other kinds must be null.</param>
/// <param name="Name">The user, role, token id or serial number.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record AccessChange(AccessAction Action, string Name)
{
    /// <summary>For a user: 12 to 256 characters. Null keeps the password; a new user then has none.</summary>
    public string? Password { get; init; }

    /// <summary>For a user: all its roles. Null keeps them.</summary>
    public IReadOnlyList<string>? Roles { get; init; }

    /// <summary>For a role: all its grants, each in <see cref="Grant.Form"/>.</summary>
    public IReadOnlyList<string>? Grants { get; init; }

    /// <summary>
    /// For a token: its lifetime, 90 days by default. With a password: the time for which the old one still works, none by default.
    /// </summary>
    public long? ValidSeconds { get; init; }

    /// <summary>The change without its password.</summary>
    public override string ToString() => $"{Action} {Name}"
        + (Password is null ? "" : ", new password")
        + (Roles is null ? "" : $", roles [{string.Join(' ', Roles)}]")
        + (Grants is null ? "" : $", grants [{string.Join(' ', Grants)}]")
        + (ValidSeconds is null ? "" : $", valid for {ValidSeconds} s");
}

/// <summary>The result of a change or of a login.</summary>
/// <param name="Token">The token that was created, if any.</param>
/// <param name="Secret">The text that a client sends as that token. It is shown only here.</param>
public sealed record AccessChanged(TokenSummary? Token = null, string? Secret = null)
{
    /// <summary>The result without its secret.</summary>
    public override string ToString() => Token?.ToString() ?? "changed";
}
