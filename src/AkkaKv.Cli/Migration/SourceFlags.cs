using System.CommandLine;
using System.Globalization;
using AkkaKv.Arguments;
using AkkaKv.Cli.Shell;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Migration;

/// <summary>The address and the login of the Redis that is copied.</summary>
internal sealed class SourceFlags(Terminal terminal)
{
    private const string PasswordVariable = "REDISCLI_AUTH";
    private const string SentinelVariable = "REDIS_SENTINEL_AUTH";
    private const int DefaultPort = 6379;

    private readonly Argument<string> _url = new("URL")
    {
        Description = $"redis://[USER@]HOST[:PORT][/DATABASE], or rediss:// for TLS. Put the password into {PasswordVariable}.",
    };

    private readonly Option<string?> _authority =
        CheckedOption.Text("--source-ca", "FILE", "The authorities that Redis's certificate may have. Default: those of the system.");

    private readonly Option<string?> _certificate =
        CheckedOption.Text("--source-cert", "FILE", "A certificate and its key in one PEM file, for a Redis that asks for one.");

    public Option<string?> Master { get; } = new("--master")
    {
        Description = $"For the URL of a Sentinel: which of its masters to copy. A password of its own goes into {SentinelVariable}.",
        HelpName = "NAME",
    };

    /// <returns>The URL with its port, and without anything that may be secret.</returns>
    /// <exception cref="UsageException">It is malformed. The message does not repeat it, because it may have a password.</exception>
    public static (Uri Server, string[] Login, int? Database) Parse(string text)
    {
        int database = -1;
        if (!Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
            || url is not { Scheme: "redis" or "rediss", Host: not "", Query: "", Fragment: "" }
            || (url.AbsolutePath is [_, _, ..] path
                && !int.TryParse(path[1..], NumberStyles.None, CultureInfo.InvariantCulture, out database)))
            throw new UsageException("the address must look like redis://HOST:6379, rediss://USER@HOST or redis://HOST/0");
        return (
            new UriBuilder(url.Scheme, url.Host, url.Port < 0 ? DefaultPort : url.Port).Uri,
            Array.ConvertAll(url.UserInfo.Split(':', 2), Uri.UnescapeDataString),
            database < 0 ? null : database);
    }

    public Symbol[] All => [_url, Master, _authority, _certificate];

    public (Uri Server, ClientSecurityOptions Security, int? Database) Read(ParseResult parse)
    {
        (Uri server, string[] login, int? database) = Parse(parse.GetRequiredValue(_url));
        string user = login[0] is "" ? "default" : login[0];
        string? password = login.ElementAtOrDefault(1) ?? terminal.Variable(PasswordVariable);
        if (user != "default" && password is null)
            throw new UsageException($"the address has a user, so put its password into {PasswordVariable}");
        if (server.Scheme == "redis" && (parse.GetValue(_authority) ?? parse.GetValue(_certificate)) is not null)
            throw new UsageException("--source-ca and --source-cert need an address that begins with rediss://");
        var security = new ClientSecurityOptions
        {
            Credentials = password is null ? null : UsageException.Guard(() => Credentials.FromPassword(user, password)),
            AuthorityFile = parse.GetValue(_authority),
            CertificateFile = parse.GetValue(_certificate),

            // All other clients of a Redis without TLS send it so too.
            AllowPlaintextCredentials = true,
        };
        return (server, security, database);
    }

    /// <summary>Logs in at the given server. Sentinels often have another password than their master, or none.</summary>
    /// <returns>The login that works there, and its INFO.</returns>
    public async Task<(ClientSecurityOptions Login, RespValue Info)> GreetAsync(Uri url, ClientSecurityOptions own, CancellationToken stop)
    {
        Credentials? other = terminal.Variable(SentinelVariable) is { Length: > 0 } password
            ? UsageException.Guard(() => Credentials.FromPassword("default", password))
            : null;
        Task<(ClientSecurityOptions, RespValue Info)> first = AskAsync(own);
        await Task.WhenAny(first);
        if (first.Exception?.InnerException is not UsageException)
            return await first;
        Task<(ClientSecurityOptions, RespValue Info)> second = AskAsync(own with { Credentials = other });
        await Task.WhenAny(second);
        return await (second.IsCompletedSuccessfully && IsSentinel((await second).Info) ? second : first);

        async Task<(ClientSecurityOptions, RespValue Info)> AskAsync(ClientSecurityOptions login)
        {
            using var servers = new SourceServers(login, url, terminal.Time, stop);
            return (login, await servers[url].RequireAsync(0, "info"));
        }
    }

    public static bool IsSentinel(RespValue info) => info.Field("sentinel_masters") is not null;
}
