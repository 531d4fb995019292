using System.CommandLine;
using AkkaKv.Api;

namespace AkkaKv.Cli.Shell;

/// <summary>The addresses, the zone and the weight of a member that joins.</summary>
internal sealed class MemberFlags
{
    // Not --endpoint, because that option names the node to which the request goes.
    private readonly Option<string?> _peer = new("--peer") { Description = "Where the other nodes reach it.", HelpName = "HOST:PORT" };
    private readonly Option<string> _http = new("--http")
    {
        Description = "Where clients reach it.",
        HelpName = "URL",
        DefaultValueFactory = _ => "",
    };
    private readonly Option<string> _zone = new("--zone")
    {
        Description = "Its failure zone.",
        HelpName = "NAME",
        DefaultValueFactory = _ => "",
    };
    private readonly Option<double> _weight = new("--weight")
    {
        Description = "Its share of the data relative to the others.",
        DefaultValueFactory = _ => 1,
    };

    public Option<string?> Datacenter { get; } = new("--datacenter") { Description = "Its datacenter.", HelpName = "NAME" };

    /// <summary>Adds only the options for the addresses.</summary>
    public void AddAddressesTo(Command command)
    {
        command.Options.Add(_peer);
        command.Options.Add(_http);
    }

    public void AddTo(Command command)
    {
        AddAddressesTo(command);
        command.Options.Add(_zone);
        command.Options.Add(Datacenter);
        command.Options.Add(_weight);
    }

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
