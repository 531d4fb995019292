using System.Net.Http.Json;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using LeaderWorker;

namespace AkkaKv.Samples.Tests;

[Collection(nameof(SharedCluster))]
public sealed class LeaderWorkerTests(SharedCluster cluster)
{
    [Fact]
    public async Task A_deposed_leader_is_fenced_off_and_takes_over_when_its_successor_stops()
    {
        await cluster.Client.Bucket<ShopCart.Cart>("shop-carts").PutAsync("counted", ShopCart.Cart.Empty);
        await using SampleHost<Report> first = Start("first");
        using HttpClient http = first.CreateClient();
        Report report = await ReportOfAsync(http, "first");
        report.Carts.ShouldBe(await cluster.Client.Bucket<byte[]>("shop-carts").KeysAsync().CountAsync());

        await using (SampleHost<Report> second = Start("second"))
        {
            await Wait.UntilAsync("the second one waits", async () => (await OnLockAsync(StepKind.Inspect)).Waiters == 1);

            // Like a leader that was paused, the first one loses the lock without notice: its next renewal is in 15 minutes.
            await OnLockAsync(StepKind.Release, (await OnLockAsync(StepKind.Inspect)).Holder);
            report = await ReportOfAsync(http, "second");
            await Wait.UntilAsync("the first one steps down", async () => (await OnLockAsync(StepKind.Inspect)).Waiters == 1);
            (await http.GetFromJsonAsync<Report>("/report")).ShouldBe(report);
        }

        (await ReportOfAsync(http, "first")).FencingToken.ShouldBeGreaterThan(report.FencingToken);
    }

    private static Task<Report> ReportOfAsync(HttpClient http, string worker) => Wait.ForAsync($"{worker} reports", async () =>
    {
        using HttpResponseMessage response = await http.GetAsync("/report");
        Report? report = response.IsSuccessStatusCode ? await response.Content.ReadFromJsonAsync<Report>() : null;
        return report?.Worker == worker ? report : null;
    });

    private SampleHost<Report> Start(string name)
    {
        var host = cluster.Host<Report>(("Worker:Name", name), ("Worker:Interval", "00:00:00.1"), ("Worker:Lease", "01:00:00"));
        host.StartServer();
        return host;
    }

    private async Task<StepResult> OnLockAsync(StepKind kind, string? owner = null)
    {
        var step = new StrongStep(kind, Encoding.UTF8.GetBytes(ReportWorker.Election)) { Owner = owner };
        return (await cluster.Client.StrongBucket(StrongBuckets.Locks).ExecuteAsync([step])).Value.Steps[0];
    }
}
