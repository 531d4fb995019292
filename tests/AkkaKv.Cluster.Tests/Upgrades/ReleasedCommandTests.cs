using System.Text.Json;
using AkkaKv.Cli;
using AkkaKv.Cli.Live;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;
using AkkaKv.Tests.Shared;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Scripts that were written for a release find their flags, their JSON fields and their Redis commands.</summary>
public sealed class ReleasedCommandTests(ITestOutputHelper output)
{
    private static readonly string[] OneNode =
        ["--Cluster:N=1", "--Cluster:R=1", "--Cluster:W=1", "--Cluster:Partitions=8", "--Store:SegmentBytes=4194304"];

    /// <summary>A tilde is the test's directory.</summary>
    private static readonly string[] Commands =
    [
        "put k v --ttl 1h", "get k", "update n increment", "keys", "count", "where k", "export ~/export", "import ~/export",
        "load ~/export --key key", "backup create --to ~/backups", "backup list ~/backups", "backup verify ~/backups", "restore ~/backups",
        "status", "hints", "tombstones", "del k", "ring", "repair", "id next", "id decode 1", "id layout",
        "cluster status", "cluster upgrade-check", "cluster zone node-1 east", "cluster plan", "cluster abort",
        "whoami", "role set shop read@carts", "role list", "user set shop --role shop", "user list", "token create shop", "token list",
        "cert show ~/certs", "store key create ~/keys", "store key list ~/keys",
        "bucket set carts --ttl 1h", "bucket list", "bucket empty carts --yes", "restore ~/backups --dry-run", "import ~/export --dry-run",
    ];

    [Fact]
    public void The_command_line_has_every_released_command_and_flag()
    {
        using Terminal terminal = CliRun.TerminalOf(TextWriter.Null);
        var connection = new ConnectionFlags(terminal);
        var root = CommandLine.Build(terminal, connection, new RefreshFlags(connection));
        ReleasedNames.MustRemain("cli-flags", ReleasedNames.SyntaxOf(root, "akkakv"));
    }

    [Fact]
    public Task The_command_line_prints_every_released_JSON_field() =>
        ProcessCluster.RunAsync(output, new ClusterShape { Nodes = 1, IsSecure = true, Settings = OneNode }, async cluster =>
        {
            NodeProcess node = cluster.Nodes[0];
            await Wait.UntilAsync("the node issues ids", async () => (await node.Http.GetAsync("/ids/snowflake")).Status == 200);
            var fields = new List<string>();
            foreach (string command in Commands)
                fields.AddRange(await FieldsOfAsync(cluster, command));
            await node.TerminateAsync();
            foreach (string command in new[] { "check", "stats", "dump" })
                fields.AddRange(await FieldsOfAsync(cluster, $"store {command} ~/node-1"));
            ReleasedNames.MustRemain("cli-json", fields);
        });

    [Fact]
    public Task The_server_has_every_released_Redis_command() =>
        ProcessCluster.RunAsync(output, RedisCluster.Shape with { Nodes = 1, Settings = OneNode }, cluster =>
        {
            using var redis = new RawClient(cluster.Nodes[0].ClientPort());
            ReleasedNames.MustRemain("redis", redis.Ask("COMMAND LIST").Split(" $").Skip(1));
            return Task.CompletedTask;
        });

    private static async Task<List<string>> FieldsOfAsync(ProcessCluster cluster, string command)
    {
        string line = $"{command} -o json -e {cluster.Nodes[0].Url} --ca ~/certs/ca.crt --cert ~/certs/client.admin.pem";
        string[] arguments = [.. line.Split(' ').Select(word => word.Replace("~", cluster.Work.Path, StringComparison.Ordinal))];

        // The first and the last line of an export have no key.
        if (arguments is ["load", var export, ..])
            await File.WriteAllLinesAsync(export, (await File.ReadAllLinesAsync(export))[1..^1]);
        using var limit = new CancellationTokenSource(Wait.Long);
        CliRun run = await CliRun.RunAsync(arguments, time: TimeProvider.System, cancellation: limit.Token);

        // The only node is never safe to stop.
        run.Code.ShouldBe(command == "cluster upgrade-check" ? 4 : 0, $"{command}: {run.Error}{run.Out}");
        var reader = new Utf8JsonReader(run.OutBytes, new JsonReaderOptions { AllowMultipleValues = true });
        var fields = new List<string>();
        while (reader.Read())
            fields.AddRange(FieldsOf($"{command}: ", JsonElement.ParseValue(ref reader)));
        return fields;
    }

    private static IEnumerable<string> FieldsOf(string path, JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => value.EnumerateArray().SelectMany(item => FieldsOf($"{path}[]", item)),
        JsonValueKind.Object =>
            value.EnumerateObject().SelectMany(field => FieldsOf($"{path}.{field.Name}", field.Value).Append($"{path}.{field.Name}")),
        _ => [],
    };
}
