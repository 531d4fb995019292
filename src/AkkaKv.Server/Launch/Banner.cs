using System.Text;
using AkkaKv.Node.Settings;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Server.Launch;

/// <summary>The texts that the launcher prints when the local cluster is ready, and when a node ends.</summary>
internal static class Banner
{
    // In Windows PowerShell, "curl" is another command.
    private static readonly string Curl = OperatingSystem.IsWindows() ? "curl.exe" : "curl";

    public static string Ready(IReadOnlyList<ChildNode> nodes, string dataDirectory)
    {
        var first = nodes[0].Plan.Url.ToString().TrimEnd('/');
        var last = nodes[^1].Plan.Url.ToString().TrimEnd('/');
        var (curl, akkakv, redisCli) = TlsFlags(nodes[0].Plan.Tls);
        var text = new StringBuilder();
        text.Append($"\nAkkaKv is ready: {nodes.Count} {(nodes.Count == 1 ? "node" : "nodes")}.\n\n");
        foreach (var node in nodes)
            text.Append($"  {node.Plan.Name}  {node.Plan.Url.ToString().TrimEnd('/')}  pid {node.Id}\n");
        text.Append($"\n  data  {dataDirectory}\n\nOpen the dashboard, which every node has: {first}/ui\n");
        text.Append("\nPut a value on one node and read it from another:\n\n");
        text.Append($"  {Curl}{curl} -i -X PUT -H 'Content-Type: text/plain' --data 'hello' {first}/kv/demo/greeting\n");
        text.Append($"  {Curl}{curl} -i {last}/kv/demo/greeting\n");
        (string install, string tool) = CommandLineOf(AppContext.BaseDirectory);
        text.Append($"\nOr use the command line, akkakv{install}\n");
        text.Append($"  {tool} get greeting --bucket demo --endpoint {last}{akkakv}\n");
        text.Append($"  {tool} status --endpoint {first}{akkakv}\n");
        if (nodes[0].Plan.RedisPort is { } redis)
        {
            text.Append($"\nOr any Redis client, at ports {redis} to {nodes[^1].Plan.RedisPort}:\n\n");
            text.Append($"  redis-cli{redisCli} -p {redis} incr visits\n");
        }

        if (nodes[0].Plan.MemcachedPort is { } memcached)
            text.Append($"\nOr a memcached client, at ports {memcached} to {nodes[^1].Plan.MemcachedPort}.\n");
        text.Append("\nStop with Ctrl-C.\n");
        return text.ToString();
    }

    /// <summary>How the user of a server in this directory gets the command line, and its name then.</summary>
    public static (string Install, string Tool) CommandLineOf(string serverDirectory)
    {
        for (string? folder = serverDirectory; folder is not null; folder = Path.GetDirectoryName(folder))
        {
            if (Directory.Exists(Path.Combine(folder, "src", "AkkaKv.Cli")))
                return (", from a checkout:\n\n  dotnet publish src/AkkaKv.Cli -o artifacts/cli", "artifacts/cli/akkakv");
        }

        return (", from the package AkkaKv.Cli:\n", "akkakv");
    }

    /// <summary>One line about the end of a node and its restart.</summary>
    /// <param name="node">The node.</param>
    /// <param name="exitCode">Its exit code.</param>
    /// <param name="restarts">Whether the launcher restarts nodes.</param>
    /// <param name="pause">The time until the restart; null for no restart.</param>
    public static string Ended(ChildNode node, int exitCode, bool restarts, TimeSpan? pause)
    {
        string ended = $"{node.Plan.Name} (pid {node.Id}) {SelfCommand.ExitText(exitCode)}.";
        if (pause is { } time)
            return $"{ended} It is restarted in {time.TotalSeconds:0} s.";
        return restarts
            ? $"{ended} It has ended {RestartPolicy.QuickEndsMax} times within {RestartPolicy.StableAfter.TotalSeconds:0} s of its start "
                + "and is not restarted again. Its log lines above show the reason."
            : ended;
    }

    /// <summary>The command that restarts a node.</summary>
    public static string HowToStart(string command, string[] secrets) =>
        $"To restart it, {(secrets is [] ? "" : $"set {string.Join(" and ", secrets)} and ")}run in another terminal:\n\n  {command}\n";

    // `akkakv cert init` has made the certificate of the user admin.
    private static (string Curl, string AkkaKv, string RedisCli) TlsFlags(TlsSettings? tls)
    {
        if (tls is null)
            return ("", "", "");
        var directory = new CertificateDirectory(tls.Directory, TimeProvider.System);
        (string authority, string admin) = (SelfCommand.Quote(directory.AuthorityPath), SelfCommand.Quote(directory.ClientPath("admin")));
        string both = $" --cacert {authority} --cert {admin}";
        // The authority publishes no list of revocations, which curl demands on Windows.
        string curl = OperatingSystem.IsWindows() ? " --ssl-no-revoke" + both : both;
        return (curl, $" --ca {authority} --cert {admin}", $" --tls{both} --key {admin}");
    }
}
