using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Strong;

[Trait(Tier.Name, Tier.Full)]
public sealed class TypedTransactionTests(ITestOutputHelper output)
{
    private const int Accounts = 6;
    private const int Opening = 100;

    private readonly ConcurrentBag<(string Id, bool IsConfirmed)> _transfers = [];
    private int _audits;

    [Fact]
    public Task Transfers_keep_their_total_and_count_once_while_each_node_is_killed() => ProcessCluster.RunAsync(output, new(), async cluster =>
    {
        int seed = Random.Shared.Next();
        output.WriteLine($"seed {seed}");
        using AkkaKvClient first = await cluster.ConnectVotersAsync(), second = await cluster.ConnectVotersAsync();
        await Task.WhenAll(Enumerable.Range(0, Accounts).Select(account => BucketOf(first, account).PutAsync($"{account}", Opening).AsTask()));
        using var over = new CancellationTokenSource();
        Task work = Task.WhenAll(Enumerable.Range(0, 8).Select(at => WorkAsync(at % 2 == 0 ? first : second, new Random(seed + at), over.Token)));

        foreach (NodeProcess node in cluster.Nodes)
        {
            await ProgressAsync();
            await node.KillAsync();
            await ProgressAsync();
            node.Start();
            await node.WaitReadyAsync();
        }

        await over.CancelAsync();
        await work;

        // Each transfer leaves a receipt, so the receipts must explain every balance.
        Dictionary<string, Transfer> receipts = await ReceiptsOf(first).GetManyAsync(_transfers.Select(one => one.Id).Distinct())
            .Where(entry => entry.Found).ToDictionaryAsync(entry => entry.Key, entry => entry.Value!);
        output.WriteLine($"{receipts.Count} transfers, {_transfers.Count(one => !one.IsConfirmed)} not confirmed, {_audits} audits");
        _transfers.ShouldAllBe(one => !one.IsConfirmed || receipts.ContainsKey(one.Id));
        (await BalancesAsync(first)).ShouldBe(Enumerable.Range(0, Accounts).Select(account =>
            Opening + receipts.Values.Sum(one => one.To == account ? one.Amount : one.From == account ? -one.Amount : 0)));

        async Task ProgressAsync()
        {
            int goal = _transfers.Count(one => one.IsConfirmed) + 100;
            await Wait.UntilAsync("transfers continue", () => work.IsCompleted || _transfers.Count(one => one.IsConfirmed) >= goal);
        }
    });

    private static IBucket<int> BucketOf(IAkkaKvClient client, int account) => client.Bucket<int>($"strong:bank-{account % 2}");

    private static IBucket<Transfer> ReceiptsOf(IAkkaKvClient client) => client.Bucket<Transfer>("strong:receipts");

    private static Task<int[]> BalancesAsync(IAkkaKvClient client) => client.TransactAsync(transaction => Task.WhenAll(
        Enumerable.Range(0, Accounts).Select(account => transaction.GetAsync(BucketOf(client, account), $"{account}"))));

    private async Task WorkAsync(IAkkaKvClient client, Random random, CancellationToken over)
    {
        while (!over.IsCancellationRequested)
        {
            (string id, int from) = ($"{Guid.NewGuid():N}", random.Next(Accounts));
            var transfer = new Transfer(from, (from + random.Next(1, Accounts)) % Accounts, random.Next(1, 20));
            try
            {
                await client.TransactAsync(
                    async transaction =>
                    {
                        await transaction.UpdateAsync(BucketOf(client, from), $"{from}", balance => balance - transfer.Amount);
                        await transaction.UpdateAsync(BucketOf(client, transfer.To), $"{transfer.To}", balance => balance + transfer.Amount);
                        transaction.Put(ReceiptsOf(client), id, transfer);
                    },
                    CancellationToken.None);
                _transfers.Add((id, true));
                if (random.Next(10) == 0)
                    (await BalancesAsync(client)).Sum().ShouldBe(Accounts * Opening, $"audit {Interlocked.Increment(ref _audits)}");
            }
            catch (AkkaKvException failure) when (failure is AkkaKvUnavailableException or AkkaKvIndeterminateException)
            {
                _transfers.Add((id, false));
            }
        }
    }

    public sealed record Transfer(int From, int To, int Amount);
}
