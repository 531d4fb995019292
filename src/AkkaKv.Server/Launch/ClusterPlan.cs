using System.Collections;
using System.Net;
using System.Net.Sockets;
using AkkaKv.Node.Settings;

namespace AkkaKv.Server.Launch;

/// <summary>One node of a local cluster: its addresses and the arguments that start it.</summary>
/// <param name="Name">The node's name.</param>
/// <param name="HttpPort">The HTTP port on loopback.</param>
/// <param name="PeerPort">The peer port on loopback.</param>
/// <param name="DataDirectory">The node's own directory.</param>
/// <param name="Arguments">The arguments that start it, with or without a launcher.</param>
internal sealed record PlannedNode(string Name, int HttpPort, int PeerPort, string DataDirectory, IReadOnlyList<string> Arguments)
{
    public Uri Url => new(UrlOf(HttpPort, Tls));

    /// <summary>The certificates; null without TLS.</summary>
    public TlsSettings? Tls { get; init; }

    /// <summary>The port for Redis clients on loopback; null for none.</summary>
    public int? RedisPort { get; init; }

    /// <summary>The port for memcached clients on loopback; null for none.</summary>
    public int? MemcachedPort { get; init; }

    /// <summary>Null without a port of its own as a Sentinel.</summary>
    public int? SentinelPort { get; init; }

    /// <summary>The cluster exists, and the node is no member yet.</summary>
    public bool Joins { get; init; }

    /// <inheritdoc cref="CommandLine.SharedSecrets"/>
    public IReadOnlyDictionary<string, string> Secrets { get; init; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>This process's variables with the secrets. A node refuses a setting that two of them spell differently.</summary>
    public Dictionary<string, string?> Variables() => Environment.GetEnvironmentVariables().Cast<DictionaryEntry>()
        .Select(static one => (Name: (string)one.Key, Value: (string?)one.Value))
        .Where(one => !Secrets.ContainsKey(one.Name.ToUpperInvariant()))
        .Concat(Secrets.Select(static one => (Name: one.Key, Value: (string?)one.Value)))
        .ToDictionary(static one => one.Name, static one => one.Value, StringComparer.Ordinal);

    public static string UrlOf(int port, TlsSettings? tls) => $"{(tls is null ? "http" : "https")}://127.0.0.1:{port}";
}

/// <summary>
/// Plans the nodes of a local cluster from the command line. Only <see cref="TakenPorts"/> and <see cref="FreeFrom"/> depend on
/// the machine.
/// </summary>
internal static class ClusterPlan
{
    /// <summary>Plans the nodes.</summary>
    public static IReadOnlyList<PlannedNode> Of(
        CommandLine line, OptionsResult configured, string? configFile, ExistingCluster? existing = null)
    {
        TlsSettings? tls = configured.Options!.Tls;
        string[] certs = tls is null ? [] : [$"--certs={tls.Directory}"];
        string[] members = [.. Enumerable.Range(0, line.Nodes).Select(index => MemberFlag(line, index, tls)
            + (configured.Options.Cluster.Datacenters is { } layout ? $",datacenter={layout.DatacenterAt(index)}" : ""))];
        var quorum = SmallQuorum(line.Nodes, configured);
        var loops = SharedCores(line.Nodes, configured);
        var memory = SharedMemory(line.Nodes, configured);
        return [.. Enumerable.Range(0, line.Nodes).Select(index =>
        {
            var name = $"node-{index + 1}";
            var data = Path.Combine(configured.Options!.Node.DataDirectory, name);
            string[] config = configFile is null ? [] : [$"--config={configFile}"];
            int? redisPort = line.RedisPort == 0 ? null : line.RedisPort + index;
            int? memcachedPort = line.MemcachedPort == 0 ? null : line.MemcachedPort + index;
            int? sentinelPort = line.SentinelPort == 0 ? null : line.SentinelPort + index;
            bool joins = existing?.Joiners.Contains(name) == true;
            string[] cluster = joins ? [members[index], $"--join={PlannedNode.UrlOf(line.HttpPort, tls)}"] : members;
            return new PlannedNode(
                name,
                line.HttpPort + index,
                line.PeerPort + index,
                data,
                [
                    $"--node={name}", $"--data={data}", .. cluster, .. config, .. certs, .. quorum, .. loops, .. memory,
                    .. ListenFlag("Node:RedisListen", redisPort), .. ListenFlag("Node:MemcachedListen", memcachedPort),
                    .. ListenFlag("Node:SentinelListen", sentinelPort),
                    .. IdSettings.LocalFlags(index, existing?.Founders ?? line.Nodes, configured),
                    .. SharedFlags(line, configured.Options.Akka, index),
                ])
            {
                Tls = tls,
                Secrets = line.SharedSecrets,
                Joins = joins,
                RedisPort = redisPort,
                MemcachedPort = memcachedPort,
                SentinelPort = sentinelPort,
            };
        })];
    }

    // A configured command port is that of the first node, and the others follow.
    private static IEnumerable<string> SharedFlags(CommandLine line, AkkaSettings akka, int index) => akka.CommandPort > 0
        ? line.Shared.Where(flag => !flag.StartsWith("--Akka:CommandPort=", StringComparison.OrdinalIgnoreCase))
            .Append($"--Akka:CommandPort={akka.CommandPort + index}")
        : line.Shared;

    private static string[] ListenFlag(string setting, int? port) => port is null ? [] : [$"--{setting}=127.0.0.1:{port}"];

    private static string MemberFlag(CommandLine line, int index, TlsSettings? tls) =>
        $"--member=name=node-{index + 1},endpoint=127.0.0.1:{line.PeerPort + index},http={PlannedNode.UrlOf(line.HttpPort + index, tls)}";

    /// <summary>The reasons why a local cluster cannot start with these settings.</summary>
    public static IReadOnlyList<string> Errors(CommandLine line, OptionsResult configured)
    {
        var errors = new List<string>();
        var options = configured.Options!;
        if (options.Cluster.Members.Count > 0)
        {
            string names = string.Join(", ", options.Cluster.Members.Select(member => member.Name));
            errors.Add($"Members are configured ({names}), but this process has no name. Add --node NAME.");
        }

        if (options.Cluster.N > line.Nodes && (options.Cluster.Datacenters is not null || !IsDefault(configured, "Cluster:N")))
            errors.Add(TooFewNodes("Cluster:N", options.Cluster.N, line.Nodes));
        foreach (var (bucket, quorum) in options.Buckets.Where(bucket => bucket.Value.N > line.Nodes))
            errors.Add(TooFewNodes($"Buckets:{bucket}:N", quorum.N, line.Nodes));
        if (Math.Abs(line.HttpPort - line.PeerPort) < line.Nodes)
        {
            errors.Add(
                $"--http-port and --peer-port must be at least {line.Nodes} apart, one port for each node; "
                + $"found {line.HttpPort} and {line.PeerPort}. Move one of them.");
        }

        errors.AddRange(IdSettings.LocalErrors(line.Nodes, configured));
        return errors;
    }

    private static string TooFewNodes(string setting, int? n, int nodes) =>
        $"{setting} must be at most the number of nodes; found N = {n} and --nodes {nodes}. Lower N or start more nodes.";

    /// <summary>The ports of the plan that other programs use.</summary>
    public static IReadOnlyList<TakenPort> TakenPorts(IEnumerable<PlannedNode> nodes) =>
        [.. nodes.SelectMany(node => PortsOf(node).Where(static port => port.Number is { } number && !IsFree(number))
            .Select(port => new TakenPort(port.Number!.Value, port.Flag, node.Name)))];

    private static (int? Number, string Flag)[] PortsOf(PlannedNode node) =>
    [
        (node.HttpPort, "--http-port"), (node.PeerPort, "--peer-port"), (node.RedisPort, "--redis-port"),
        (node.SentinelPort, "--sentinel-port"), (node.MemcachedPort, "--memcached-port"),
    ];

    /// <summary>The first port, in steps of ten, that begins a run of free ports.</summary>
    public static int FreeFrom(int first, int count)
    {
        for (var port = first; port + count <= IPEndPoint.MaxPort; port += 10)
        {
            if (Enumerable.Range(port, count).All(IsFree))
                return port;
        }

        return first;
    }

    /// <summary>Reduces the default quorums for fewer than three nodes. Explicit settings are not changed.</summary>
    private static List<string> SmallQuorum(int nodes, OptionsResult configured)
    {
        var flags = new List<string>();
        var cluster = configured.Options!.Cluster;
        foreach (var (name, value) in new[] { ("Cluster:N", cluster.N), ("Cluster:R", cluster.R), ("Cluster:W", cluster.W) })
        {
            if (value > nodes && IsDefault(configured, name))
                flags.Add($"--{name}={nodes}");
        }

        return flags;
    }

    /// <summary>Divides the cores among the nodes, because one loop for each core on each node would be slower.</summary>
    private static string[] SharedCores(int nodes, OptionsResult configured) => IsDefault(configured, "Node:Loops")
        ? [$"--Node:Loops={SocketThreads.LoopsOfEach(nodes)}"]
        : [];

    // On a large machine only the store's limit is divided. The others are constants there.
    private static string[] SharedMemory(int nodes, OptionsResult configured)
    {
        NodeBudget whole = NodeBudget.OfProcess;
        NodeBudget share = whole with { MemoryBytes = whole.MemoryBytes / nodes };
        return [.. NodeBudget.MemorySettings
            .Where(name => IsDefault(configured, name) && share.Of(name) < whole.Of(name))
            .Select(name => $"--{name}={share.Of(name)}")];
    }

    private static bool IsDefault(OptionsResult configured, string name) =>
        configured.Settings.Any(setting => setting.Name == name && setting.Origin == SettingOrigin.Default);

    private static bool IsFree(int port)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // The servers set this option too, so a port whose last connections are in TIME_WAIT is free.
            probe.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.ReuseAddress, optionValue: true);
            probe.Bind(new IPEndPoint(IPAddress.Loopback, port));
            probe.Listen(1);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
