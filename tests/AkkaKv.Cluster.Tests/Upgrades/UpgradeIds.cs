using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Upgrades;

/// <summary>Members and clients never share a worker number, whichever release has stored the numbers.</summary>
internal sealed class UpgradeIds(ProcessCluster cluster, AkkaKvClient client)
{
    private readonly Dictionary<Guid, int> _workers = [];
    private readonly HashSet<string> _ids = [];

    public async Task LeaseAndRenewAsync()
    {
        foreach ((Guid holder, int worker) in _workers)
            (await LeaseAsync(holder)).ShouldBe(worker, "a renewal keeps the number");
        foreach (Guid holder in cluster.Nodes.Select(_ => Guid.NewGuid()))
            _workers.Add(holder, await LeaseAsync(holder));
        _workers.Values.ShouldBeUnique();
    }

    public async Task TakeFromMembersAsync()
    {
        var changes = await Task.WhenAll(cluster.Nodes.Select(node => node.Http.GetAsync("/cluster/changes")));
        long epoch = changes.Max(answer => answer.Json.GetProperty("epoch").GetInt64());
        foreach (NodeProcess node in cluster.Nodes)
        {
            using AkkaKvClient direct = cluster.ConnectAsAdmin(node);
            IdBatch batch = await Wait.ForAsync(
                $"{node.Name} issues ids", async () => (await direct.Ids.NextAsync(IdScheme.Snowflake, 100)).ValueOrDefault);
            batch.Ids.Count(_ids.Add).ShouldBe(100, "all ids are new");
            ClusterStatus status = await Wait.ForAsync($"{node.Name} has adopted the reservations", async () =>
                (await direct.Admin.StatusAsync()).ValueOrDefault is { } own && own.Epoch >= epoch ? own : null);
            status.Workers.Select(lease => lease.Worker).Intersect(_workers.Values).ShouldBeEmpty();
        }
    }

    // The members may be deciding something else, so a retryable refusal is no failure.
    private async Task<int> LeaseAsync(Guid holder) => (await Wait.ForAsync("a worker number is leased", async () =>
    {
        KvResult<ClientLease> lease = await client.Ids.LeaseWorkerAsync(holder, TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds());
        return lease.Error is { Retryable: true } ? null : lease.Value;
    })).Worker;
}
