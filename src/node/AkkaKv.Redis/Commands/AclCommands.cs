using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;
using AkkaKv.Redis.Clients;

namespace AkkaKv.Redis.Commands;

/// <summary>The subcommands of ACL that change nothing. Its categories are the permissions of AkkaKv.</summary>
internal static class AclCommands
{
    private static readonly (string Name, Permissions Needed)[] Categories =
    [
        ("connection", Permissions.None), ("read", Permissions.Read), ("write", Permissions.Write), ("delete", Permissions.Delete),
        ("ids", Permissions.Ids), ("operator", Permissions.Operator), ("users", Permissions.Users),
    ];

    private static readonly string[] Help =
    [
        "ACL WHOAMI: the user of this connection.", "ACL USERS: the names of all users.", "ACL LIST: all users and their grants.",
        "ACL CAT [category]: the categories, or the commands of one.", "To change users, see docs/operating/security.md of AkkaKv.",
    ];

    public static NodeCommand[] All => [NodeCommand.Immediate("acl", -2, Run)];

    private static Reply Run(RedisClient client, Request request) => (request.Keyword(1), request.Count) switch
    {
        ("whoami", 2) => client.Login.UserName,
        ("users", 2) => Reply.Array([.. client.Node.Access?.Known.Users.Select(static user => user.Name) ?? ["default"]]),
        ("list", 2) => client.Node.Access?.Known is { } known
            ? Reply.Array([.. known.Users.Select(user => LineOf(user, known))])
            : Reply.Array("user default on nopass ~* &* +@all"),
        ("cat", 2) => Reply.Array([.. Categories.Select(static category => category.Name)]),
        ("cat", 3) => Array.Find(Categories, category => category.Name == request.Keyword(2)) is (not null, var needed)
            ? CommandsOf(needed)
            : Reply.Error($"ERR Unknown category '{request.Shown(2)}'"),
        ("help", 2) => Reply.Array([.. Help.Select(Reply.Status)]),
        _ => throw RedisException.Subcommand(request),
    };

    private static string LineOf(UserSummary user, AccessSummary known) => string.Join(' ', known.Roles
        .Where(role => user.Roles.Contains(role.Name, StringComparer.Ordinal))
        .SelectMany(static role => role.Grants)
        .Prepend($"user {user.Name} on"));

    private static Reply CommandsOf(Permissions needed) => Reply.Array([.. AccessRules.ByName
        .Where(one => one.Value.Needed == needed || ((one.Value.Needed | one.Value.OnOtherKeys) & needed) != Permissions.None)
        .Select(static one => one.Key)
        .Order(StringComparer.Ordinal)]);
}
