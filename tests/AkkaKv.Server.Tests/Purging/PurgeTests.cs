using System.Collections.Concurrent;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Hosting;
using AkkaKv.Server.Tests.Backups;
using AkkaKv.Tests.Shared;
using static AkkaKv.Server.Tests.Purging.MarkedValues;

namespace AkkaKv.Server.Tests.Purging;

/// <summary>The tests search the bytes of all files for marked values, before and after a purge.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class PurgeTests : IDisposable
{
    private const int Incomplete = 13;

    private readonly ScratchDirectory _files = new();
    private readonly MovedClock _clock = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    [Trait(Tier.Name, Tier.Quick)]
    public async Task After_a_purge_no_file_and_no_new_backup_has_a_removed_value_of_any_kind()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 3, _clock);
        await RemoveAsync(cluster);
        FoundIn(cluster.DataDirectory, Removed).ShouldBe(Removed);

        (await cluster.RunAsync("purge")).ShouldContain("All members are clean");

        FoundIn(cluster.DataDirectory, Removed).ShouldBeEmpty();
        await cluster.RunAsync("backup", "create", "--to", _files.File("backups"));
        FoundIn(_files.File("backups"), Removed).ShouldBeEmpty();
        await cluster.RestartAsync();
        await CheckKeptAsync(cluster);
    }

    [Fact]
    public async Task A_purge_removes_expired_values_and_the_results_of_old_requests()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 3, _clock);
        await LetAgeAsync(cluster);
        await cluster.RestartAsync(meanwhile: () => _clock.Advance(TimeSpan.FromMinutes(11)));
        FoundIn(cluster.DataDirectory, Aged).ShouldBe(Aged);

        await cluster.Api.PurgeAsync();

        FoundIn(cluster.DataDirectory, Aged).ShouldBeEmpty();
        await CheckAgedAsync(cluster);
    }

    [Fact]
    public async Task Without_the_command_the_values_leave_within_seven_days_although_the_nodes_restart_daily()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 3, _clock);
        await RemoveAsync(cluster);
        await LetAgeAsync(cluster);
        for (int day = 1; day <= 3; day++)
        {
            FoundIn(cluster.DataDirectory, [.. Aged, "field", "range"]).ShouldContain("popped");
            await cluster.RestartAsync(meanwhile: () => _clock.Advance(TimeSpan.FromDays(1)));
            _clock.Advance(TimeSpan.FromMinutes(6));
        }

        await Wait.UntilAsync("each member has purged", async () => (await LatestAsync(cluster)).State == PurgeState.Clean);

        FoundIn(cluster.DataDirectory, [.. Removed, .. Aged]).ShouldBeEmpty();
        await CheckKeptAsync(cluster);
        await CheckAgedAsync(cluster);
        await cluster.RestartAsync();
        (await LatestAsync(cluster)).Members.ShouldAllBe(member => member.State == PurgeState.None && member.FinishedAt != null);
    }

    [Fact]
    public async Task A_purge_waits_while_a_request_may_still_ask_for_its_result()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 1, _clock);
        await LetAgeAsync(cluster);
        await ((IPurger)cluster.Api).StartPurgeAsync(default);

        await Wait.UntilAsync("it waits", async () => (await LatestAsync(cluster)).Members[0].Activity.Contains("min until", StringComparison.Ordinal));

        WriteReceipt repeated = (await cluster.Api.PutAsync(EntryKey.FromText("people", "queue"), Pop.ToPut())).Value;
        Encoding.ASCII.GetString(repeated.Results.Span).ShouldContain(Of("popped"));
    }

    [Fact]
    public async Task With_one_of_five_members_down_a_purge_fails_and_keeps_its_hints_until_they_are_delivered()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 5, _clock);
        await PutManyAsync(cluster, "missed");
        await cluster.StopLastAsync();
        await Wait.UntilAsync("n4 is unreachable", async () => !(await cluster.Api.MembersAsync()).Value[^1].Reachable);
        await PutManyAsync(cluster, "hinted");
        await PutManyAsync(cluster, "present");
        for (int key = 0; key < 20; key++)
            await Task.WhenAll(cluster.RunAsync("del", $"missed-{key}"), cluster.RunAsync("del", $"hinted-{key}"));

        CliRun failed = await cluster.TryAsync("purge");

        failed.Code.ShouldBe(Incomplete, failed.Out + failed.Error);
        failed.Out.ShouldContain("It is unreachable, so its files keep deleted values");
        failed.Out.ShouldContain("Its hints for n4 have");
        FoundIn(cluster.DataDirectory, ["missed"]).ShouldBe(["missed"]);
        FoundIn(Path.Combine(cluster.DataDirectory, "n0"), ["missed"]).ShouldBeEmpty();

        await cluster.RestartAsync(nodes: 5);
        using var client = new AkkaKvClient(new AkkaKvClientOptions { Endpoints = [new Uri(cluster.Url)] }, TimeProvider.System, new Random(1));
        var reports = new Reports();
        await client.PurgeAsync(reports);

        (reports.All.First().State, reports.All.Last().State).ShouldBe((PurgeState.Running, PurgeState.Clean));
        FoundIn(cluster.DataDirectory, ["missed", "hinted"]).ShouldBeEmpty();
        FoundIn(Path.Combine(cluster.DataDirectory, "n4"), ["present"]).ShouldBe(["present"]);
    }

    [Fact]
    public async Task A_purge_waits_for_deletes_that_are_still_hints_on_other_members()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 5, _clock);
        var contexts = new Dictionary<EntryKey, CausalContext?>();
        foreach (EntryKey key in Enumerable.Range(0, 200).Select(number => EntryKey.FromText("people", $"{number}")))
        {
            var put = new PutRequest(Encoding.ASCII.GetBytes(Of("unaware")));
            contexts[key] = (await cluster.Api.PutAsync(key, put, new RequestOptions(W: 3))).Value.Context;
        }

        while (cluster.Nodes.Count > 3)
            await cluster.StopLastAsync();
        await Wait.UntilAsync("3 are left", async () => (await cluster.Api.MembersAsync()).Value.Count(member => member.Reachable) == 3);
        foreach ((EntryKey key, CausalContext? context) in contexts)
            (await cluster.Api.DeleteAsync(key, context, new RequestOptions(W: 3))).Error.ShouldBeNull();

        // For some keys n2 was the only owner that had the delete.
        await cluster.RestartAsync(nodes: 5, meanwhile: () => Directory.Delete(Path.Combine(cluster.DataDirectory, "n2"), recursive: true));

        await cluster.Api.PurgeAsync();

        FoundIn(cluster.DataDirectory, ["unaware"]).ShouldBeEmpty();
    }

    [Fact]
    public async Task An_incomplete_purge_is_repeated_after_half_a_day_although_the_nodes_restart()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 3, _clock);
        await cluster.StopLastAsync();
        await Wait.UntilAsync("n2 is unreachable", async () => !(await cluster.Api.MembersAsync()).Value[^1].Reachable);
        (await cluster.TryAsync("purge")).Code.ShouldBe(Incomplete);
        await cluster.RestartAsync(nodes: 3, meanwhile: () => _clock.Advance(TimeSpan.FromHours(12)));

        _clock.Advance(TimeSpan.FromMinutes(6));

        await Wait.UntilAsync("n0 has purged again", async () => (await LatestAsync(cluster)).Members[0].State == PurgeState.Clean);
    }

    [Fact]
    public async Task A_copy_that_has_missed_the_delete_and_gets_no_hint_is_purged()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 5, _clock);
        await cluster.RunAsync("put", "wide", Of("wide"), "--n", "5", "--w", "5");
        await cluster.RunAsync("del", "wide");
        await cluster.RunAsync("put", "narrow", Of("narrow"), "--w", "3");
        await cluster.RunAsync("del", "narrow", "--n", "1", "--r", "1", "--w", "1");

        await cluster.RunAsync("purge");

        FoundIn(cluster.DataDirectory, ["wide", "narrow"]).ShouldBeEmpty();
    }

    [Fact]
    public async Task Keys_that_are_written_all_the_time_are_purged_and_lose_no_write()
    {
        await using var cluster = await LocalCluster.StartAsync(nodes: 3, _clock);
        await RemoveAsync(cluster);
        Task<string> purge = cluster.RunAsync("purge");
        int rounds = 0;
        for (; !purge.IsCompleted; rounds++)
            await RedisAsync(cluster, $"hset field new{rounds} {new string('v', 100)}", "append range x", $"sadd mixed m{rounds}", "mset first 1 second 2");

        await purge;

        FoundIn(cluster.DataDirectory, Removed).ShouldBeEmpty();
        await cluster.RestartAsync();
        (await cluster.RedisAsync("hlen field", "strlen range", "scard mixed")).ShouldBe($":{1001 + rounds} :{100_000 + rounds} :{1 + rounds} +OK ");
    }

    [Fact]
    public async Task A_log_that_was_set_aside_is_named_and_kept()
    {
        await using var cluster = await LocalCluster.StartAsync();
        string[] folders = [Path.Combine(cluster.DataDirectory, "n0", "damaged"), Path.Combine(cluster.DataDirectory, "n0", "outdated-1")];
        foreach (string folder in folders)
            await File.WriteAllTextAsync(Path.Combine(Directory.CreateDirectory(folder).FullName, "segment-0000000001.log"), Of("aside"));

        AkkaKvException failure = await Should.ThrowAsync<AkkaKvException>(() => cluster.Api.PurgeAsync());

        folders.ShouldAllBe(folder => failure.Message.Contains(folder, StringComparison.Ordinal) && FoundIn(folder, new[] { "aside" }).Length == 1);
    }

    [Fact]
    public async Task A_former_database_of_hints_is_named_and_a_foreign_file_is_not()
    {
        await using var cluster = await LocalCluster.StartAsync();
        await File.WriteAllTextAsync(Path.Combine(cluster.DataDirectory, "n0", "hints.db"), Of("aside"));
        await File.WriteAllTextAsync(Path.Combine(cluster.DataDirectory, "n0", "notes.txt"), "");

        AkkaKvException failure = await Should.ThrowAsync<AkkaKvException>(() => cluster.Api.PurgeAsync());

        failure.Message.ShouldContain("hints.db belongs to a database of hints");
        failure.Message.ShouldNotContain("notes.txt");
    }

    [Fact]
    public async Task A_purge_is_audited_with_its_user_or_as_a_call_of_the_program()
    {
        using TestAccess authority = await TestAccess.StartAsync();
        await using var cluster = await LocalCluster.StartAsync(authority: authority.PathOf("own"));

        await cluster.RunAsync("purge");
        await cluster.Api.PurgeAsync();

        cluster.Audited.Where(entry => entry.Detail.StartsWith("purge", StringComparison.Ordinal))
            .Select(entry => $"{entry.User} {entry.Action} {entry.Detail}")
            .ShouldBe(["admin POST /cluster/purge purge; status 202", " PurgeAsync purge"]);
    }

    private static async Task<PurgeStatus> LatestAsync(LocalCluster cluster) => (await ((IPurger)cluster.Api).PurgeStatusAsync(null, default)).Value;

    private static async Task PutManyAsync(LocalCluster cluster, string kind)
    {
        for (int key = 0; key < 20; key++)
            await cluster.RunAsync("put", $"{kind}-{key}", Of(kind));
    }

    private sealed class Reports : IProgress<PurgeStatus>
    {
        public ConcurrentQueue<PurgeStatus> All { get; } = new();

        public void Report(PurgeStatus value) => All.Enqueue(value);
    }
}
