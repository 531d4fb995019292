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
        var cluster = new ClusterOptions
        {
            Name = values["Cluster:Name"].Text,
            Partitions = Number("Cluster:Partitions"),
            N = Number("Cluster:N"),
            R = Number("Cluster:R"),
            W = Number("Cluster:W"),
            WithoutMajority = ChoiceOf(Optional("Cluster:WithoutMajority")),
            ContextSecret = Optional(SettingsCatalog.ContextSecret),
            FormatLevelMax = Optional("Cluster:FormatLevelMax") is null ? null : Number("Cluster:FormatLevelMax"),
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
            Metrics = new MetricsOptions
            {
                OtlpEndpoint = Optional("Metrics:OtlpEndpoint") is { } url ? new Uri(url) : null,
                OtlpInterval = Millis("Metrics:OtlpIntervalMillis"),
                OtlpTracesPerMillion = Optional("Metrics:OtlpTracesPerMillion") is null ? null : Number("Metrics:OtlpTracesPerMillion"),
            },
            Ids = IdSettings.Of(values),
            Akka = AkkaSettings.Of(values),
            Security = SecuritySettings.Of(values, cluster),
            Buckets = Buckets(),
            LogLevel = Enum.Parse<LogLevel>(values["Log:Level"].Text, ignoreCase: true),
        };
        errors.AddRange(OptionsChecks.Of(options));
        errors.AddRange(DatacenterSettings.Faults(options));
        errors.AddRange(TlsSettings.Faults(options, values, isEmbedded));
        errors.AddRange(IdSettings.Faults(options.Ids, values));
        errors.AddRange(SecuritySettings.Faults(options));
        return options;
    }

    private List<MemberOptions> Members()
    {
        var members = new List<MemberOptions>();
        var inOrder = Groups(SettingsCatalog.MembersPrefix)
            .OrderBy(group => group.Key.Length)
            .ThenBy(group => group.Key, StringComparer.Ordinal);
        foreach (var (index, parts) in inOrder)
        {
            if (!parts.TryGetValue("Name", out var name) || !parts.TryGetValue("Endpoint", out var endpoint))
            {
                errors.Add($"{SettingsCatalog.MembersPrefix}{index} must have a Name and an Endpoint; found "
                    + $"{string.Join(", ", parts.Keys)} ({parts.Values.First().Origin}).");
                continue;
            }

            members.Add(new MemberOptions
            {
                Name = name.Text,
                Endpoint = endpoint.Text,
                Http = parts.GetValueOrDefault("Http")?.Text,
                Zone = parts.GetValueOrDefault("Zone")?.Text ?? "",
                Datacenter = parts.GetValueOrDefault("Datacenter")?.Text,
                Weight = double.Parse(parts.GetValueOrDefault("Weight")?.Text ?? "1", CultureInfo.InvariantCulture),
            });
        }

        return members;
    }

    private List<MemberOptions> MembersOf(MemberPattern names) =>
        IsFounder ? [.. names.Founders.Select(names.MemberOf)] : [names.MemberOf(values["Node:Name"].Text)];

    private IPEndPoint? ClientListen(string setting, string launcherFlag)
    {
        if (Optional(setting) is not { } address)
            return null;
        if (isEmbedded || Optional("Node:Name") is null)
            errors.Add($"{setting} is a setting of a server with Node:Name. Remove it; a local cluster has {launcherFlag}.");
        return IPEndPoint.Parse(address);
    }

    private DnsEndPoint? Announced(IPEndPoint? listen, MemberOptions self, string? neededBy)
    {
        bool isWildcard = IPAddress.Any.Equals(listen?.Address) || IPAddress.IPv6Any.Equals(listen?.Address);
        if (listen is not null && (isWildcard ? HostPort(self.Http)?.Host : $"{listen.Address}") is { } host)
            return new DnsEndPoint(host, listen.Port);
        if (neededBy is not null)
            errors.Add($"{neededBy} needs an address that clients can reach. Set Node:RedisListen; a local cluster has --redis-port.");
        return null;
    }

    private LocalNodeOptions Node(IReadOnlyList<MemberOptions> members)
    {
        var name = Optional("Node:Name");
        var self = members.FirstOrDefault(member => member.Name == name);
        var redis = ClientListen("Node:RedisListen", "--redis-port");
        var sentinel = ClientListen("Node:SentinelListen", "--sentinel-port");
        bool isCluster = bool.Parse(values["Node:RedisCluster"].Text);
        string? neededBy = isCluster ? "Node:RedisCluster" : sentinel is null ? null : "Node:SentinelListen";
        DnsEndPoint? announced = self is null ? null : Announced(redis, self, neededBy);
        IReadOnlyList<Uri> founders = pattern?.FounderUrlsExcept(name) ?? [];
        return new LocalNodeOptions
        {
            Name = name,
            DataDirectory = Path.GetFullPath(Optional("Node:DataDirectory") ?? (name is null ? "data" : Path.Combine("data", name))),
            Loops = Number("Node:Loops"),
            Bootstrap = bool.Parse(values["Node:Bootstrap"].Text),
            Join = Optional("Node:Join") is { } urls ? [.. SettingRule.AsUrls(urls).OfType<Uri>()] : IsFounder ? [] : founders,
            PossibleMembers = IsFounder ? [.. founders, .. pattern?.FollowerUrls() ?? []] : [],
            Zone = values["Node:Zone"].Text,
            LeaveOnStop = bool.Parse(values["Node:LeaveOnStop"].Text),
            HttpListen = self is null || isEmbedded
                ? null
                : Listen("Node:HttpListen", HostPort(self.Http), self.Http, $"the Http of member {name}"),
            RedisListen = redis,
            CommandsNeedMajority = bool.Parse(values["Node:CommandsNeedMajority"].Text),
            RedisClusterEndpoint = isCluster ? announced : null,
            RedisEndpoint = announced,
            RedisVersion = values["Node:RedisVersion"].Text,
            SentinelListen = sentinel,
            SentinelNames = values["Node:SentinelNames"].Text,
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

    private StoreSettings Store() => new()
    {
        Kind = Enum.Parse<StoreKind>(values["Store:Kind"].Text, ignoreCase: true),
        Durability = Enum.Parse<StoreDurability>(values["Store:Durability"].Text, ignoreCase: true),
        SyncIntervalMillis = Number("Store:SyncIntervalMillis"),
        SegmentBytes = Number("Store:SegmentBytes"),
        BytesMax = Long("Store:BytesMax"),
        MemoryBytesMax = LongOrAuto("Store:MemoryBytesMax"),
        Evicts = string.Equals(values["Store:Eviction"].Text, "lru", StringComparison.OrdinalIgnoreCase),
        Compaction = bool.Parse(values["Store:Compaction"].Text),
        ScrubIntervalHours = Long("Store:ScrubIntervalHours"),
        PurgeIntervalHours = Long("Store:PurgeIntervalHours"),
        RepairDamaged = bool.Parse(values["Store:RepairDamaged"].Text),
        EncryptionKeyFile = Optional("Store:EncryptionKeyFile") is { } keyFile ? Path.GetFullPath(keyFile) : null,
    };

    private LimitsOptions Limits() => new()
    {
        KeyBytesMax = Number("Limits:KeyBytesMax"),
        ValueBytesMax = ValueBytesMax(),
        IsValueBytesAuto = IsValueBytesAuto(),
        SiblingsWarn = Number("Limits:SiblingsWarn"),
        SiblingsMax = Number("Limits:SiblingsMax"),
        RequestTimeoutMillis = Number("Limits:RequestTimeoutMillis"),
        RequestsInFlightMax = (int)LongOrAuto("Limits:RequestsInFlightMax"),
        RequestBytesInFlightMax = LongOrAuto("Limits:RequestBytesInFlightMax", ValueBytesMax()),
        ResponseBytesInFlightMax = LongOrAuto("Limits:ResponseBytesInFlightMax"),
        ConnectionsMax = (int)LongOrAuto("Limits:ConnectionsMax"),
        RequestsPerLoopMax = Number("Limits:RequestsPerLoopMax"),
        ScriptTimeoutMillis = Number("Limits:ScriptTimeoutMillis"),
    };

    private bool IsValueBytesAuto() => values["Limits:ValueBytesMax"].Text == NodeBudget.Auto;

    private int ValueBytesMax() => IsValueBytesAuto() ? NodeBudget.OfProcess.ValueBytesWithin(values) : Number("Limits:ValueBytesMax");

    private UpkeepOptions Upkeep() =>
        new(Membership(), Hints(), AntiEntropy(), Reaping(), bool.Parse(values["Tombstones:AllowShortGrace"].Text));

    private MembershipOptions Membership() => UpkeepOptions.MembershipOf(
        Millis("Gossip:IntervalMillis"),
        Millis("Gossip:AcceptablePauseMillis"),
        double.Parse(values["Gossip:PhiThreshold"].Text, CultureInfo.InvariantCulture));

    private HintOptions Hints() => new()
    {
        BytesMax = AreHintsInDatabase && values["Hints:BytesMax"].Origin == SettingOrigin.Default
            ? NodeBudget.OfProcess.DatabaseHintBytes
            : Long("Hints:BytesMax"),
        Lifetime = Seconds("Hints:LifetimeSeconds") is { Ticks: > 0 } lifetime ? lifetime : null,
        SpreadMax = Millis("Hints:SpreadMillis"),
        FarBytesPerSecondMax = Long(DatacenterSettings.RepairRateName),
    };

    private AntiEntropyOptions AntiEntropy() => new()
    {
        Interval = Seconds("AntiEntropy:IntervalSeconds"),
        FarBytesPerSecondMax = Long(DatacenterSettings.RepairRateName),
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

    private Dictionary<string, BucketOptions> Buckets()
    {
        var buckets = new Dictionary<string, BucketOptions>(StringComparer.Ordinal);
        foreach (var (bucket, parts) in Groups(SettingsCatalog.BucketsPrefix))
        {
            bool lastWriteWins = parts.TryGetValue("LastWriteWins", out var value) && bool.Parse(value.Text);
            buckets[bucket] = new BucketOptions(Part(parts, "N"), Part(parts, "R"), Part(parts, "W"), lastWriteWins)
            {
                WithoutMajority = ChoiceOf(parts.GetValueOrDefault("WithoutMajority")?.Text),
            };
        }

        return buckets;
    }

    private static WithoutMajority? ChoiceOf(string? text) => text is null ? null : Enum.Parse<WithoutMajority>(text, ignoreCase: true);

    // A name is the prefix, the name of its group, a colon and the name of the part.
    private Dictionary<string, Dictionary<string, SettingValue>> Groups(string prefix) => values.Values
        .Where(value => value.Name.StartsWith(prefix, StringComparison.Ordinal))
        .GroupBy(value => value.Name[prefix.Length..].Split(':')[0])
        .ToDictionary(group => group.Key, group => group.ToDictionary(value => value.Name.Split(':')[^1]));

    private static int? Part(Dictionary<string, SettingValue> parts, string name) =>
        parts.TryGetValue(name, out var value) ? Quorums.Parse(value.Text) : null;

    private static (string Host, int Port)? HostPort(string? url) =>
        url is not null && SettingRule.AsUrl(url) is { } parsed ? (parsed.Host.Trim('[', ']'), parsed.Port) : null;

    private bool IsFounder =>
        pattern is not null && Optional("Node:Join") is null && pattern.Founders.Contains(Optional("Node:Name"), StringComparer.Ordinal);

    private bool AreHintsInDatabase => !values["Akka:Hints"].Text.Equals("log", StringComparison.OrdinalIgnoreCase);

    private int Number(string name) => int.Parse(values[name].Text, CultureInfo.InvariantCulture);

    private long Long(string name) => long.Parse(values[name].Text, CultureInfo.InvariantCulture);

    private long LongOrAuto(string name, long autoMin = 0) =>
        values[name].Text == NodeBudget.Auto ? Math.Max(autoMin, NodeBudget.OfProcess.Of(name)) : Long(name);

    private TimeSpan Millis(string name) => TimeSpan.FromMilliseconds(Number(name));

    private TimeSpan Seconds(string name) => TimeSpan.FromSeconds(Number(name));

    private string? Optional(string name) => values.TryGetValue(name, out var value) ? value.Text : null;
}
