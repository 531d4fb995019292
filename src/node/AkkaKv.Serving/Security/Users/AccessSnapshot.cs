using System.Text.Json;
using AkkaKv.Api.Security;

namespace AkkaKv.Security.Users;

/// <summary>One revision of the document, indexed for logins. Immutable.</summary>
internal sealed class AccessSnapshot
{
    private readonly Dictionary<string, Principal> _principals;
    private readonly Dictionary<string, long> _removals;
    private readonly Dictionary<string, Token> _tokens = new(StringComparer.Ordinal);

    /// <exception cref="JsonException">A grant is malformed.</exception>
    public AccessSnapshot(AccessDocument document)
    {
        (Document, _removals) = (document, UserRemovals.Of(document));
        var grants = document.AllRoles.ToDictionary(role => role.Key, role => role.Value.Select(GrantOf).ToArray(), StringComparer.Ordinal);
        _principals = document.Users.ToDictionary(
            user => user.Key,
            user => new Principal(user.Key, [.. user.Value.Roles.SelectMany(role => grants.GetValueOrDefault(role, []))]),
            StringComparer.Ordinal);
        foreach (Token token in document.Tokens)
            _tokens[token.Hash] = token;
    }

    public AccessDocument Document { get; }

    public bool HasAdministrator => _principals.Values.Any(static user => user.Has(Permissions.Users));

    public Principal? PrincipalOf(string user) => _principals.GetValueOrDefault(user);

    /// <summary>Whether a user of this name was removed at that time or later. The time counts in whole seconds.</summary>
    public bool WasRemovedSince(string user, DateTimeOffset time) =>
        _removals.TryGetValue(user, out long seconds) && seconds >= time.ToUnixTimeSeconds();

    public Token? TokenOf(string hash) => _tokens.GetValueOrDefault(hash);

    public AccessSummary Summarize() => new(
        [.. Document.Users.OrderBy(user => user.Key, StringComparer.Ordinal)
            .Select(user => new UserSummary(user.Key, user.Value.Roles, user.Value.Password is not null))],
        [.. Document.AllRoles.OrderBy(role => role.Key, StringComparer.Ordinal).Select(role => new NamedGrants(role.Key, role.Value))],
        [.. Document.Tokens.Select(token => new TokenSummary(token.Id, token.User, token.ExpiresAt))],
        [.. Document.Revoked.Where(static entry => !UserRemovals.IsRemoval(entry)).Order(StringComparer.Ordinal)]);

    private static Grant GrantOf(string text) =>
        Grant.TryParse(text, out Grant? grant) ? grant : throw new JsonException("A role has an unknown grant.");
}
