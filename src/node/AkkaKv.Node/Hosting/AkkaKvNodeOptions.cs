using System.Globalization;
using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Node.Settings;

namespace AkkaKv.Node.Hosting;

/// <summary>
/// A node in a program's actor system, typed. A property that is null leaves the default; every other setting of
/// docs/reference/configuration.md goes into <see cref="Settings"/> by its name.
/// </summary>
public sealed class AkkaKvNodeOptions
{
    private readonly List<AkkaKvMember> _members = [];

    /// <summary>The node's name, unique in the cluster. Required.</summary>
    public string? NodeName { get; set; }

    /// <summary>The node's directory; null is <c>data/NAME</c> below the current directory.</summary>
    public string? DataDirectory { get; set; }

    /// <summary>The name of AkkaKv's cluster, the same on every member; null is <c>akkakv</c>.</summary>
    public string? ClusterName { get; set; }

    /// <summary>Q of the ring, a power of two, fixed for the cluster's life; null is 256.</summary>
    public int? Partitions { get; set; }

    /// <summary>Replicas of each key; null is 3.</summary>
    public int? N { get; set; }

    /// <summary>Replies that a read waits for; null is 2.</summary>
    public int? R { get; set; }

    /// <summary>Acknowledgements that a write waits for; null is 2.</summary>
    public int? W { get; set; }

    /// <summary>Event loops, each a thread; null is 1, so that the program's own actors have the other cores.</summary>
    public int? Loops { get; set; }

    /// <summary>
    /// Where the other nodes reach this one, <c>host:port</c>; null is the public host of Akka.Remote, at
    /// 100 past its port.
    /// </summary>
    public string? Endpoint { get; set; }

    /// <summary>The URL at which clients reach the node's HTTP API; null for none.</summary>
    public string? Http { get; set; }

    /// <summary>The node's failure zone; empty for none.</summary>
    public string Zone { get; set; } = "";

    /// <summary>The node's datacenter; null for none. Founders also need the setting <c>Cluster:Datacenters</c>.</summary>
    public string? Datacenter { get; set; }

    /// <summary>The members that found the cluster, this node among them or not. The same on every member.</summary>
    public IList<AkkaKvMember> Members => _members;

    /// <summary>The node asks the members of the Akka cluster to be admitted, when its directory is empty.</summary>
    public bool Join { get; set; }

    /// <summary>With an empty directory, the node founds the store, unless it finds one in the Akka cluster.</summary>
    /// <remarks>With <see cref="Join"/> too, all processes can have it: a seed founds only when every seed says that it has none.</remarks>
    public bool Bootstrap { get; set; }

    /// <summary>Effect of the Akka cluster's member events on the topology; null is <see cref="MemberEventMode.Stage"/>.</summary>
    public MemberEventMode? MemberEvents { get; set; }

    /// <summary>The store of the hints; null is <see cref="HintKeeping.Log"/>. The others need <c>WithAkkaKvSql</c>.</summary>
    public HintKeeping? Hints { get; set; }

    /// <summary>The connection string of the hints' database; null is a file of SQLite in the node's directory.</summary>
    public string? HintDatabase { get; set; }

    /// <summary>
    /// The store of the state of AkkaKv's shards; null is <see cref="ShardStateStore.DData"/>. The others need <c>WithAkkaKvSql</c>.
    /// </summary>
    public ShardStateStore? ShardState { get; set; }

    /// <summary>
    /// The connection string of the shard state's database, which all members reach; null is a file of SQLite in the node's directory.
    /// </summary>
    public string? ShardDatabase { get; set; }

    /// <summary>Other settings by their names with colons, such as <c>Limits:ValueBytesMax</c>.</summary>
    public IDictionary<string, string> Settings { get; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>The settings as text, complete once the actor system is known.</summary>
    /// <exception cref="AkkaKvConfigurationException">A property is missing, or the endpoint cannot be found out.</exception>
    /// <param name="system">May be null if the node's endpoint is set.</param>
    internal AkkaKvOptions Build(ActorSystem? system)
    {
        string name = NodeName ?? throw new AkkaKvConfigurationException(["NodeName must be the name of this node; found none. Set it."]);
        var settings = new Dictionary<string, string>(Settings, StringComparer.OrdinalIgnoreCase) { ["Node:Name"] = name };
        Set(settings, "Node:DataDirectory", DataDirectory);
        Set(settings, "Cluster:Name", ClusterName);
        Set(settings, "Cluster:Partitions", Text(Partitions));
        Set(settings, "Cluster:N", Text(N));
        Set(settings, "Cluster:R", Text(R));
        Set(settings, "Cluster:W", Text(W));
        Set(settings, "Node:Loops", Text(Loops ?? 1));
        Set(settings, "Node:Bootstrap", Bootstrap ? "true" : null);
        Set(settings, "Akka:Join", Join ? "true" : null);
        Set(settings, "Akka:MemberEvents", MemberEvents?.ToString().ToLowerInvariant());
        Set(settings, "Akka:Hints", Hints?.ToString().ToLowerInvariant());
        Set(settings, "Akka:HintDatabase", HintDatabase);
        Set(settings, "Akka:ShardState", ShardState?.ToString().ToLowerInvariant());
        Set(settings, "Akka:ShardDatabase", ShardDatabase);
        AddMembers(settings, name, system);
        return AkkaKvOptions.Of(settings, "AkkaKvNodeOptions");
    }

    /// <summary>The node's datacenter before the actor system exists. Null also for an invalid name, which the start reports.</summary>
    internal string? OwnDatacenter()
    {
        string? listed = Settings.FirstOrDefault(setting => IsMemberName(setting.Key) && setting.Value == NodeName).Key;
        string? name = listed is not null
            ? Settings.TryGetValue(listed[..^"Name".Length] + "Datacenter", out string? found) ? found : null
            : _members.Find(member => member.Name == NodeName) is { } own ? own.Datacenter : Datacenter;
        return name is not null && DatacenterLayout.IsName(name) ? name : null;
    }

    // Behind those that the settings list by their names; this node itself where nothing lists it.
    private void AddMembers(Dictionary<string, string> settings, string name, ActorSystem? system)
    {
        string[] listed = [.. settings.Where(setting => IsMemberName(setting.Key)).Select(setting => setting.Value)];
        var members = new List<AkkaKvMember>(_members);
        if (!listed.Contains(name, StringComparer.Ordinal) && members.All(member => member.Name != name))
            members.Add(new AkkaKvMember(name, Endpoint ?? EndpointOf(system!)) { Http = Http, Zone = Zone, Datacenter = Datacenter });
        for (int index = 0; index < members.Count; index++)
            members[index].AddTo(settings, listed.Length + index);
    }

    private static bool IsMemberName(string setting) =>
        setting.StartsWith(SettingsCatalog.MembersPrefix, StringComparison.OrdinalIgnoreCase)
        && setting.EndsWith(":Name", StringComparison.OrdinalIgnoreCase);

    // A port that Akka.Remote takes at the start is known only now, when it has it.
    private static string EndpointOf(ActorSystem system)
    {
        Config config = system.Settings.Config;
        Akka.Actor.Address own = ((ExtendedActorSystem)system).Provider.DefaultAddress;
        bool isEphemeral = config.GetInt("akka.remote.dot-netty.tcp.port", 0) == 0;
        return own is { Host: { Length: > 0 } host, Port: { } port } && !isEphemeral
            ? string.Create(CultureInfo.InvariantCulture, $"{host}:{port + NodeSettings.AkkaPortOffset}")
            : throw new AkkaKvConfigurationException(
                ["Endpoint must be where the other nodes reach this one, host:port, because Akka.Remote has no fixed port; found "
                    + "none. Set it."]);
    }

    // A setting that the program names itself wins over a property.
    private static void Set(Dictionary<string, string> settings, string name, string? value)
    {
        if (value is not null)
            settings.TryAdd(name, value);
    }

    private static string? Text(int? value) => value?.ToString(CultureInfo.InvariantCulture);
}

/// <summary>A member of the cluster as the settings list it.</summary>
/// <param name="Name">Unique in the cluster.</param>
/// <param name="Endpoint">The address at which the other nodes reach it, <c>host:port</c>.</param>
public sealed record AkkaKvMember(string Name, string Endpoint)
{
    /// <summary>The URL at which clients reach it; null when only the member itself has to know.</summary>
    public string? Http { get; init; }

    /// <summary>Its failure zone; empty for none.</summary>
    public string Zone { get; init; } = "";

    /// <summary>Its datacenter; null for none.</summary>
    public string? Datacenter { get; init; }

    /// <summary>Its share of the data relative to the others.</summary>
    public double Weight { get; init; } = 1;

    internal void AddTo(Dictionary<string, string> settings, int index)
    {
        string at = string.Create(CultureInfo.InvariantCulture, $"Cluster:Members:{index}:");
        settings[at + "Name"] = Name;
        settings[at + "Endpoint"] = Endpoint;
        if (Http is not null)
            settings[at + "Http"] = Http;
        settings[at + "Zone"] = Zone;
        if (Datacenter is not null)
            settings[at + "Datacenter"] = Datacenter;
        settings[at + "Weight"] = Weight.ToString(CultureInfo.InvariantCulture);
    }
}
