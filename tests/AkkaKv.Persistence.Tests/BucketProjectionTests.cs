using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Persistence.Tests;

public sealed class BucketProjectionTests(NodeProgram node) : IClassFixture<NodeProgram>
{
    private IBucket<int> Source => node.Embedded.Bucket<int>("strong:orders");

    private IBucket<int> Doubled => node.Embedded.Bucket<int>("strong:doubled");

    [Fact]
    public async Task A_projection_takes_the_existing_keys_also_of_a_tag_and_resumes_without_a_reset()
    {
        await Wait.UntilAsync("the bucket has a history", async () =>
            (await node.Embedded.Buckets.ConfigureAsync(Source.Name, new() { History = TimeSpan.FromHours(1) })).IsSuccess);
        await Source.PutManyAsync(Enumerable.Range(1, 25).Select(static number => KeyValuePair.Create(number % 5 == 0 ? $"{{t}}{number}" : $"{number}", number)));

        int firstResets = await RunUntilAsync(sum: 650);
        await Source.DeleteAsync("{t}25");
        await Source.PutAsync("1", 101);
        int laterResets = await RunUntilAsync(sum: 800);

        (firstResets, laterResets).ShouldBe((1, 0));
    }

    private async Task<int> RunUntilAsync(int sum)
    {
        using var projection = new Doubling(node.Embedded, Source, Doubled);
        await projection.StartAsync(CancellationToken.None);
        await Wait.UntilAsync($"the sum is {sum}", async () => (await Doubled.ScanAsync().ToListAsync()).Sum(static one => one.Value) == sum);
        await projection.StopAsync(CancellationToken.None);
        return projection.Resets;
    }

    private sealed class Doubling(IAkkaKvClient client, IBucket<int> source, IBucket<int> target)
        : BucketProjectionService<int>(client, source, new ProjectionOptions("doubling") { BatchEventsMax = 10 }, NullLogger.Instance)
    {
        public int Resets { get; private set; }

        protected override Task HandleAsync(Entry<int> entry, KvTransaction transaction, CancellationToken cancellationToken)
        {
            if (entry.Found)
                transaction.Put(target, entry.Key, 2 * entry.Value);
            else
                transaction.Delete(target, entry.Key);
            return Task.CompletedTask;
        }

        protected override Task ResetAsync(CancellationToken cancellationToken) => Task.FromResult(Resets++);
    }
}
