using AkkaKv.Security.Certificates;

namespace AkkaKv.Node.Settings;

/// <summary>The settings of TLS. All paths are full paths.</summary>
/// <param name="Directory">The directory with <c>ca.crt</c> and the node's certificate.</param>
/// <param name="PublicCertificate">A certificate for the client ports; null to use the node's.</param>
/// <param name="PublicKey">Its private key; null when it is in the same file.</param>
internal sealed record TlsSettings(string Directory, string? PublicCertificate = null, string? PublicKey = null)
{
    internal const string DirectoryName = "Security:Certificates";

    private const string PublicCertificateName = "Security:PublicCertificate";
    private const string PublicKeyName = "Security:PublicKey";

    internal static IReadOnlyList<SettingDefinition> All { get; } =
    [
        new(DirectoryName, null, SettingRule.Text,
            "The directory with ca.crt and node.NAME.pem. It turns on TLS on all ports. Set it on all nodes or on none."),
        new(PublicCertificateName, null, SettingRule.Text,
            "A certificate with its intermediates (fullchain.pem) that the client ports present instead of the node's."),
        new(PublicKeyName, null, SettingRule.Text, "Its private key (privkey.pem); by default the key is in the same file."),
    ];

    internal NodeCertificateOptions For(string node) =>
        new(Directory, node) { PublicCertificate = PublicCertificate, PublicKey = PublicKey };

    internal static TlsSettings? Of(IReadOnlyDictionary<string, SettingValue> values)
    {
        return PathOf(DirectoryName) is { } directory ? new(directory, PathOf(PublicCertificateName), PathOf(PublicKeyName)) : null;

        string? PathOf(string name) => values.TryGetValue(name, out var value) ? Path.GetFullPath(value.Text) : null;
    }

    internal static IEnumerable<string> Faults(NodeSettings options, IReadOnlyDictionary<string, SettingValue> values, bool isEmbedded)
    {
        if (values.ContainsKey(PublicKeyName) && !values.ContainsKey(PublicCertificateName))
            yield return $"{PublicKeyName} needs {PublicCertificateName}. Set it, or remove the key.";
        if (values.ContainsKey(PublicCertificateName) && options.Tls is null)
            yield return $"{PublicCertificateName} needs {DirectoryName} for the connections between nodes. Add --certs DIR.";

        // An embedded node's URL belongs to the web server of its program.
        if (isEmbedded)
            yield break;
        var urls = options.Cluster.Members.Where(static member => member.Http.Length > 0)
            .Select(static member => (Setting: $"The Http of member {member.Name}", Url: new Uri(member.Http)))
            .Concat(options.Node.Join.Select(static url => (Setting: "Node:Join", Url: url)));
        foreach (var (setting, url) in urls)
        {
            if (options.Tls is null && url.Scheme == Uri.UriSchemeHttps)
                yield return $"{setting} is {url.OriginalString}, but TLS is off. Add --certs DIR, or use http://.";
            if (options.Tls is not null && url.Scheme == Uri.UriSchemeHttp)
                yield return $"{setting} is {url.OriginalString}, but {DirectoryName} turns on TLS on all ports. Use https://.";
        }
    }
}
