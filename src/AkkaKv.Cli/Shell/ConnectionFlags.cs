using System.CommandLine;
using AkkaKv.Client;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Shell;

/// <summary>The options of every command: the cluster's endpoints, the login and the format of the output.</summary>
internal sealed class ConnectionFlags(Terminal terminal)
{
    public const string EndpointsVariable = "AKKAKV_ENDPOINTS";

    private const string ProfileVariable = "AKKAKV_PROFILE";

    private readonly Option<string[]> _endpoints = new("--endpoint", "-e")
    {
        Description = $"A node's URL; repeat it for several. Default: {EndpointsVariable} (separated by commas), then the profile's, "
            + "then ports 7001, 7002 and 7003 of 127.0.0.1.",
        HelpName = "URL",
        Recursive = true,
    };

    private readonly Option<string?> _output = new("--output", "-o")
    {
        Description = "json, table for people (the default), or wide: a table with all its columns.",
        HelpName = "json|table|wide",
        Recursive = true,
    };

    private readonly Option<string?> _profile = new("--profile")
    {
        Description = $"A stored cluster and login. Default: {ProfileVariable}, then that of 'akkakv profile use', then 'default'.",
        HelpName = "NAME",
        Recursive = true,
    };

    public Terminal Terminal => terminal;

    public SecurityFlags Security { get; } = new(terminal);

    public void AddTo(Command root)
    {
        _output.AcceptOnlyFromAmong("json", "table", "wide");
        root.Options.Add(_endpoints);
        root.Options.Add(_output);
        root.Options.Add(_profile);
        Security.AddTo(root);
    }

    public bool IsJson(ParseResult parse) => parse.GetValue(_output) == "json";

    public bool IsTable(ParseResult parse) => parse.GetValue(_output) is "table" or "wide";

    public bool IsWide(ParseResult parse) => parse.GetResult(_output) is { Tokens: [{ Value: "wide" }] };

    /// <summary>The endpoints of the options or the environment; null for none.</summary>
    public IReadOnlyList<string>? Named(ParseResult parse)
    {
        if (Flagged(parse) is { } flags)
            return flags;
        if (terminal.Environment(EndpointsVariable) is { Length: > 0 } variable)
            return variable.Split([',', ' '], StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        return null;
    }

    /// <summary>The endpoints of the options alone; null for none.</summary>
    public IReadOnlyList<string>? Flagged(ParseResult parse) => parse.GetValue(_endpoints) is { Length: > 0 } flags ? flags : null;

    /// <summary>The names of the variables that are set and choose a cluster or a login.</summary>
    public IEnumerable<string> SetVariables() =>
        SecurityFlags.LoginVariables.Concat([ProfileVariable, EndpointsVariable]).Where(name => terminal.Variable(name) is not null);

    public ProfileFile ProfileOf(ParseResult parse) => new(terminal, ChosenProfile(parse) ?? new ProfileDirectory(terminal).Selected());

    /// <summary>The options, then the environment, then the profile.</summary>
    public AkkaKvClientOptions Read(ParseResult parse)
    {
        // With --profile, the variables may be those of another cluster.
        bool usesVariables = parse.GetValue(_profile) is null;
        IReadOnlyList<Uri>? endpoints = ParseUrls(usesVariables ? Named(parse) : Flagged(parse));
        ClientSecurityOptions given = usesVariables ? Security.Named(parse) : Security.Flagged(parse);
        AkkaKvClientOptions stored = ProfileFor(parse, endpoints ?? [], given)?.ToOptions() ?? new AkkaKvClientOptions();
        return stored with { Endpoints = endpoints ?? stored.Endpoints, Security = SecurityFlags.Merge(given, stored.Security) };
    }

    public AkkaKvClient Connect(ParseResult parse, Func<AkkaKvClientOptions, AkkaKvClientOptions>? adjust = null) =>
        Connect(adjust is null ? Read(parse) : adjust(Read(parse)));

    public AkkaKvClient Connect(AkkaKvClientOptions options) =>
        UsageException.Guard(() => new AkkaKvClient(options, terminal.Time, terminal.Random));

    public static IReadOnlyList<Uri>? ParseUrls(IReadOnlyList<string>? texts) => texts?.Select(ParseUrl).ToArray();

    public static Uri ParseUrl(string text)
    {
        RefuseCredentialsIn(text);
        if (Uri.TryCreate(text, UriKind.Absolute, out var url) && url.Scheme is "http" or "https")
            return url;
        throw new UsageException($"'{text}' is not a node's URL: write it like http://127.0.0.1:7001");
    }

    public static void RefuseCredentialsIn(string url)
    {
        if (url.Contains('@', StringComparison.Ordinal))
            throw new UsageException("a URL must not contain a user or a password. Use 'akkakv login' or --token-file");
    }

    private string? ChosenProfile(ParseResult parse) => parse.GetValue(_profile) ?? terminal.Variable(ProfileVariable);

    // Any endpoint that the profile does not list may belong to another cluster, which must not get its token.
    private Profile? ProfileFor(ParseResult parse, IReadOnlyList<Uri> endpoints, ClientSecurityOptions given)
    {
        ProfileFile file = ProfileOf(parse);
        bool isChosen = ChosenProfile(parse) is not null;
        if (file.Read() is not { } profile)
        {
            if (isChosen)
                throw new UsageException($"there is no such profile. Run 'akkakv login --profile {file.Name}'");

            // The default endpoints would be another cluster than the user expects.
            if (endpoints.Count == 0 && file.Name != ProfileDirectory.DefaultName)
                throw new UsageException($"the selected profile '{file.Name}' no longer exists. Run 'akkakv profile use default'");
            return null;
        }

        if (endpoints.Except(profile.Endpoints).FirstOrDefault() is not { } foreign)
            return profile;
        string reason = $"the profile '{file.Name}' is not used for {foreign}. To add a node, run 'akkakv login' with all endpoints";
        if (isChosen)
            throw new UsageException(reason);
        if (foreign.Scheme == Uri.UriSchemeHttps && !SecurityFlags.HasLogin(given) && !IsJson(parse))
            terminal.Error.WriteLine($"akkakv: {reason}");
        return null;
    }
}
