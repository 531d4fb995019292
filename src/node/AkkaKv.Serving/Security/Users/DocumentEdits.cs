using AkkaKv.Api;
using AkkaKv.Api.Security;

namespace AkkaKv.Security.Users;

/// <summary>The changes of the document. Pure, because a change runs again when another node has written first.</summary>
internal static class DocumentEdits
{
    // Any user can log in, so its oldest login ends instead of filling the document.
    private const int LoginsMax = 32;

    // Until then a refusal can say that the token has expired.
    private static readonly TimeSpan ExpiredTokenKeeping = TimeSpan.FromDays(1);

    public static KvError Refused(string text) => new(KvErrorCode.ChangeRefused, text);

    /// <param name="password">The hash of the change's password.</param>
    public static KvResult<AccessDocument> SetUser(
        this AccessDocument document, AccessChange change, PasswordHash? password, DateTimeOffset now)
    {
        if (change.Roles?.FirstOrDefault(role => !document.AllRoles.ContainsKey(role)) is { } unknown)
            return Unknown("role", unknown);
        document = document.Users.ContainsKey(change.Name) ? document : document.WithForgottenRemovalOf(change.Name);
        User user = document.Users.GetValueOrDefault(change.Name) ?? new User([]);
        user = user with { Roles = [.. (change.Roles ?? user.Roles).Distinct(StringComparer.Ordinal)] };
        if (password is null)
            return document with { Users = document.Users.SetItem(change.Name, user) };

        // Without a grace period the end does not depend on the nodes' clocks.
        DateTimeOffset end = change.ValidSeconds is { } seconds ? now.AddSeconds(seconds) : DateTimeOffset.MinValue;
        return document with
        {
            Users = document.Users.SetItem(change.Name, new User(user.Roles, password, end > now ? user.Password : null, end)),
            Tokens = document.Tokens.ConvertAll(token =>
                user.Password is not null && token.User == change.Name && token.Kind == TokenKind.Login && token.ExpiresAt > end
                    ? token with { ExpiresAt = end }
                    : token),
        };
    }

    public static KvResult<AccessDocument> RemoveUser(this AccessDocument document, string name, DateTimeOffset now) =>
        document.Users.ContainsKey(name)
            ? (document.WithoutTokens(token => token.User == name) with { Users = document.Users.Remove(name) }).WithRemovalOf(name, now)
            : Unknown("user", name);

    public static KvResult<AccessDocument> SetRole(this AccessDocument document, string name, IReadOnlyList<string> grants) =>
        AccessDocument.BuiltInRoles.ContainsKey(name) ? BuiltIn(name) : document with { Roles = document.Roles.SetItem(name, grants) };

    public static KvResult<AccessDocument> RemoveRole(this AccessDocument document, string name)
    {
        if (!document.Roles.ContainsKey(name))
            return AccessDocument.BuiltInRoles.ContainsKey(name) ? BuiltIn(name) : Unknown("role", name);
        return document.Users.FirstOrDefault(user => user.Value.Roles.Contains(name, StringComparer.Ordinal)).Key is { } holder
            ? Refused($"The user {holder} has the role {name}. Change that user's roles first.")
            : document with { Roles = document.Roles.Remove(name) };
    }

    public static KvResult<AccessDocument> AddToken(this AccessDocument document, Token token)
    {
        if (!document.Users.ContainsKey(token.User))
            return Unknown("user", token.User);
        var earlier = document.Tokens.Where(other => other.Kind != TokenKind.Api && (other.User, other.Kind) == (token.User, token.Kind));
        return document with { Tokens = document.Tokens.RemoveRange(earlier.SkipLast(LoginsMax - 1)).Add(token) };
    }

    public static KvResult<AccessDocument> RevokeToken(this AccessDocument document, string id) =>
        document.Tokens.Exists(token => token.Id == id) ? document.WithoutTokens(token => token.Id == id) : Unknown("token", id);

    public static AccessDocument EndSetup(this AccessDocument document) =>
        document.WithoutTokens(static token => token.Kind == TokenKind.Setup) with { IsSetUp = true };

    public static AccessDocument WithoutExpiredTokens(this AccessDocument document, DateTimeOffset now) =>
        document.WithoutTokens(token => now - token.ExpiresAt > ExpiredTokenKeeping);

    private static AccessDocument WithoutTokens(this AccessDocument document, Predicate<Token> match) =>
        document with { Tokens = document.Tokens.RemoveAll(match) };

    private static KvError Unknown(string kind, string name) => Refused($"There is no {kind} {name}. See 'akkakv {kind} list'.");

    private static KvError BuiltIn(string role) => Refused($"The role {role} is built in and cannot be changed. Create another role.");
}
