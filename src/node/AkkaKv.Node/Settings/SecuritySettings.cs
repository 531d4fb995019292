using System.Net;
using AkkaKv.Node.Security;
using AkkaKv.Security.Users;

namespace AkkaKv.Node.Settings;

/// <summary>The settings of access control, and the rule that only loopback needs none.</summary>
internal static class SecuritySettings
{
    public const string Insecure = "Security:Insecure";

    private const string Authentication = "Security:Authentication";
    private const string AdminPassword = "Security:AdminPassword";
    private const string ResetAdmin = "Security:ResetAdmin";
    private const string Origins = "Security:AllowedOrigins";
    private const string Hosts = "Security:AllowedHosts";
    private const int ValueBytesMin = 32 << 10;

    public static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new(Authentication, null, SettingRule.OneOf("true", "false"), "Clients must log in; by default they must when TLS is on."),
        new(Insecure, "false", SettingRule.OneOf("true", "false"),
            "Permits addresses other than loopback without TLS or logins. The node logs it every hour."),
        new(AdminPassword, null, new SettingRule(ChangeSyntax.PasswordForm, ChangeSyntax.IsPassword),
            "The first password of the user admin. Without it the first start writes a one-time token to admin.token.")
        { Secret = true },
        new(ResetAdmin, "false", SettingRule.OneOf("true", "false"),
            "This start gives the user admin that password or a new one-time token. Remove it afterwards."),
        new(Origins, null, ListOf("origins", "https://app.example.com", IsOrigin), "Other sites whose pages may send requests (CORS)."),
        new(Hosts, null, ListOf("DNS names", "kv.example.com", IsHost),
            "The names of a node without TLS and logins, besides those of the members; * for all. Others may be DNS rebinding."),
    ];

    public static SecurityOptions Of(IReadOnlyDictionary<string, SettingValue> values, ClusterOptions cluster) => new()
    {
        Authentication = values.Get<bool?>(Authentication) ?? TlsSettings.Of(values) is not null,
        Insecure = values.Get<bool>(Insecure),
        AdminPassword = values.GetValueOrDefault(AdminPassword)?.Text,
        ResetAdmin = values.Get<bool>(ResetAdmin),
        AllowedOrigins = Split(values.GetValueOrDefault(Origins)?.Text),
        AllowedHosts =
        [
            .. Split(values.GetValueOrDefault(Hosts)?.Text),
            .. cluster.Members.Where(static member => member.Http.Length > 0).Select(static member => new Uri(member.Http).IdnHost),
        ],
    };

    public static IEnumerable<string> Faults(NodeSettings settings)
    {
        SecurityOptions options = settings.Security;
        if (options.Authentication && settings.Limits.ValueBytesMax < ValueBytesMin)
            yield return $"With logins, Limits:ValueBytesMax must be at least {ValueBytesMin}, because the users are one value. Raise it.";
        if (options.Authentication && settings.Tls is null && (settings.Node.Join.Count > 0 || settings.Store.RepairDamaged))
            yield return "To join or to repair its log, a node logs in with its certificate, and this one has none. Add --certs DIR.";
        if (options is { Authentication: false } and ({ AdminPassword: not null } or { ResetAdmin: true }))
        {
            yield return $"{(options.ResetAdmin ? ResetAdmin : AdminPassword)} has no effect, because clients need not log in. "
                + $"Add --certs DIR, or set {Authentication} to true.";
        }
    }

    public static SecurityPlan PlanOf(NodeSettings settings, string? programExposure = null) => new()
    {
        Options = settings.Security,
        ValueBytesMax = settings.Limits.ValueBytesMax,
        Certificates = settings.Tls?.For(settings.Node.Name!),
        DataDirectory = settings.Store.Kind == StoreKind.Memory ? null : settings.Node.DataDirectory,
        TokenFile = Path.Combine(settings.Node.DataDirectory, "admin.token"),
        Exposure = ExposureOf(settings) ?? programExposure,
    };

    private static string? ExposureOf(NodeSettings settings)
    {
        LocalNodeOptions node = settings.Node;
        IPEndPoint?[] clients = [node.HttpListen, node.RedisListen, node.SentinelListen, node.MemcachedListen];
        IPEndPoint?[] unprotected = settings.Tls is null ? [.. clients, node.PeerListen] : settings.Security.Authentication ? [] : clients;
        string open = string.Join(", ", unprotected.Where(static port => port is not null && !IPAddress.IsLoopback(port.Address)));
        return open.Length == 0
            ? null
            : $"Without {(settings.Tls is null ? "TLS" : "logins")}, any machine that reaches {open} can read and change all data.";
    }

    private static SettingRule ListOf(string items, string example, Func<string, bool> isItem) =>
        new($"{items} separated by commas, as in {example}", text => Split(text).All(isItem));

    private static bool IsHost(string text) => text == "*" || Uri.CheckHostName(text) == UriHostNameType.Dns;

    private static bool IsOrigin(string text) => Uri.TryCreate(text, UriKind.Absolute, out Uri? url)
        && url.Scheme is "http" or "https" && text.Equals($"{url.Scheme}://{url.Authority}", StringComparison.OrdinalIgnoreCase);

    private static string[] Split(string? list) => list?.Split(',', StringSplitOptions.TrimEntries) ?? [];
}
