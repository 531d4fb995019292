using System.CommandLine;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Security.Certificates;

namespace AkkaKv.Cli.Certificates;

/// <summary><c>akkakv cert</c>: creates and renews the files of a certificates directory. It contacts no node.</summary>
internal sealed class CertCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Argument<string> _directory = new("DIR")
    {
        Description = "The certificates directory.",
        DefaultValueFactory = static _ => "certs",
    };

    private readonly Option<string[]> _hosts = CheckedOption.Optional<string[]>(
        "--host", "HOST", "A name or address at which clients reach the node; repeat it for each. Loopback is always included.");

    private readonly Option<long> _nodes = CheckedOption.Whole("--nodes", "K", "Also issue node-1 to node-K; 0 for none.", 0, 99, 3);
    private readonly Option<string?> _node = CheckedOption.Text("--node", "NAME", "The certificate of this node.");
    private readonly Option<string?> _client = CheckedOption.Text("--client", "USER", "The certificate of this user.");

    private readonly Option<long> _days =
        CheckedOption.Whole("--days", "DAYS", "The lifetime of each new certificate.", 1, 3650, CertificateDirectory.LifetimeDays);

    private readonly Option<bool> _authority = CheckedOption.Flag("--authority", "Rotation, step 1: add a new authority to ca.crt.");
    private readonly Option<bool> _all = CheckedOption.Flag("--all", "All nodes' and users' certificates; step 2 of a rotation.");
    private readonly Option<bool> _retire = CheckedOption.Flag("--retire", "Rotation, step 3: remove the old authorities from ca.crt.");

    public Command Build() => new("cert", "Creates, renews, lists and revokes the certificates for TLS.")
    {
        Of("init", "Creates an authority, and certificates for the nodes and the user admin.", Init, _nodes, _hosts, _days),
        Of("issue", "Creates the certificate of a node or a user.", Issue, _node, _client, _hosts, _days),
        Of("renew", "Replaces certificates and their keys.", Renew, _node, _client, _all, _authority, _retire, _hosts, _days),
        Of("show", "Lists the certificates with their serial numbers and expiry dates.", change: null),
    };

    // A change returns the advice for the next step.
    private Verb Of(string name, string description, Func<ParseResult, CertificateDirectory, string>? change, params Option[] options) =>
        new(name, description, parse => Run(parse, change)) { _directory, options };

    private void Run(ParseResult parse, Func<ParseResult, CertificateDirectory, string>? change)
    {
        var directory = new CertificateDirectory(parse.GetRequiredValue(_directory), terminal.Time);
        string? advice = change?.Invoke(parse, directory);
        Print(parse, directory.List());
        if (advice is not null)
            terminal.Error.WriteLine(advice);
    }

    private string Init(ParseResult parse, CertificateDirectory directory)
    {
        string[]? hosts = Hosts(parse, isForNode: parse.GetValue(_nodes) > 0);
        directory.Init();
        for (int number = 1; number <= parse.GetValue(_nodes); number++)
            directory.IssueNode($"node-{number}", hosts, Lifetime(parse));
        directory.IssueClient("admin", Lifetime(parse));
        return $"Start the nodes with --certs {parse.GetValue(_directory)}. Each needs only ca.crt and its own file. Keep ca.key secret.";
    }

    private string Issue(ParseResult parse, CertificateDirectory directory)
    {
        RequireOne(parse, _node, _client);
        string[]? hosts = Hosts(parse, parse.IsGiven(_node));
        string path = parse.GetValue(_node) is { } node
            ? directory.IssueNode(node, hosts, Lifetime(parse))
            : directory.IssueClient(parse.GetValue(_client)!, Lifetime(parse));
        return $"Created {path}. It contains the private key. Copy it and ca.crt to its owner.";
    }

    private string Renew(ParseResult parse, CertificateDirectory directory)
    {
        RequireOne(parse, _node, _client, _all, _authority, _retire);
        string[]? hosts = Hosts(parse, parse.IsGiven(_node));
        if (parse.IsGiven(_days) && (parse.GetValue(_authority) || parse.GetValue(_retire)))
            throw new UsageException("--days applies only to the certificates of nodes and users. Remove it.");
        if (parse.GetValue(_authority))
        {
            directory.AddAuthority();
            return "Added an authority. Copy ca.crt to all nodes and clients. Only then run `akkakv cert renew --all`.";
        }

        if (parse.GetValue(_retire))
        {
            directory.RetireOldAuthorities();
            return "Only the newest authority remains. When all nodes and clients use their renewed files, copy ca.crt to them.";
        }

        if (parse.GetValue(_all))
            directory.RenewAll(Lifetime(parse));
        else if (parse.GetValue(_node) is { } node)
            directory.Renew(directory.NodePath(node), hosts, Lifetime(parse));
        else
            directory.Renew(directory.ClientPath(parse.GetValue(_client)!), hosts, Lifetime(parse));
        return "Copy each renewed file to its owner; nodes need no restart. The replaced certificates are not revoked.";
    }

    private static void RequireOne(ParseResult parse, params Option[] options)
    {
        if (options.Where(parse.IsGiven).ToArray() is not [_])
            throw new UsageException($"Give exactly one of {string.Join(", ", options.Select(static option => option.Name))}.");
    }

    private TimeSpan Lifetime(ParseResult parse) => TimeSpan.FromDays(parse.GetValue(_days));

    private string[]? Hosts(ParseResult parse, bool isForNode)
    {
        if (parse.GetValue(_hosts) is not { Length: > 0 } hosts)
            return null;
        if (Array.Find(hosts, static host => !CertificateDirectory.IsHost(host)) is { } wrong)
            throw new UsageException($"--host must be a DNS name or an IP address, without a port; found \"{wrong}\".");
        return isForNode ? hosts : throw new UsageException("--host applies only to the certificate of a node. Name one, or remove it.");
    }

    private void Print(ParseResult parse, IReadOnlyList<CertificateSummary> certificates)
    {
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { certificates });
        else
            TablePrinter.ForOut(terminal).Print(["FILE", "SERIAL", "AUTHORITY", "EXPIRES", "HOSTS", "STATE"], certificates.Select(RowOf));
    }

    private IReadOnlyList<string> RowOf(CertificateSummary each)
    {
        TimeSpan left = each.Expiry - terminal.Time.GetUtcNow();
        string state = each.Problem
            ?? (left < TimeSpan.Zero ? "expired" : left <= CertificateExpiry.WarningTime ? "expires soon" : "valid");
        string file = Path.GetFileName(each.Path);
        return [file, each.Serial, each.IssuerName, $"{each.Expiry:yyyy-MM-dd}", string.Join(' ', each.Hosts), state];
    }
}
