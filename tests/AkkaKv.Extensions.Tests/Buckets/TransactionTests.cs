using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Testing;

namespace AkkaKv.Extensions.Tests.Buckets;

/// <summary>Typed transactions, beside what <c>ClientContract</c> shows for every client.</summary>
[Collection(nameof(ClusterFixture))]
public sealed class TransactionTests(ClusterFixture cluster)
{
    private readonly string _bucket = StrongNames.Prefix + ClusterFixture.NewName();

    [Fact]
    public async Task Transactions_that_only_read_a_key_share_it()
    {
        IBucket<int> numbers = cluster.Embedded.Bucket<int>(_bucket);
        TaskCompletionSource first = new(), all = new();
        int inside = 0;

        // All but the first wait for each other after their reads.
        Task[] callers = [.. Enumerable.Range(0, 5).Select(caller => cluster.Embedded.TransactAsync(async transaction =>
        {
            transaction.Put(numbers, $"{caller}", await transaction.GetAsync(numbers, "price") + 1);
            if (caller > 0 && Interlocked.Increment(ref inside) == 4)
                all.SetResult();
            await (caller == 0 ? first : all).Task;
        }))];
        first.SetResult();
        await Task.WhenAll(callers).WaitAsync(Wait.Long);

        (inside, await numbers.KeysAsync().CountAsync()).ShouldBe((4, 5));
    }

    [Fact]
    public async Task A_transaction_does_not_wait_for_good_for_one_that_waits_for_it()
    {
        IBucket<int> numbers = cluster.Embedded.Bucket<int>(_bucket);
        int attempts = 0;

        await cluster.Embedded.TransactAsync(async outer =>
        {
            await outer.UpdateAsync(numbers, "key", number => number + 10);
            if (++attempts == 1)
                await cluster.Embedded.TransactAsync(async inner => await inner.UpdateAsync(numbers, "key", number => number + 1));
        }).WaitAsync(Wait.Long);

        (attempts, await numbers.GetAsync("key")).ShouldBe((2, 11));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task The_function_does_not_run_again_after_a_commit_whose_outcome_stays_unknown(bool clientThrows)
    {
        (int commits, int attempts) = (0, 0);
        IAkkaKvClient lossy = InterceptedClient.Of(cluster.Embedded, (_, first) =>
            first is StrongRequest { IsRead: false } commit ? new ValueTask<KvResult<StrongResult>>(LoseAsync(commit)) : null);
        IBucket<int> numbers = lossy.Bucket<int>(_bucket);

        Exception? failure = await Record.ExceptionAsync(() => lossy.TransactAsync(async transaction =>
        {
            await transaction.UpdateAsync(numbers, "a", _ => ++attempts);
            await transaction.UpdateAsync(numbers, "b", _ => attempts);
        }));

        failure.ShouldBeOfType(clientThrows ? typeof(IOException) : typeof(AkkaKvIndeterminateException));
        (attempts, await numbers.GetAsync("b")).ShouldBe((1, 1));

        async Task<KvResult<StrongResult>> LoseAsync(StrongRequest commit)
        {
            if (++commits > 1)
                return new KvError(KvErrorCode.InvalidMetadata, "The id is too old.");
            (await cluster.Embedded.ExecuteAsync(commit)).Value.Succeeded.ShouldBeTrue();
            return clientThrows ? throw new IOException() : new KvError(KvErrorCode.QuorumNotReached, "No reply.", KvOutcome.Indeterminate, true);
        }
    }
}
