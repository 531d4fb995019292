using System.CommandLine;
using AkkaKv.Cli.Export;
using AkkaKv.Cli.Output;
using AkkaKv.Cli.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Options;

namespace AkkaKv.Cli.Migration;

/// <summary><c>akkakv migrate</c>: copies a running Redis, and follows it until its writers stop.</summary>
internal sealed class MigrateCommand(Terminal terminal, ConnectionFlags connection)
{
    private static readonly TimeSpan QuietAfterSignal = TimeSpan.FromMilliseconds(500);

    private readonly SourceFlags _source = new(terminal);
    private readonly Option<bool> _scan = new("--scan") { Description = "Do not connect as a replica. Writers must pause meanwhile." };
    private readonly Option<TimeSpan?> _idle = DurationOption.Of("--until-idle", "End by itself once no key has changed for so long.");

    private readonly Option<bool> _replace = new("--replace")
    {
        Description = "Also take databases of the cluster that have keys. Those that Redis lacks are deleted.",
    };

    private readonly Option<string?> _port = new("--redis-endpoint")
    {
        Description = "The cluster's address for Redis clients. Default: the host of an --endpoint, with that node's Redis port.",
        HelpName = "URL",
    };

    public Command Build()
    {
        var command = new Command("migrate", "Copies a running Redis into the cluster, and follows it until you switch.")
        {
            _replace, _idle, _scan, _port,
        };
        _source.AddTo(command);
        command.SetAction(RunAsync);
        return command;
    }

    private async Task<int> RunAsync(ParseResult parse, CancellationToken signal)
    {
        (Uri url, ClientSecurityOptions security, int? database) = _source.Read(parse);
        MigrationRun? run = null;

        // Once the run is ready, the first signal means that the writers have stopped.
        using var stop = new CancellationTokenSource();
        await using var interruption = signal.Register(() => stop.CancelAfter(run is { IsReady: true } ? Timeout.Infinite : 0));
        Func<Task<RespConnection>> connect = () => RespConnection.OpenAsync(url, security, terminal.Time, stop.Token);
        using AkkaKvClient client = connection.Connect(parse);
        using RespServer source = new("Redis", connect), target = new("the cluster", () => ConnectToNodeAsync(parse, client, stop.Token));
        bool isRecent = await CheckSourceAsync(source, needsPrimary: !parse.GetValue(_scan));
        if ((await target.RequireAsync(0, "command", "info", "restore")).Items is not [{ Items: [_, ..] }])
            throw new UsageException("the cluster runs a release without RESTORE. Upgrade it");

        var sides = new MigrationSides(source, target, new HttpCluster(client), terminal.NewProgress(), isRecent);
        var claims = new DatabaseClaims(sides, $"{url.Authority}/{database}", parse.GetValue(_replace), stop.Token);
        var changes = new ChangeSet(database);
        await claims.OpenAsync();
        await MigrationRun.ClaimAllAsync(source, claims, changes);
        var feed = new ReplicationFeed(connect, changes, sides.Progress, stop.Token);
        try
        {
            sides.Progress.Announce($"connecting to {url.Authority}");
            string? refusal = parse.GetValue(_scan) ? "--scan" : await feed.StartAsync();
            sides.Progress.Announce(refusal is null
                ? "following Redis as a replica. Programs may keep writing to it"
                : $"warning: copying by SCAN without replication ({refusal}). All writers must pause until this command has ended");
            run = new MigrationRun(sides, claims, changes, refusal is null ? feed : null, stop.Token);
            long keys = await run.RunAsync(() => signal.IsCancellationRequested ? QuietAfterSignal : parse.GetValue(_idle));
            return Report(parse, keys, sides.Failed.Count);
        }
        finally
        {
            await stop.CancelAsync();
            await feed.Receiving.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>Whether it has PEXPIRETIME.</returns>
    private async Task<bool> CheckSourceAsync(RespServer source, bool needsPrimary)
    {
        RespValue info = await source.RequireAsync(0, "info");
        if (info.Field("sentinel_masters") is not null || (needsPrimary && info.Field("role") == "slave"))
            throw new UsageException("this server is a replica or a Sentinel. Give the address of the master");
        if (info.Field("cluster_enabled") == "1")
            await terminal.Error.WriteLineAsync("warning: this is one shard of a Redis Cluster. Run this command for each of its masters");
        if (info.Field("number_of_libraries") is not (null or "0"))
            await terminal.Error.WriteLineAsync("warning: the functions of this Redis are left out. AkkaKv has only scripts");
        return Version.TryParse(info.Field("redis_version"), out Version? version) && version.Major >= 7;
    }

    private async Task<RespConnection> ConnectToNodeAsync(ParseResult parse, AkkaKvClient client, CancellationToken stop)
    {
        (Uri http, string node, int? port) = await client.RedisPortAsync(stop);
        Uri? given = parse.GetValue(_port) is { } text ? SourceFlags.Parse(text).Server : null;
        Uri url = given ?? new UriBuilder(
            http.Scheme == Uri.UriSchemeHttps ? "rediss" : "redis",
            http.Host,
            port ?? throw new UsageException($"{node} names no Redis port. Set Node:RedisListen on all nodes, or upgrade them")).Uri;
        RespConnection? opened = await RespConnection.OpenAsync(url, connection.Read(parse).Security, terminal.Time, stop);
        try
        {
            // Behind a mapping of ports, that number may be the one of Redis itself.
            RespValue info = (await opened.AskAsync([RespConnection.RequestOf("info", "server")]))[0].Required(url, "info");
            if (info.Field("akkakv_node") is not { } found || (given is null && found != node))
                throw new UsageException($"{url} is not the Redis port of {node}. Give the right address with --redis-endpoint");
            (RespConnection result, opened) = (opened, null);
            return result;
        }
        finally
        {
            opened?.Dispose();
        }
    }

    private int Report(ParseResult parse, long keys, int failed)
    {
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { keys, failed });
        else if (failed == 0)
            terminal.OutText.WriteLine($"switch now: the cluster is equal to Redis, which has {Shown.Count(keys)} keys");
        else
            terminal.OutText.WriteLine($"{Shown.Count(failed)} of {Shown.Count(keys)} keys failed. Switch only if you can do without them");
        return failed == 0 ? ExitCode.Ok : ExitCode.LoadIncomplete;
    }
}
