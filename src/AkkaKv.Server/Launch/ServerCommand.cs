using System.CommandLine;
using AkkaKv.Arguments;

namespace AkkaKv.Server.Launch;

/// <summary>The options and commands of the server, as the parser knows them.</summary>
internal sealed class ServerCommand
{
    /// <summary>The hidden option for any setting, which <see cref="SettingArguments"/> adds.</summary>
    public const string SetName = "--set";

    private readonly Command show = new("show", "Print every setting with its value and its origin.");

    public ServerCommand() => Root = BuildRoot();

    public RootCommand Root { get; }

    public Option<long> Nodes { get; } = CheckedOption.Whole("--nodes", "K", "Local cluster: the number of nodes, 1 to 9.", 1, 9, 3);

    public Option<string?> Datacenters { get; } = CheckedOption.Text(
        "--datacenters", "east=3,west=2", "Local cluster: datacenters with these replicas, and a node for each replica.");

    public Option<long> HttpPort { get; } =
        CheckedOption.Whole("--http-port", "PORT", "Local cluster: the HTTP port of the first node; the others follow.", 1, 65_527, 7001);

    public Option<long> PeerPort { get; } =
        CheckedOption.Whole("--peer-port", "PORT", "Local cluster: the peer port of the first node; the others follow.", 1, 65_527, 7101);

    public Option<long> RedisPort { get; } = ClientPort("--redis-port", "Redis");

    public Option<long> SentinelPort { get; } = ClientPort("--sentinel-port", "Redis Sentinel");

    public Option<long> MemcachedPort { get; } = ClientPort("--memcached-port", "memcached");

    public Option<bool> Restart { get; } = CheckedOption.Flag("--restart", "Local cluster: restart a node that ends.");

    public Option<string?> Node { get; } =
        CheckedOption.Text("--node", "NAME", "Run this one member of a configured cluster instead of a local cluster.");

    public Option<string[]?> Member { get; } = new("--member")
    {
        Description = "A member of the cluster; repeat it for each.",
        HelpName = "name=…,endpoint=HOST:PORT,http=URL[,zone=…][,weight=…][,datacenter=…]",
    };

    public Option<string?> Data { get; } =
        CheckedOption.Text("--data", "DIR", "The data directory. Default: data/NAME, and data for a local cluster.");

    public Option<string?> Certs { get; } =
        CheckedOption.Text("--certs", "DIR", "Use TLS on all ports, with the certificates that `akkakv cert` made in this directory.");

    public Option<bool> Insecure { get; } =
        CheckedOption.Flag("--insecure", "Listen on addresses other than loopback without TLS or logins.");

    public Option<bool> Bootstrap { get; } =
        CheckedOption.Flag("--bootstrap", "With --node: found a new cluster of this node alone; others join it.");

    public Option<string?> Join { get; } = CheckedOption.Text(
        "--join", "URL[,URL…]", "With --node: join a running cluster; --member lists only this node.");

    public Option<bool> LeaveOnStop { get; } =
        CheckedOption.Flag("--leave-on-stop", "With --node: on SIGTERM leave the cluster permanently, then end.");

    public Option<bool> RepairDamaged { get; } =
        CheckedOption.Flag("--repair-damaged", "If a node's log is too damaged to open, set it aside and refill the node from the others.");

    public Option<string?> Config { get; } =
        CheckedOption.Text("--config", "FILE", "The configuration file. Default: appsettings.json, if it exists.");

    public Option<bool> ExitWithParent { get; } = CheckedOption.Flag("--exit-with-parent", "End when standard input ends.");

    public Option<bool> Changed { get; } = CheckedOption.Flag("--changed", "Print only the settings that differ from their defaults.");

    public Option<string[]?> Set { get; } = new(SetName) { Description = "Any setting.", HelpName = "Section:Name=VALUE" };

    /// <summary>Whether the parsed command is <c>config show</c>.</summary>
    public bool IsShow(ParseResult parse) => parse.CommandResult.Command == show;

    private RootCommand BuildRoot()
    {
        var root = new RootCommand(HelpText.Description);
        foreach (Option option in All())
        {
            option.Recursive = true;
            root.Options.Add(option);
        }

        Set.Hidden = true;
        ExitWithParent.Hidden = true;
        var config = new Command("config", "Show the configuration.");
        show.Options.Add(Changed);
        config.Subcommands.Add(show);
        root.Subcommands.Add(config);
        root.SetAction(_ => 0);
        show.SetAction(_ => 0);
        return root;
    }

    private Option[] All() =>
    [
        Nodes, HttpPort, PeerPort, RedisPort, SentinelPort, MemcachedPort, Restart,
        Node, Member, Data, Bootstrap, Join, LeaveOnStop, RepairDamaged,
        Datacenters, Certs, Insecure, Config, ExitWithParent, Set,
    ];

    private static Option<long> ClientPort(string name, string protocol) => CheckedOption.Whole(
        name, "PORT", $"Local cluster: the {protocol} port of the first node; the others follow. 0 for none.", 0, 65_527, 0);
}
