using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>What the directories of a fixture hold beyond its backup: hints, versions, ids and unfinished transactions.</summary>
internal static class ReleasedDirectories
{
    /// <summary>Also checks the values. It must precede any write, so that only a stored hint can count.</summary>
    public static async Task CheckAndChangeAsync(ProcessCluster cluster, Fixture fixture)
    {
        using var client = AkkaKvClient.Connect(cluster.Nodes[0].Url);
        await CheckHintsAsync(cluster, client, fixture);
        if (fixture.Has("backlog"))
        {
            // node-3 has missed these deletes.
            for (int key = 1; key <= 40; key++)
                (await ReleasedData.ReadAsync(cluster, $"dead/{key}")).Texts.ShouldBeEmpty($"dead/{key}");
        }

        if (fixture.Has("payments"))
            CheckUnsettledPayments(cluster);
        if (fixture.Has("large"))
            CheckUnsettledDraft(cluster);
        if (fixture.Has("locked"))
            await CheckHeldLockAsync(cluster, client);
        if (fixture.Has("history"))
            await ReleasedBuckets.CheckAndChangeAsync(cluster, client);
        await ReleasedData.CheckAndChangeAsync(cluster, fixture);

        string? context = File.ReadAllText(cluster.Work.Of("context"));
        if (fixture.Has("unfounded"))
        {
            // A cluster gets its secret with its founding, and from then on refuses the contexts that any client could make.
            (await cluster.Nodes[0].Http.PutAsync("/kv/plain/siblings", "both", context)).Status.ShouldBe(412);
            context = (await ReleasedData.ReadAsync(cluster, "plain/siblings")).Context;
        }

        await cluster.Nodes[0].Http.PutAsync("/kv/plain/siblings", "both", context);
        (await ReleasedData.ReadAsync(cluster, "plain/siblings")).Texts.ShouldBe(["both"], "a context of the release is valid");
        if (fixture.Has("prolonged"))
        {
            (await ReleasedData.ReadAsync(cluster, "plain/prolonged")).Texts.ShouldBe(["kept"]);
            await cluster.Nodes[0].Http.PutAsync("/kv/plain/prolonged", "new", File.ReadAllText(cluster.Work.Of("context-before-prolongation")));
            (await ReleasedData.ReadAsync(cluster, "plain/prolonged")).Texts.ShouldBe(["new"], "the value still names its first write");
        }

        if (!fixture.Has("unfounded"))
            await CheckIdsAsync(cluster);
        if (fixture.Has("structures") && !fixture.Has("unfounded"))
        {
            long version = Recorded(cluster, "strong").GetProperty("steps")[0].GetProperty("version").GetInt64();
            (await client.StrongBucket("strong:names").DeleteAsync("ada", version)).Value.Succeeded.ShouldBeTrue();
        }

        if (fixture.Has("ordered"))
            (await client.Buckets.GetAsync("emptied")).Value.LastWriteWins.ShouldBeTrue();
        if (fixture.Has("datacenters"))
        {
            (await client.Admin.StatusAsync()).Value.Datacenters.ShouldBe("east=2,west=1");
            (await client.Buckets.GetAsync("nearby")).Value.W.ShouldBe(Quorums.Each);
        }
    }

    private static async Task CheckHintsAsync(ProcessCluster cluster, AkkaKvClient client, Fixture fixture)
    {
        await Wait.UntilAsync("a stored hint is delivered, or waits for its dead target", async () => fixture.Has("dead")
            ? (await cluster.Nodes[0].Http.GetAsync("/cluster/hints")).Text.Contains("node-3", StringComparison.Ordinal)
            : (await client.Diagnostics.ReportAsync()).Value.Counters.GetValueOrDefault("hints_delivered") > 0);
        (await ReleasedData.ReadAsync(cluster, "plain/hinted")).Texts.ShouldBe(["for node-3"]);
    }

    private static async Task CheckIdsAsync(ProcessCluster cluster)
    {
        foreach (string scheme in new[] { "snowflake", "ticket", "increment" })
        {
            KvAnswer next = await Wait.ForAsync($"node-1 issues a {scheme}", async () =>
                await cluster.Nodes[0].Http.GetAsync($"/ids/{scheme}") is { Status: 200 } answer ? answer : null);
            LargestId(next.Json).ShouldBeGreaterThan(LargestId(Recorded(cluster, scheme)), scheme);
        }

        static long LargestId(JsonElement batch) => batch.GetProperty("ids").EnumerateArray().Max(id => long.Parse(id.GetString()!));
    }

    /// <summary>The release was killed while a client held this lock.</summary>
    private static async Task CheckHeldLockAsync(ProcessCluster cluster, AkkaKvClient client)
    {
        long token = Recorded(cluster, "lock").GetProperty("steps")[0].GetProperty("version").GetInt64();
        IStrongBucket locks = client.StrongBucket(StrongBuckets.Locks);
        var acquire = new StrongStep(StepKind.Acquire, "job"u8.ToArray()) { Owner = "grace", Lease = TimeSpan.FromMinutes(1) };
        StrongResult refused = (await locks.ExecuteAsync([acquire])).Value;
        (refused.Succeeded, refused.Steps[0].Holder).ShouldBe((false, "ada"));

        (await locks.ExecuteAsync([new(StepKind.Release, acquire.Key) { Owner = "ada" }])).Value.Succeeded.ShouldBeTrue();
        StrongResult taken = (await locks.ExecuteAsync([acquire])).Value;
        taken.Succeeded.ShouldBeTrue();
        taken.Steps[0].Version.ShouldBeGreaterThan(token);
    }

    /// <summary>The release was killed right after it had acknowledged this copy of a large set.</summary>
    private static void CheckUnsettledDraft(ProcessCluster cluster)
    {
        using var redis = new RawClient(cluster.Nodes[2].ClientPort());
        redis.Ask("SMEMBERS unsettled").Split(" $").Skip(1).Select(int.Parse).Order().ShouldBe(Enumerable.Range(1, 5000));
        redis.Ask("SADD unsettled 5000 5001").ShouldBe(":1");
    }

    /// <summary>Each pair of accounts had one payment under way when the release was killed. It counts for both, or for neither.</summary>
    private static void CheckUnsettledPayments(ProcessCluster cluster)
    {
        int[] acknowledged = [.. File.ReadLines(cluster.Work.Of("acknowledged-payments")).Select(int.Parse)];
        acknowledged.Length.ShouldBe(24);
        using var redis = new RawClient(cluster.Nodes[2].ClientPort());
        foreach ((int pair, int paid) in acknowledged.Index())
        {
            redis.Ask($"SELECT {pair / 16 * 16}").ShouldBe("+OK");
            string received = redis.Ask($"GET to-{pair}");
            received.ShouldBeOneOf([$"${paid}", $"${paid + 1}"], $"pair {pair}");
            int next = int.Parse(received[1..]) + 1;
            redis.Pipeline("MULTI", $"DECR from-{pair}", $"INCR to-{pair}", "EXEC")[^1].ShouldBe($"*2 :{-next} :{next}", $"pair {pair}");
        }
    }

    private static JsonElement Recorded(ProcessCluster cluster, string name) =>
        JsonElement.Parse(File.ReadAllText(cluster.Work.Of(name + ".json")));
}
