using System.CommandLine;
using System.Reflection;
using System.Runtime.InteropServices;
using AkkaKv.Api.Overview;
using AkkaKv.Arguments;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Client.Sending;
using AkkaKv.Security;

namespace AkkaKv.Cli.Doctor;

/// <summary><c>akkakv doctor</c>: prints the problems, and writes a file for a bug report, also when the cluster is down.</summary>
internal sealed class DoctorCommand(Terminal terminal, ConnectionFlags connection)
{
    private readonly Option<string?> _to = CheckedOption.Text("--to", "FILE", "The file to create. Default: akkakv-doctor-TIME.json.");
    private readonly Option<string[]> _attach = CheckedOption.Optional<string[]>(
        "--attach", "FILE", "Adds the end of a log or another text, and masks the secrets that it recognizes; repeat it for several.");

    public Command Build() =>
        new Verb("doctor", "Lists problems, and writes a file for a bug report, without credentials.", RunAsync) { _to, _attach };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken cancellation)
    {
        DateTimeOffset at = terminal.Time.GetUtcNow();
        string file = parse.GetValue(_to) ?? $"akkakv-doctor-{at:yyyyMMdd-HHmmss}.json";
        string[] attached = parse.GetValue(_attach) ?? [];
        if (attached.Append(file).Any(static name => name is "" or "-"))
            throw new UsageException("--to and --attach need the name of a file");
        if (Path.Exists(file))
            throw new UsageException($"{file} exists. Name another file with --to");
        AkkaKvClientOptions options = connection.Read(parse);
        using AkkaKvClient client = connection.Connect(options);
        var mask = new SecretMask([options.Security.Credentials?.Secret, TlsFiles.ReadText(options.Security.TokenFile)?.Trim()]);
        Attachment[] attachments = await Task.WhenAll(attached.Select(path => Attachment.ReadAsync(path, mask, cancellation)));
        ClusterDiagnosis cluster = await ClusterDiagnosis.CollectAsync(client, options.Endpoints, cancellation);
        ClusterProblem[] problems = [.. cluster.Problems()];
        PrivateFile.Write(file, JsonText.Of(new { at, tool = Tool(options), problems, cluster, attachments }, mask), overwrite: false);

        int code = cluster.MembersError is { } error ? new ErrorPrinter(terminal, connection.IsJson(parse)).Print(error) : ExitCode.Ok;
        connection.PrintResult(parse, new { file, problems }, () => Print(file, cluster, problems));
        return code;
    }

    private void Print(string file, ClusterDiagnosis cluster, ClusterProblem[] problems)
    {
        var text = TextPrinter.ForOut(terminal);
        new OverviewPrinter(terminal).PrintProblems(problems);
        if (problems.Length == 0 && cluster.MembersError is null)
            text.WriteLine($"Found no problems on {string.Join(", ", cluster.Members.Select(each => each.Member.Name))}.", Tone.Good);
        text.WriteLine($"Wrote {file}. It has host names and paths: read it before you attach it to a bug report.");
    }

    private object Tool(AkkaKvClientOptions options) => new
    {
        version = typeof(DoctorCommand).Assembly.GetCustomAttribute<AssemblyInformationalVersionAttribute>()?.InformationalVersion,
        runtime = RuntimeInformation.FrameworkDescription,
        system = $"{RuntimeInformation.OSDescription}, {RuntimeInformation.RuntimeIdentifier}, {Environment.OSVersion.Version}",
        cores = Environment.ProcessorCount,
        login = SecurityFlags.LoginKindOf(options.Security),
        hasAuthorityFile = options.Security.AuthorityFile is not null,
        variables = connection.SetVariables(),
    };
}
