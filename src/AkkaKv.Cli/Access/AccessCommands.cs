using System.CommandLine;
using AkkaKv.Api.Security;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;

namespace AkkaKv.Cli.Access;

/// <summary><c>akkakv login</c>, <c>logout</c>, <c>whoami</c>, <c>user</c>, <c>role</c> and <c>token</c>.</summary>
internal sealed class AccessCommands(Terminal terminal, ConnectionFlags connection)
{
    private readonly AccessRequests _requests = new(terminal, connection);
    private readonly Argument<string> _user = new("USER") { Description = "The user's name." };
    private readonly Argument<string> _role = new("ROLE") { Description = "The role's name." };
    private readonly Argument<string> _id = new("ID") { Description = "As 'akkakv token list' shows it." };
    private readonly Argument<string[]> _grants = new("GRANT") { Description = Grant.Form + ".", Arity = ArgumentArity.OneOrMore };
    private readonly Option<string[]> _roles = CheckedOption.Optional<string[]>(
        "--role", "ROLE", "Replaces the user's roles; repeat it for several. Built in: admin, operator, readwrite, readonly.");
    private readonly Option<bool> _noRoles = new("--no-roles") { Description = "Removes all roles from the user." };
    private readonly Option<bool> _password = new("--password") { Description = "Reads a new password from standard input." };
    private readonly Option<TimeSpan?> _keepOld = DurationOption.Of("--keep-old", "The old password still works for this time.");
    private readonly Option<TimeSpan?> _ttl = DurationOption.Of("--ttl", "The token's lifetime. Default: 90d.");

    public IReadOnlyList<Command> Build() =>
    [
        new LoginCommand(terminal, connection).Build(),
        new LogoutCommand(terminal, connection).Build(),
        new Verb("whoami", "Shows the user and the grants of the present login.", _requests.WhoAmIAsync),
        Users(),
        Roles(),
        Tokens(),
    ];

    private static long? SecondsOf(TimeSpan? span) => span is { } given ? (long)Math.Ceiling(given.TotalSeconds) : null;

    private static string CheckedGrant(string text) =>
        Grant.TryParse(text, out _) ? text : throw new UsageException($"a grant must be {Grant.Form}; found '{text}'");

    // The name in a change is printed and audited.
    private static string CheckedId(string text) => text.StartsWith("akv_", StringComparison.Ordinal)
        ? throw new UsageException("give only the ID of the token akv_ID_SECRET")
        : text;

    private Command Users() => new("user", "Lists and changes the cluster's users.")
    {
        _requests.Listing(
            new Command("list", "Lists the users."),
            static summary => summary.Users,
            ["user", "roles", "password"],
            static user => [user.Name, string.Join(' ', user.Roles), user.HasPassword ? "yes" : "no"]),
        new Verb("set", "Creates a user, or changes its roles or password.", SetUserAsync) { _user, _roles, _noRoles, _password, _keepOld },
        _requests.Changing(
            new Command("remove", "Removes a user and its tokens.") { _user },
            parse => new(AccessAction.RemoveUser, parse.GetRequiredValue(_user))),
    };

    private Command Roles() => new("role", "Lists and changes the roles, which give users their permissions.")
    {
        _requests.Listing(
            new Command("list", "Lists the roles."),
            static summary => summary.Roles,
            ["role", "grants"],
            static role => [role.Name, string.Join(' ', role.Grants)]),
        _requests.Changing(
            new Command("set", "Creates a role, or replaces its grants.") { _role, _grants },
            parse => new(AccessAction.SetRole, parse.GetRequiredValue(_role))
            {
                Grants = [.. parse.GetRequiredValue(_grants).Select(CheckedGrant)],
            }),
        _requests.Changing(
            new Command("remove", "Removes a role that no user has.") { _role },
            parse => new(AccessAction.RemoveRole, parse.GetRequiredValue(_role))),
    };

    private Command Tokens() => new("token", "Lists, creates and revokes API tokens.")
    {
        _requests.Listing(
            new Command("list", "Lists the tokens, without their secrets."),
            static summary => summary.Tokens,
            ["id", "user", "expires"],
            static token => [token.Id, token.User, Shown.Moment(token.ExpiresAt)]),
        _requests.Changing(
            new Command("create", "Writes a new token with a user's permissions to standard output.") { _user, _ttl },
            parse => new(AccessAction.CreateToken, parse.GetRequiredValue(_user)) { ValidSeconds = SecondsOf(parse.GetValue(_ttl)) }),
        _requests.Changing(
            new Command("revoke", "Ends a token.") { _id },
            parse => new(AccessAction.RevokeToken, CheckedId(parse.GetRequiredValue(_id)))),
    };

    private async Task<int> SetUserAsync(ParseResult parse, CancellationToken cancellation)
    {
        (string user, string[] roles) = (parse.GetRequiredValue(_user), parse.GetValue(_roles) ?? []);
        bool hasPassword = parse.GetValue(_password);
        if (roles.Length > 0 && parse.GetValue(_noRoles))
            throw new UsageException("give --role or --no-roles, not both");
        if (parse.GetValue(_keepOld) is not null && !hasPassword)
            throw new UsageException("--keep-old needs --password");
        var change = new AccessChange(AccessAction.SetUser, user)
        {
            Roles = roles.Length > 0 || parse.GetValue(_noRoles) ? roles : null,
            Password = hasPassword ? await SecretInput.ReadNewAsync(terminal, $"the new password of {user}", cancellation) : null,
            ValidSeconds = SecondsOf(parse.GetValue(_keepOld)),
        };
        return await _requests.ChangeAsync(parse, change, cancellation);
    }
}
