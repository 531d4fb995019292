using System.Text.Json;
using AkkaKv.Api;

namespace AkkaKv.Security.Users;

/// <summary>Adds the document of a backup to the present one; pure. See ADR 89.</summary>
/// <remarks>
/// A removed user, a revoked token and a replaced password leave no record. So only a cluster that cannot have known the backup's
/// credentials takes them, and only once.
/// </remarks>
internal static class DocumentRestore
{
    public static KvResult<AccessDocument> Read(ReadOnlySpan<byte> json)
    {
        try
        {
            // The parser does not check the elements of collections.
            AccessDocument saved = AccessDocument.Decode(json);
            IEnumerable<IEnumerable<object?>?> lists =
                [saved.Tokens, saved.Revoked, .. saved.Roles.Values, .. saved.Users.Values.Select(static user => user?.Roles)];
            if (lists.All(static list => list is not null && list.All(static item => item is not null))
                && saved.Users.Values.All(static user => IsHash(user.Password) && IsHash(user.OldPassword)))
                return new AccessSnapshot(saved).Document;
        }
        catch (JsonException)
        {
            // Its message may quote a hash.
        }

        return DocumentEdits.Refused("The users of the backup are damaged, or a newer release wrote them. Restore with that release.");
    }

    /// <summary>Why the cluster keeps its users, roles and tokens; null when it takes those of the backup.</summary>
    public static string? WhyKept(AccessDocument present, AccessDocument saved) => present switch
    {
        _ when present.Id == saved.Id || present.Cluster == saved.Cluster => "they are at least as new as the backup",
        { RestoredFrom: not null } => "it has taken those of a backup before",
        { Users.Count: 0 } => "it has not created its first administrator yet",
        { Users.Count: > 1 } => "it has more users than its first administrator",
        _ => null,
    };

    public static AccessDocument WithRevocationsOf(this AccessDocument present, AccessDocument saved) =>
        present with { Revoked = present.Revoked.Union(saved.Revoked) };

    /// <summary>The administrator who restores keeps its roles, its tokens, and its password if it has one.</summary>
    public static AccessDocument WithUsersOf(this AccessDocument present, AccessDocument saved)
    {
        (string name, User own) = present.Users.Single();

        // The credentials of a user with the same name and other roles would gain permissions.
        User? same = saved.Users.GetValueOrDefault(name) is { } old && own.Roles.All(old.Roles.Contains) ? old : null;
        return present with
        {
            Format = AccessDocument.RestoredFormat,
            RestoredFrom = saved.Cluster,
            Users = saved.Users.SetItem(name, own.Password is null ? same ?? own : own),
            Roles = present.Roles.SetItems(saved.Roles),
            Tokens = saved.Tokens.FindAll(IsValid).AddRange(present.Tokens),
        };

        bool IsValid(Token token) => token.User != name || (same is not null && (token.Kind == TokenKind.Api || own.Password is null));
    }

    private static bool IsHash(PasswordHash? hash) => hash is null
        || (hash is { Iterations: > 0, Salt.Length: 32, Hash.Length: 64 } && (hash.Salt + hash.Hash).All(char.IsAsciiHexDigit));
}
