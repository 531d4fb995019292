using System.CommandLine;
using AkkaKv.Arguments;
using AkkaKv.Backup.Clusters;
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
    private static readonly TimeSpan DefaultRetryTime = TimeSpan.FromMinutes(2);

    private readonly SourceFlags _source = new(terminal);
    private readonly Option<bool> _scan = new("--scan") { Description = "Do not connect as a replica. Writers must pause meanwhile." };
    private readonly Option<TimeSpan?> _idle = DurationOption.Of("--until-idle", "End by itself once no key has changed for so long.");
    private readonly Option<TimeSpan?> _retry = DurationOption.Of("--retry-for", "Give up when a fault lasts so long. Default: 2m.");

    private readonly Option<bool> _unproved = new("--skip-last-comparison")
    {
        Description = "Shorten the writers' pause. A key that something else has changed in the cluster may then go unnoticed.",
    };

    private readonly Option<bool> _replace =
        CheckedOption.Flag("--replace", "Also take databases of the cluster that have keys. Those that Redis lacks are deleted.");

    private readonly Option<string?> _port = new("--redis-endpoint")
    {
        Description = "The cluster's address for Redis clients. Default: the host of an --endpoint, with that node's Redis port.",
        HelpName = "URL",
    };

    private volatile MigrationRun? _run;
    private volatile MigrationLease? _lease;

    private bool WasReady => _run is { WasReady: true } || _lease is { WasReady: true };

    public Command Build() => new Verb("migrate", "Copies a running Redis into the cluster, and follows it until you switch.", RunAsync)
    {
        _replace, _idle, _scan, _retry, _unproved, _port, _source.All,
    };

    private async Task<int> RunAsync(ParseResult parse, CancellationToken signal)
    {
        (Uri url, ClientSecurityOptions security, int? database) = _source.Read(parse);

        // Once the run is ready, the first signal means that the writers have stopped.
        using var stop = new CancellationTokenSource();
        await using var interruption = signal.Register(() => stop.CancelAfter(WasReady ? Timeout.Infinite : 0));
        (ClientSecurityOptions ofSentinels, RespValue info) = await _source.GreetAsync(url, security, stop.Token);
        using SourceServers servers = new(security, url, terminal.Time, stop.Token);
        using SourceServers sentinels = new(ofSentinels, url, terminal.Time, stop.Token);
        (var changes, ProgressLine progress) = (new ChangeSet(database), terminal.NewProgress());
        IMasterLocator locator = SourceFlags.IsSentinel(info)
            ? await SentinelLocator.OpenAsync(sentinels, url, parse.GetValue(_source.Master), terminal.Time)
            : await LocatorOfAsync(parse, servers, url, info);
        await using var source = new RedisSource(servers, locator, changes, progress, stop.Token)
        {
            ReadsReplica = locator is SingleLocator && info.Field("role") == "slave",
        };
        using AkkaKvClient client = connection.Connect(parse);
        using var target = new RespServer("the cluster", () => ConnectToNodeAsync(parse, client, stop.Token));

        // A wrong port or login of the cluster fails here, before the copy begins.
        await target.RequireAsync(0, "ping");

        var retries = new StepRetries(source, parse.GetValue(_retry) ?? DefaultRetryTime, progress, stop.Token);
        Task renewing = Task.CompletedTask;
        try
        {
            bool hasExpireTime = await retries.RunAsync(() => CheckMastersAsync(source, progress));
            var sides = new MigrationSides(source, target, new HttpCluster(client), progress, hasExpireTime);
            string name = locator is SentinelLocator known ? $"{url.Authority}/{database}/{known.Name}" : $"{url.Authority}/{database}";
            if (source.View.Layout.Owners is not null)
                _lease = new MigrationLease(client, url.Authority, database, sides, retries, stop.Token);
            if (_lease is not null && await _lease.AcquireOrWaitAsync(Quiet) is { } ofOther)
                return Report(parse, ofOther);
            var claims = new DatabaseClaims(sides, name, parse.GetValue(_replace), stop.Token) { Lease = _lease };
            renewing = _lease?.RenewAsync(() => WasReady, stop.Token) ?? renewing;
            var passes = new KeyPasses(sides, claims, changes, retries, stop.Token);
            await StartAsync(parse, sides, passes, retries);
            string? leftover = source.HasFeeds ? await retries.RunAsync(() => SourceTraces.OfSentinelsAsync(source, locator)) : null;
            if (leftover is not null)
                progress.Announce(leftover);
            bool isProved = !source.HasFeeds || !parse.GetValue(_unproved);
            _run = new MigrationRun(sides, passes, changes, retries, stop.Token) { SkipsLastComparison = !isProved };
            await _run.RunAsync(() => MigrationLease.Shorter(Quiet(), _lease?.RequestedQuiet));
            var outcome = new MigrationOutcome((await passes.ClaimAllAsync()).Sum(static one => one.Keys), sides.Failed.Count, isProved)
            {
                LeftFunctions = HasFunctions(await retries.RunAsync(() => InfosOfAsync(source))),
                SurplusDatabases = await passes.FindSurplusAsync(),
                Replaces = parse.GetValue(_replace),
                ChangedByPrograms = sides.Failed.Values.Count(static reason => reason == MigrationSides.ChangedByProgram),
            };
            await retries.RunAsync(claims.ReleaseAsync);
            if (_lease is not null)
                await retries.RunAsync(() => _lease.ReleaseAsync(outcome));
            if (leftover is not null)
                progress.Announce(leftover);
            return Report(parse, outcome);
        }
        catch (MigrationException failure)
        {
            progress.Announce($"akkakv: {failure.Message}. Do not switch: the cluster may differ from Redis. Repeat this with --replace");
            return ExitCode.Unavailable;
        }
        finally
        {
            await stop.CancelAsync();
            await renewing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        TimeSpan? Quiet() => signal.IsCancellationRequested ? QuietAfterSignal : parse.GetValue(_idle);
    }

    private async Task<IMasterLocator> LocatorOfAsync(ParseResult parse, SourceServers servers, Uri url, RespValue info)
    {
        if (parse.GetValue(_source.Master) is not null)
            throw new UsageException($"--master needs the address of a Sentinel, and {url.Authority} is none");
        bool isReplica = info.Field("role") == "slave";
        return info.Field("cluster_enabled") == "1" ? await ClusterLocator.OpenAsync(servers, url)
            : isReplica && !parse.GetValue(_scan) ? throw new UsageException("this server is a replica. Give the address of the master")
            : new SingleLocator(servers, url, isReplica);
    }

    /// <returns>Whether all have PEXPIRETIME.</returns>
    private static async Task<bool> CheckMastersAsync(RedisSource source, ProgressLine progress)
    {
        await source.RefreshAsync();
        RespValue[] infos = await InfosOfAsync(source);
        if (HasFunctions(infos))
            progress.Announce("warning: the functions of this Redis are left out. AkkaKv has only scripts");
        if (SourceTraces.OfIdleTimes(infos) is { } touched)
            progress.Announce(touched);
        if (source.ReadsReplica)
            progress.Announce("warning: this server is a replica, so writes that it has not received yet are not copied");
        return infos.All(static info => Version.TryParse(info.Field("redis_version"), out Version? version) && version.Major >= 7);
    }

    private static Task<RespValue[]> InfosOfAsync(RedisSource source) =>
        Task.WhenAll(source.View.Shards.Select(static shard => shard.Server.RequireAsync(0, "info")));

    private static bool HasFunctions(RespValue[] infos) => infos.Any(static info => info.Field("number_of_libraries") is not (null or "0"));

    // The claims come first, so that a refusal costs Redis no snapshot.
    private async Task StartAsync(ParseResult parse, MigrationSides sides, KeyPasses passes, StepRetries retries)
    {
        await passes.RequireFitAsync();
        await passes.ClaimAllAsync();
        foreach (int database in await passes.FindSurplusAsync())
            sides.Progress.Announce($"warning: {MigrationOutcome.SurplusTextOf(database)}");
        sides.Progress.Announce($"connecting to {string.Join(", ", sides.Source.View.Layout.Masters.Select(static url => url.Authority))}");
        if (!parse.GetValue(_scan) && await retries.RunAsync(sides.Source.StartFeedsAsync) is { } refusal)
            throw new UsageException($"Redis takes no replica, so its writes cannot be followed ({refusal}). Stop them, and add --scan");
        sides.Progress.Announce(sides.Source.HasFeeds
            ? "following Redis as a replica. Programs may keep writing to it"
            : "warning: copying by SCAN without replication. All writers must pause until this command has ended");
    }

    private async Task<RespConnection> ConnectToNodeAsync(ParseResult parse, AkkaKvClient client, CancellationToken stop)
    {
        (Uri http, string node, int? port) = await client.RedisPortAsync(stop);
        Uri? given = parse.GetValue(_port) is { } text ? SourceFlags.Parse(text).Server : null;
        Uri url = given ?? new UriBuilder(
            http.Scheme == Uri.UriSchemeHttps ? "rediss" : "redis",
            http.Host,
            port ?? throw new UsageException($"{node} names no Redis port. Set Node:RedisListen on all nodes")).Uri;
        RespConnection? opened = await RespConnection.OpenAsync(url, connection.Read(parse).Security, alias: null, terminal.Time, stop);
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

    private int Report(ParseResult parse, MigrationOutcome outcome)
    {
        if (connection.IsJson(parse))
            JsonText.Print(terminal, new { outcome.Keys, outcome.Failed, outcome.LeftFunctions, outcome.SurplusDatabases });
        else
            terminal.OutText.WriteLine(string.Join(Environment.NewLine, outcome.ToLines()));
        return outcome.ToExitCode();
    }
}
