using Microsoft.Extensions.Configuration;

namespace AkkaKv.Client.Options;

/// <summary>The options of a client from a program's configuration.</summary>
internal static class ClientConfiguration
{
    public static AkkaKvClientOptions Read(IConfiguration configuration, string name)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        ArgumentException.ThrowIfNullOrEmpty(name);

        // A section has no connection strings, so the client would silently use the local cluster.
        if (configuration is IConfigurationSection section)
            throw new ArgumentException($"The configuration must be the root; found the section {section.Path}.", nameof(configuration));
        var settings = new SettingReader(configuration.GetSection($"{name}:Client"));
        AkkaKvClientOptions options = Read(settings, new AkkaKvClientOptions());
        settings.RefuseUnknown();
        IConfigurationSection urls = configuration.GetSection($"ConnectionStrings:{name}");
        bool isMisplaced = configuration.GetSection($"{name}:Endpoints").Exists() || configuration[$"{name}:ConnectionString"] is not null;
        if (urls.Exists() || isMisplaced || name != AkkaKvClientOptions.DefaultName)
            options = options with { Endpoints = EndpointsOf(urls) };
        options.Check();
        return options;
    }

    private static AkkaKvClientOptions Read(SettingReader settings, AkkaKvClientOptions usual) => new()
    {
        Security = SecurityOf(settings),
        Limits = usual.Limits with
        {
            KeyBytesMax = settings.Read("Limits:KeyBytesMax", usual.Limits.KeyBytesMax),
            ValueBytesMax = settings.Read("Limits:ValueBytesMax", usual.Limits.ValueBytesMax),
        },
        AttemptsMax = settings.Read(nameof(usual.AttemptsMax), usual.AttemptsMax),
        Deadline = settings.Read(nameof(usual.Deadline), usual.Deadline),
        AttemptTimeout = settings.Read(nameof(usual.AttemptTimeout), usual.AttemptTimeout),
        ConnectTimeout = settings.Read(nameof(usual.ConnectTimeout), usual.ConnectTimeout),
        EndpointRest = settings.Read(nameof(usual.EndpointRest), usual.EndpointRest),
        HedgeAfter = settings.Read(nameof(usual.HedgeAfter), usual.HedgeAfter),
        BackoffMin = settings.Read(nameof(usual.BackoffMin), usual.BackoffMin),
        BackoffMax = settings.Read(nameof(usual.BackoffMax), usual.BackoffMax),
        RetryIndeterminate = settings.Read(nameof(usual.RetryIndeterminate), usual.RetryIndeterminate),
        ConnectionsPerEndpointMax = settings.Read(nameof(usual.ConnectionsPerEndpointMax), usual.ConnectionsPerEndpointMax),
        ConnectionLifetime = settings.Read(nameof(usual.ConnectionLifetime), usual.ConnectionLifetime),
        UseHttp2 = settings.Read(nameof(usual.UseHttp2), usual.UseHttp2),
        CombineCalls = settings.Read(nameof(usual.CombineCalls), usual.CombineCalls),
        DiscoverMembers = settings.Read(nameof(usual.DiscoverMembers), usual.DiscoverMembers),
        RingRefresh = settings.Read(nameof(usual.RingRefresh), usual.RingRefresh),
        ResponseBytesMax = settings.Read(nameof(usual.ResponseBytesMax), usual.ResponseBytesMax),
    };

    private static ClientSecurityOptions SecurityOf(SettingReader settings) => new()
    {
        Credentials = (settings.Text("Security:User"), settings.Text("Security:Password"), settings.Text("Security:Token")) switch
        {
            (null, null, null) => null,
            (null, null, { } token) => Credentials.FromToken(token),
            ({ } user, { } password, null) => Credentials.FromPassword(user, password),
            _ => throw settings.Invalid("Security", "must have either a Token, or a User and a Password."),
        },
        TokenFile = settings.Text("Security:TokenFile"),
        CertificateFile = settings.Text("Security:CertificateFile"),
        AuthorityFile = settings.Text("Security:AuthorityFile"),
        AllowPlaintextCredentials = settings.Read("Security:AllowPlaintextCredentials", absent: false),
    };

    // The error does not show the text, because connection strings of other stores contain passwords.
    private static Uri[] EndpointsOf(IConfigurationSection urls) =>
    [
        .. (urls.Value ?? "").Split(',', StringSplitOptions.TrimEntries).Select(text =>
            Uri.TryCreate(text, UriKind.Absolute, out Uri? url) && url.Scheme is "http" or "https"
                ? url
                : throw new ArgumentException($"{urls.Path} must be a list of URLs, such as http://kv-1:7001,http://kv-2:7001.")),
    ];
}
