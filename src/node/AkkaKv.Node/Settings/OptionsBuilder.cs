using System.Globalization;
using System.Net;
using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Reaping;
using Microsoft.Extensions.Logging;

namespace AkkaKv.Node.Settings;

/// <summary>Makes the typed options from settings whose single values are valid, and checks settings that depend on each other.</summary>
/// <param name="isEmbedded">The node is part of another program, which has the web server.</param>
internal sealed class OptionsBuilder(IReadOnlyDictionary<string, SettingValue> values, List<string> errors, bool isEmbedded)
{
    private readonly MemberPattern? pattern = MemberPattern.Of(values);

    /// <summary>Makes the options, and adds errors for settings that contradict each other.</summary>
    public NodeSettings Build()
    {
        ClusterOptions cluster = values.Bind<ClusterOptions>("Cluster", except: "Datacenters") with
        {
            Members = pattern is null ? Members() : MembersOf(pattern),
        };
        var options = new NodeSettings
        {
            Cluster = DatacenterSettings.Apply(cluster, values),
            Node = Node(cluster.Members),
            Tls = TlsSettings.Of(values),
            Store = Store(),
            Limits = Limits(),
            Upkeep = Upkeep(),
            Metrics = values.Bind<MetricsOptions>("Metrics"),
            Ids = IdSettings.Of(values),
            Akka = AkkaSettings.Of(values),
            Security = SecuritySettings.Of(values, cluster),
            Buckets = Buckets(),
            Shared = SharedSettings.Of(values),
            LogLevel = values.Get<LogLevel>("Log:Level"),
        };
        errors.AddRange(OptionsChecks.Of(options));
        errors.AddRange(DatacenterSettings.Faults(options));
        errors.AddRange(TlsSettings.Faults(options, values, isEmbedded));
        errors.AddRange(IdSettings.Faults(options.Ids, values));
        errors.AddRange(SecuritySettings.Faults(options));
        return options;
    }

    private List<ClusterMember> Members()
    {
        var members = new List<ClusterMember>();
        var inOrder = Groups(SettingsCatalog.MembersPrefix)
            .OrderBy(group => group.Key.Length)
            .ThenBy(group => group.Key, StringComparer.Ordinal);
        foreach (var (index, parts) in inOrder)
        {
            if (parts.ContainsKey("Name") && parts.ContainsKey("Endpoint"))
                members.Add(values.Bind<ClusterMember>(SettingsCatalog.MembersPrefix + index));
            else
                errors.Add($"{SettingsCatalog.MembersPrefix}{index} must have a Name and an Endpoint; found "
                    + $"{string.Join(", ", parts.Keys)} ({parts.Values.First().Origin}).");
        }

        return members;
    }

    private List<ClusterMember> MembersOf(MemberPattern names) =>
        IsFounder ? [.. names.Founders.Select(names.MemberOf)] : [names.MemberOf(values["Node:Name"].Text)];

    private IPEndPoint? ClientListen(string setting, string launcherFlag)
    {
        if (Optional(setting) is not { } address)
            return null;
        if (isEmbedded || Optional("Node:Name") is null)
            errors.Add($"{setting} is a setting of a server with Node:Name. Remove it; a local cluster has {launcherFlag}.");
        return IPEndPoint.Parse(address);
    }

    private DnsEndPoint? Announced(IPEndPoint? listen, ClusterMember self, string? neededBy)
    {
        bool isWildcard = IPAddress.Any.Equals(listen?.Address) || IPAddress.IPv6Any.Equals(listen?.Address);
        if (listen is not null && (isWildcard ? HostPort(self.Http)?.Host : $"{listen.Address}") is { } host)
            return new DnsEndPoint(host, listen.Port);
        if (neededBy is not null)
            errors.Add($"{neededBy} needs an address that clients can reach. Set Node:RedisListen; a local cluster has --redis-port.");
        return null;
    }

    private LocalNodeOptions Node(IReadOnlyList<ClusterMember> members)
    {
        var name = Optional("Node:Name");
        var self = members.FirstOrDefault(member => member.Name == name);
        var redis = ClientListen("Node:RedisListen", "--redis-port");
        var sentinel = ClientListen("Node:SentinelListen", "--sentinel-port");
        bool isCluster = values.Get<bool>("Node:RedisCluster");
        string? neededBy = isCluster ? "Node:RedisCluster" : sentinel is null ? null : "Node:SentinelListen";
        DnsEndPoint? announced = self is null ? null : Announced(redis, self, neededBy);
        IReadOnlyList<Uri> founders = pattern?.FounderUrlsExcept(name) ?? [];
        string[] addresses = ["Join", "HttpListen", "PeerListen", "RedisListen", "SentinelListen", "MemcachedListen"];
        return values.Bind<LocalNodeOptions>("Node", except: addresses) with
        {
            DataDirectory = Path.GetFullPath(Optional("Node:DataDirectory") ?? (name is null ? "data" : Path.Combine("data", name))),
            Join = Optional("Node:Join") is { } urls ? [.. SettingRule.AsUrls(urls).OfType<Uri>()] : IsFounder ? [] : founders,
            PossibleMembers = IsFounder ? [.. founders, .. pattern?.FollowerUrls() ?? []] : [],
            HttpListen = self is null || isEmbedded
                ? null
                : Listen("Node:HttpListen", HostPort(self.Http), self.Http, $"the Http of member {name}"),
            RedisListen = redis,
            RedisClusterEndpoint = isCluster ? announced : null,
            RedisEndpoint = announced,
            SentinelListen = sentinel,
            MemcachedListen = ClientListen("Node:MemcachedListen", "--memcached-port"),
            PeerListen = self is null
                ? null
                : Listen("Node:PeerListen", SettingRule.Split(self.Endpoint), self.Endpoint, $"the Endpoint of member {name}"),
        };
    }

    private IPEndPoint? Listen(string setting, (string Host, int Port)? own, string? ownText, string ownName)
    {
        if (Optional(setting) is { } explicitly)
            return IPEndPoint.Parse(explicitly);
        if (own is not { } place)
        {
            errors.Add($"{ownName} or {setting} must be set, because this node needs an address to listen on.");
            return null;
        }

        if (string.Equals(place.Host, "localhost", StringComparison.OrdinalIgnoreCase))
            return new IPEndPoint(IPAddress.Loopback, place.Port);
        if (IPAddress.TryParse(place.Host, out var address))
            return new IPEndPoint(address, place.Port);
        errors.Add($"{ownName} is {ownText}, which is a name and not an address. Set the address to listen on with {setting}, as in "
            + $"0.0.0.0:{place.Port}.");
        return null;
    }

    private StoreSettings Store() => WithoutAuto().Bind<StoreSettings>("Store") with
    {
        EncryptionKeyFile = Optional("Store:EncryptionKeyFile") is { } keyFile ? Path.GetFullPath(keyFile) : null,
    };

    private LimitsOptions Limits() => WithoutAuto().Bind<LimitsOptions>("Limits") with { IsValueBytesAuto = IsValueBytesAuto };

    private bool IsValueBytesAuto => values["Limits:ValueBytesMax"].Text == NodeBudget.Auto;

    private int ValueBytesMax => IsValueBytesAuto ? NodeBudget.OfProcess.ValueBytesWithin(values) : values.Get<int>("Limits:ValueBytesMax");

    private Dictionary<string, SettingValue> WithoutAuto() => values.Values.ToDictionary(
        static value => value.Name,
        value => value.Text == NodeBudget.Auto && SettingsCatalog.Find(value.Name)?.Definition.Default == NodeBudget.Auto
            ? value with { Text = AutomaticValueOf(value.Name).ToString(CultureInfo.InvariantCulture) }
            : value,
        StringComparer.Ordinal);

    private long AutomaticValueOf(string name) => name switch
    {
        "Limits:ValueBytesMax" => ValueBytesMax,
        "Limits:RequestBytesInFlightMax" => Math.Max(ValueBytesMax, NodeBudget.OfProcess.Of(name)),
        _ => NodeBudget.OfProcess.Of(name),
    };

    private UpkeepOptions Upkeep() =>
        new(Membership(), Hints(), AntiEntropy(), Reaping(), values.Get<bool>("Tombstones:AllowShortGrace"));

    private MembershipOptions Membership() => UpkeepOptions.MembershipOf(
        Millis("Gossip:IntervalMillis"),
        Millis("Gossip:AcceptablePauseMillis"),
        values.Get<double>("Gossip:PhiThreshold"));

    private HintOptions Hints() => new()
    {
        BytesMax = AreHintsInDatabase && values["Hints:BytesMax"].Origin == SettingOrigin.Default
            ? NodeBudget.OfProcess.DatabaseHintBytes
            : values.Get<long>("Hints:BytesMax"),
        Lifetime = Seconds("Hints:LifetimeSeconds") is { Ticks: > 0 } lifetime ? lifetime : null,
        SpreadMax = Millis("Hints:SpreadMillis"),
        FarBytesPerSecondMax = values.Get<long>(DatacenterSettings.RepairRateName),
    };

    private AntiEntropyOptions AntiEntropy() => new()
    {
        Interval = Seconds("AntiEntropy:IntervalSeconds"),
        FarBytesPerSecondMax = values.Get<long>(DatacenterSettings.RepairRateName),
        Window = Optional("AntiEntropy:Window") is { } text && SettingRule.AsWindow(text) is var (from, to) ? new(from, to) : null,
    };

    // A grace that an operator has set also bounds the lifetimes of hints and of a dead key's request ids.
    private ReapOptions Reaping()
    {
        (TimeSpan? chosen, TimeSpan lowSpace) = (SecondsIfSet("Tombstones:GraceSeconds"), Seconds("Tombstones:LowSpaceGraceSeconds"));
        TimeSpan grace = chosen ?? ReapOptions.DefaultGraceOf(lowSpace);
        return ReapOptions.Default with
        {
            Grace = grace,
            ShortGrace = lowSpace,
            SweepInterval = SecondsIfSet("Tombstones:SweepIntervalSeconds") ?? ReapOptions.DefaultIntervalOf(grace),
            IdLifetimeMax = chosen ?? ReapOptions.Default.IdLifetimeMax,
        };
    }

    private TimeSpan? SecondsIfSet(string name) => values[name].Origin == SettingOrigin.Default ? null : Seconds(name);

    private Dictionary<string, BucketOptions> Buckets() => Groups(SettingsCatalog.BucketsPrefix).ToDictionary(
        static bucket => bucket.Key,
        bucket => new BucketOptions(Part(bucket.Value, "N"), Part(bucket.Value, "R"), Part(bucket.Value, "W"))
        {
            LastWriteWins = values.Get<bool>($"{SettingsCatalog.BucketsPrefix}{bucket.Key}:LastWriteWins"),
            WithoutMajority = values.Get<WithoutMajority?>($"{SettingsCatalog.BucketsPrefix}{bucket.Key}:WithoutMajority"),
        },
        StringComparer.Ordinal);

    // A name is the prefix, the name of its group, a colon and the name of the part.
    private Dictionary<string, Dictionary<string, SettingValue>> Groups(string prefix) => values.Values
        .Where(value => value.Name.StartsWith(prefix, StringComparison.Ordinal))
        .GroupBy(value => value.Name[prefix.Length..].Split(':')[0])
        .ToDictionary(group => group.Key, group => group.ToDictionary(value => value.Name.Split(':')[^1]));

    private static int? Part(Dictionary<string, SettingValue> parts, string name) =>
        parts.TryGetValue(name, out var value) ? Quorums.Parse(value.Text) : null;

    private static (string Host, int Port)? HostPort(string url) =>
        SettingRule.AsUrl(url) is { } parsed ? (parsed.Host.Trim('[', ']'), parsed.Port) : null;

    private bool IsFounder =>
        pattern is not null && Optional("Node:Join") is null && pattern.Founders.Contains(Optional("Node:Name"), StringComparer.Ordinal);

    private bool AreHintsInDatabase => !values["Akka:Hints"].Text.Equals("log", StringComparison.OrdinalIgnoreCase);

    private TimeSpan Millis(string name) => TimeSpan.FromMilliseconds(values.Get<int>(name));

    private TimeSpan Seconds(string name) => TimeSpan.FromSeconds(values.Get<int>(name));

    private string? Optional(string name) => values.TryGetValue(name, out var value) ? value.Text : null;
}
