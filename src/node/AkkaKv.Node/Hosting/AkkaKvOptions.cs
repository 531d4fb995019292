using Akka.Configuration;
using AkkaKv.Node.Events;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>The settings of AkkaKv in an actor system: those of docs/reference/configuration.md, checked in the same way.</summary>
public sealed record AkkaKvOptions
{
    private AkkaKvOptions(NodeSettings settings) => Settings = settings;

    /// <summary>All settings of the node.</summary>
    internal NodeSettings Settings { get; }

    /// <summary>Receives events for the operator; null writes them to the actor system's log.</summary>
    public Action<NodeEvent>? Log { get; init; }

    /// <summary>
    /// Keeps hints and shard state in a database; null takes that of <c>WithAkkaKvSql</c>, if the program has called it.
    /// </summary>
    public INodePersistence? Persistence { get; init; }

    /// <summary>Reads settings by their names with colons, as in <c>Node:Name</c>.</summary>
    /// <exception cref="AkkaKvConfigurationException">Names everything that is wrong.</exception>
    public static AkkaKvOptions Of(IEnumerable<KeyValuePair<string, string>> settings, string origin = "options")
    {
        ArgumentNullException.ThrowIfNull(settings);
        return Read(
            settings.Select(setting => new SettingValue(setting.Key, setting.Value, new SettingOrigin(SettingSource.File, origin))));
    }

    /// <summary>Uses settings that were read before, as by AkkaKv's server.</summary>
    /// <exception cref="AkkaKvConfigurationException">The node has no name.</exception>
    internal static AkkaKvOptions Of(NodeSettings settings)
    {
        ArgumentNullException.ThrowIfNull(settings);
        return settings.Node.Name is null
            ? throw new AkkaKvConfigurationException(["Node:Name must be the name of this node; found none. Set it."])
            : new AkkaKvOptions(settings);
    }

    /// <summary>
    /// Reads the section <c>akkakv</c> of an actor system's HOCON: <c>akkakv.node.data-directory</c> is <c>Node:DataDirectory</c>.
    /// See <c>hocon/node.conf</c>.
    /// </summary>
    /// <exception cref="AkkaKvConfigurationException">Names everything that is wrong.</exception>
    public static AkkaKvOptions FromHocon(Config config)
    {
        ArgumentNullException.ThrowIfNull(config);
        return Read(HoconSettings.Of(config));
    }

    /// <summary>The name and the endpoint are those of a local cluster's first node. It listens there once it grows.</summary>
    internal static AkkaKvOptions OfSingleNode(string dataDirectory, IReadOnlyDictionary<string, string>? further)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(dataDirectory);
        var node = new AkkaKvNodeOptions
        {
            DataDirectory = dataDirectory,
            Endpoint = "127.0.0.1:7101",
            Bootstrap = true,
            N = 1,
            R = 1,
            W = 1,
            MemberEvents = MemberEventMode.Ignore,
            Settings = { ["Node:Name"] = "node-1", ["Akka:Sharding"] = "false", ["Akka:ClusterClients"] = "false" },
        };
        foreach ((string name, string value) in further ?? new Dictionary<string, string>())
            node.Settings[name] = value;
        node.NodeName = node.Settings["Node:Name"];
        AkkaKvOptions read = node.Build(system: null);
        return read.Settings is { Cluster.N: 1, Akka.Join: false }
            ? new AkkaKvOptions(read.Settings with { IsSingle = true })
            : throw new AkkaKvConfigurationException(["A single node takes neither Cluster:N nor Akka:Join. A cluster needs WithAkkaKv."]);
    }

    private static AkkaKvOptions Read(IEnumerable<SettingValue> settings)
    {
        OptionsResult result = OptionsReader.Read(settings, [], isEmbedded: true);
        return result.Options is { } options
            ? Of(options)
            : throw new AkkaKvConfigurationException(result.Errors);
    }
}

/// <summary>The settings are invalid.</summary>
public sealed class AkkaKvConfigurationException(IReadOnlyList<string> reasons)
    : Exception(
        $"AkkaKv's configuration has {reasons.Count} {(reasons.Count == 1 ? "error" : "errors")}:\n  - {string.Join("\n  - ", reasons)}")
{
    /// <summary>All errors, each with what was required, what was found, and what to do.</summary>
    public IReadOnlyList<string> Reasons => reasons;
}
