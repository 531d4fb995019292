using System.CommandLine;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Shell;

/// <summary>The options and variables for credentials and TLS. No option takes a secret, because other users can see arguments.</summary>
internal sealed class SecurityFlags(Terminal terminal)
{
    private const string AuthorityVariable = "AKKAKV_CA";
    private const string CertificateVariable = "AKKAKV_CERT";
    private const string TokenVariable = "AKKAKV_TOKEN";
    private const string TokenFileVariable = "AKKAKV_TOKEN_FILE";
    private const string UserVariable = "AKKAKV_USER";
    private const string PasswordVariable = "AKKAKV_PASSWORD";

    private readonly Option<string?> _authority = FileOption("--ca", $"The authorities to trust: ca.crt. Default: {AuthorityVariable}.");
    private readonly Option<string?> _certificate = FileOption("--cert", $"Logs in with client.USER.pem. Default: {CertificateVariable}.");
    private readonly Option<string?> _tokenFile = FileOption(
        "--token-file", $"Logs in with a token. Default: {TokenFileVariable}, {TokenVariable}, or {UserVariable} and {PasswordVariable}.");
    private readonly Option<bool> _plaintext = new("--allow-plaintext-credentials")
    {
        Description = "Sends a password or a token to other machines without TLS.",
        Recursive = true,
    };

    /// <summary>The variables that choose a login.</summary>
    public static IReadOnlyList<string> LoginVariables { get; } =
        [CertificateVariable, TokenVariable, TokenFileVariable, UserVariable, PasswordVariable];

    public static bool HasLogin(ClientSecurityOptions security) =>
        security is not { Credentials: null, TokenFile: null, CertificateFile: null };

    public static string LoginKindOf(ClientSecurityOptions security) => security switch
    {
        { Credentials.User: not null } => "password",
        { Credentials: not null } => "token",
        { TokenFile: not null } => "token file",
        { CertificateFile: not null } => "certificate",
        _ => "none",
    };

    /// <summary>Fills the gaps of the first. The login comes from only one of them, because a mix could name two users.</summary>
    public static ClientSecurityOptions Merge(ClientSecurityOptions first, ClientSecurityOptions second) =>
        (HasLogin(first) ? first : second) with
        {
            AuthorityFile = first.AuthorityFile ?? second.AuthorityFile,
            AllowPlaintextCredentials = first.AllowPlaintextCredentials || second.AllowPlaintextCredentials,
        };

    public void AddTo(Command root)
    {
        foreach (Option option in (Option[])[_authority, _certificate, _tokenFile, _plaintext])
            root.Options.Add(option);
    }

    /// <summary>The options alone.</summary>
    public ClientSecurityOptions Flagged(ParseResult parse) => new()
    {
        AuthorityFile = parse.GetValue(_authority),
        CertificateFile = parse.GetValue(_certificate),
        TokenFile = parse.GetValue(_tokenFile),
        AllowPlaintextCredentials = parse.GetValue(_plaintext),
    };

    /// <summary>The options, then the environment.</summary>
    public ClientSecurityOptions Named(ParseResult parse) => Merge(Flagged(parse), new ClientSecurityOptions
    {
        AuthorityFile = terminal.Variable(AuthorityVariable),
        CertificateFile = terminal.Variable(CertificateVariable),
        TokenFile = terminal.Variable(TokenFileVariable),
        Credentials = UsageException.Guard(CredentialsOfVariables),
    });

    private static Option<string?> FileOption(string name, string description) =>
        new(name) { Description = description, HelpName = "FILE", Recursive = true };

    private Credentials? CredentialsOfVariables() =>
        Array.ConvertAll([TokenFileVariable, TokenVariable, UserVariable, PasswordVariable], terminal.Variable) switch
        {
            [_, null, null, null] => null,
            [null, { } token, null, null] => Credentials.FromToken(token),
            [null, null, { } user, { } password] => Credentials.FromPassword(user, password),
            _ => throw new UsageException($"set one of {TokenFileVariable}, {TokenVariable}, and {UserVariable} with {PasswordVariable}"),
        };
}
