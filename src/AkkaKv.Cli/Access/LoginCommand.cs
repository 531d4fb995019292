using System.CommandLine;
using AkkaKv.Api.Security;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;

namespace AkkaKv.Cli.Access;

/// <summary><c>akkakv login</c>: checks credentials, and stores a profile. It never stores a password.</summary>
internal sealed class LoginCommand(Terminal terminal, ConnectionFlags connection)
{
    private const string OneTimePrefix = "akv_setup-";

    private readonly Option<string?> _user = new("--user", "-u")
    {
        Description = "Asks for this user's password. Default: asks for a token, unless options or variables give a login.",
        HelpName = "NAME",
    };

    public Command Build() =>
        new Verb("login", "Stores the endpoints and a login for later commands. Reads the secret from standard input.", RunAsync) { _user };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        ProfileFile file = connection.ProfileOf(parse);
        Profile? earlier = file.Read();
        AkkaKvClientOptions options = ClusterOf(parse, file, earlier);

        // The one-time token is consumed by the login, so its replacement must not be lost.
        file.CheckWritable();
        await LogoutCommand.RefuseLockoutAsync(connection, earlier, "log in with another --profile", cancellation);
        options = options with { Security = await WithLoginAsync(options.Security, parse.GetValue(_user), cancellation) };
        using AkkaKvClient client = connection.Connect(options);
        string? token = options.Security.Credentials?.Secret ?? TlsFiles.ReadText(options.Security.TokenFile)?.Trim();
        bool isPassword = options.Security.Credentials?.User is not null;
        bool isFirst = !isPassword && token?.StartsWith(OneTimePrefix, StringComparison.Ordinal) == true;
        AccessChanged? created = isPassword || isFirst ? (await client.Access.LoginAsync(cancellation)).Value : null;
        string user = created?.Token?.User ?? (await client.Access.WhoAmIAsync(cancellation)).Value.Name;
        Save(file, ProfileOf(options, created, isFirst));
        Print(parse, file, user, created?.Token?.ExpiresAt);
        if (isFirst)
        {
            await terminal.Error.PrintLineAsync("akkakv: the one-time token is used up, and this login will expire. Set a password now: "
                + $"'akkakv user set {user} --password --profile {file.Name}'");
        }

        return ExitCode.Ok;
    }

    // A further login keeps the profile's cluster, but not its credentials.
    private AkkaKvClientOptions ClusterOf(ParseResult parse, ProfileFile file, Profile? earlier)
    {
        AkkaKvClientOptions kept = earlier?.ToOptions() ?? new AkkaKvClientOptions();
        IReadOnlyList<Uri> endpoints = ConnectionFlags.ParseUrls(connection.Named(parse)) ?? kept.Endpoints;
        if (earlier is not null && !endpoints.Intersect(earlier.Endpoints).Any())
            throw new UsageException($"the profile '{file.Name}' is for {earlier.Endpoints[0]}. Name another --profile, or log out first");
        return new() { Endpoints = endpoints, Security = SecurityFlags.Merge(connection.Security.Named(parse), Only(kept.Security, null)) };
    }

    private async Task<ClientSecurityOptions> WithLoginAsync(ClientSecurityOptions given, string? user, CancellationToken cancellation)
    {
        if (user is null && SecurityFlags.HasLogin(given))
            return given;
        string secret = await SecretInput.ReadAsync(terminal, user is null ? "the token" : $"the password of {user}", cancellation);
        return UsageException.Guard(
            () => Only(given, user is null ? Credentials.FromToken(secret) : Credentials.FromPassword(user, secret)));
    }

    private static ClientSecurityOptions Only(ClientSecurityOptions security, Credentials? credentials) =>
        security with { Credentials = credentials, TokenFile = null, CertificateFile = null };

    public static Profile ProfileOf(AkkaKvClientOptions options, AccessChanged? created, bool isFirst) => new()
    {
        Endpoints = options.Endpoints,
        AuthorityFile = FullPathOf(options.Security.AuthorityFile),
        CertificateFile = FullPathOf(options.Security.CertificateFile),
        TokenFile = created is null ? FullPathOf(options.Security.TokenFile) : null,
        Token = created is null ? options.Security.Credentials?.Secret : created.Secret,
        OwnTokenId = created?.Token?.Id,
        IsFirstLogin = isFirst,
        AllowPlaintextCredentials = options.Security.AllowPlaintextCredentials,
    };

    private static string? FullPathOf(string? path) => path is null ? null : Path.GetFullPath(path);

    private void Save(ProfileFile file, Profile profile)
    {
        try
        {
            file.Write(profile);
        }
        catch (Exception failure) when (profile.IsFirstLogin && failure is IOException or UnauthorizedAccessException)
        {
            terminal.OutText.WriteLine(profile.Token);
            throw new UsageException($"{failure.Message} The one-time token is used up. Log in with the new token on standard output");
        }
    }

    private void Print(ParseResult parse, ProfileFile file, string user, DateTimeOffset? expiresAt)
    {
        string until = expiresAt is { } end ? $" until {Shown.Moment(end)}" : "";
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { user, expiresAt, profile = file.Name, file = file.Location });
        else
            terminal.OutText.WriteLine($"Logged in as {user}{until}. The profile is {file.Location}.");
    }
}
