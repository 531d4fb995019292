using System.CommandLine;
using AkkaKv.Api;
using AkkaKv.Arguments;

namespace AkkaKv.Cli.Shell;

/// <summary>The addresses, the zone and the weight of a member that joins.</summary>
internal sealed class MemberFlags
{
    // Not --endpoint, because that option names the node to which the request goes.
    private readonly Option<string?> _peer = new("--peer") { Description = "Where the other nodes reach it.", HelpName = "HOST:PORT" };
    private readonly Option<string> _http = CheckedOption.Value("--http", "URL", "Where clients reach it.", "");
    private readonly Option<string> _zone = CheckedOption.Value("--zone", "NAME", "Its failure zone.", "");
    private readonly Option<double> _weight = new("--weight")
    {
        Description = "Its share of the data relative to the others.",
        DefaultValueFactory = _ => 1,
    };

    public Option<string?> Datacenter { get; } = new("--datacenter") { Description = "Its datacenter.", HelpName = "NAME" };

    /// <summary>Only the options for the addresses.</summary>
    public Symbol[] Addresses => [_peer, _http];

    public Symbol[] All => [.. Addresses, _zone, Datacenter, _weight];

    public ClusterMember ReadAddresses(ParseResult parse, string name, bool required)
    {
        if (required && parse.GetValue(_peer) is not { Length: > 0 })
            throw new UsageException($"--peer must be the new address of {name} for the other nodes: write --peer HOST:PORT");
        return new ClusterMember(name, parse.GetValue(_peer) ?? "", parse.GetRequiredValue(_http));
    }

    public ClusterMember Read(ParseResult parse, string name, bool required)
    {
        if (required && parse.GetValue(_peer) is not { Length: > 0 })
            throw new UsageException($"--peer must be the address of {name} for the other nodes: write --peer HOST:PORT. Or start the node "
                + "with --join, which stages the join itself");
        return new ClusterMember(
            name,
            parse.GetValue(_peer) ?? "",
            parse.GetRequiredValue(_http),
            parse.GetRequiredValue(_weight),
            parse.GetRequiredValue(_zone))
        {
            Datacenter = parse.GetValue(Datacenter),
        };
    }
}
