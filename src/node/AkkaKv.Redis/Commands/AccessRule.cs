using AkkaKv.Api.Security;
using AkkaKv.Commands.Protocol;

namespace AkkaKv.Redis.Commands;

/// <summary>The things on which a command needs its permissions.</summary>
internal enum AccessScope
{
    /// <summary>The command needs a login, and permissions that have no bucket.</summary>
    Node,

    /// <summary>The command needs no login.</summary>
    Public,

    Keys,

    /// <summary>The command needs a login. Each command of its script is checked when it runs.</summary>
    Script,

    Channels,

    /// <summary>Any keys of the database. The command leaves out the others.</summary>
    SomeKeys,

    Database,

    AllDatabases,
}

/// <summary>The permissions that a command or a subcommand needs.</summary>
internal sealed record AccessRule(AccessScope Scope, Permissions Needed = Permissions.None)
{
    /// <summary>For the keys after the first one.</summary>
    public Permissions OnOtherKeys { get; init; } = Needed;

    /// <summary>The permissions that the options of a request add.</summary>
    public Func<Request, Permissions>? OfOptions { get; init; }

    public Permissions NeededBy(Request request) => Needed | (OfOptions?.Invoke(request) ?? Permissions.None);

    /// <param name="names">Separated by spaces or line breaks.</param>
    public IEnumerable<KeyValuePair<string, AccessRule>> For(string names) =>
        names.Split([' ', '\r', '\n'], StringSplitOptions.RemoveEmptyEntries).Select(name => KeyValuePair.Create(name, this));
}
