using System.Threading.Channels;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Locks;
using AkkaKv.Testing;
using Microsoft.Extensions.Logging.Abstractions;

namespace AkkaKv.Extensions.Tests.Locks;

public sealed class LeaderServiceTests
{
    [Fact]
    public async Task A_leader_whose_write_fails_without_a_majority_leads_again_after_the_outage()
    {
        await using TestStore store = await TestStore.StartAsync(new() { Deadline = TimeSpan.FromMilliseconds(500) });
        IAkkaKvClient client = store.Nodes[0].Client;
        using var leader = new Writer(client);
        await leader.StartAsync(default);
        long first = await leader.Terms.Reader.ReadAsync().AsTask().WaitAsync(Wait.Long);

        await store.CutAsync(store.Nodes[0]);
        await leader.Failed.Task.WaitAsync(Wait.Long);
        await Wait.UntilAsync("the leader has given up", () => Task.FromResult(!leader.IsLeader));
        await store.HealAsync();

        (await leader.Terms.Reader.ReadAsync().AsTask().WaitAsync(Wait.Long)).ShouldBeGreaterThan(first);
        leader.ExecuteTask!.IsCompleted.ShouldBeFalse();
        await leader.StopAsync(default);
    }

    private sealed class Writer : LeaderService
    {
        private readonly IBucket<long> _beats;

        public Writer(IAkkaKvClient client)
            : base(client.StrongBucket(StrongBuckets.Locks), "writer", NullLogger.Instance) =>
            (_beats, Lease) = (client.Bucket<long>("strong:beats"), TimeSpan.FromSeconds(4));

        public Channel<long> Terms { get; } = Channel.CreateUnbounded<long>();

        public TaskCompletionSource Failed { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        protected override async Task LeadAsync(long fencingToken, CancellationToken cancellationToken)
        {
            Terms.Writer.TryWrite(fencingToken);
            try
            {
                // Not cancelled by the loss of the lead, so that the outage always ends the term with an exception.
                while (!cancellationToken.IsCancellationRequested || !Failed.Task.IsCompleted)
                    await _beats.PutAsync("last", fencingToken, CancellationToken.None);
            }
            catch (AkkaKvException)
            {
                Failed.TrySetResult();
                throw;
            }
        }
    }
}
