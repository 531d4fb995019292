using AkkaKv.Api;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Ids;
using AkkaKv.Extensions.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using static AkkaKv.Extensions.Tests.Ids.LeasedIdTests;

namespace AkkaKv.Extensions.Tests.Ids;

[Collection(nameof(ClusterFixture))]
public sealed class BlockIdTests(ClusterFixture cluster)
{
    private readonly IStrongBucket _bucket = cluster.Client.StrongBucket("strong:sequences");
    private readonly string _name = ClusterFixture.NewName();

    [Fact]
    public async Task The_next_block_is_reserved_when_half_is_used()
    {
        var generator = BlockIdGenerator.FromSequence(_bucket, _name, blockSize: 4, startsAt: 11);
        (await TakeAsync(generator, 2)).ShouldBe([11, 12]);
        await Wait.UntilAsync("a block is reserved", async () => (await _bucket.GetAsync(_name)).Value.Value.Span.SequenceEqual("18"u8));
        (await TakeAsync(generator, 3)).ShouldBe([13, 14, 15]);
    }

    [Fact]
    public async Task Concurrent_generators_of_a_sequence_never_issue_the_same_number()
    {
        BlockIdGenerator[] generators = [.. Enumerable.Range(20, 5).Select(size => BlockIdGenerator.FromSequence(_bucket, _name, size))];
        long[][] made = await Task.WhenAll(Enumerable.Range(0, 20).Select(caller => Task.Run(() => TakeAsync(generators[caller % 5], 20))));
        made.SelectMany(ids => ids).Distinct().Count().ShouldBe(400);
    }

    [Fact]
    public async Task A_failed_request_is_reported_and_sent_again_by_the_next_call()
    {
        var generator = BlockIdGenerator.FromSequence(_bucket, _name);
        await _bucket.PutAsync(_name, "text"u8.ToArray());
        (await Should.ThrowAsync<AkkaKvException>(() => TakeAsync(generator, 1))).Message.ShouldContain("holds no number");
        await _bucket.PutAsync(_name, "41"u8.ToArray());
        (await generator.NextAsync()).ShouldBe(42);
    }

    [Fact]
    public async Task A_generator_refuses_a_sequence_that_went_back()
    {
        var generator = BlockIdGenerator.FromSequence(_bucket, _name, blockSize: 10);
        await generator.NextAsync();
        await _bucket.DeleteAsync(_name);
        (await Should.ThrowAsync<AkkaKvException>(() => TakeAsync(generator, 10))).Message.ShouldContain("went back from 10 to 0");
    }

    [Fact]
    public async Task A_running_generator_continues_above_the_gap_after_a_loss()
    {
        var generator = BlockIdGenerator.FromSequence(new LosingBucket(_bucket), _name, blockSize: 1);

        (await TakeAsync(generator, 2)).ToArray().ShouldBe([1, 10_000_001]);
    }

    [Fact]
    public async Task The_registration_can_take_blocks_from_the_nodes()
    {
        await Wait.UntilAsync("the node makes ids", async () => (await cluster.Embedded.Ids.NextAsync(IdScheme.Snowflake)).IsSuccess);
        await using ServiceProvider services = new ServiceCollection().AddSingleton(cluster.Embedded)
            .AddAkkaKvIds(ids => (ids.BlockScheme, ids.BlockSize) = (IdScheme.Snowflake, 7)).BuildServiceProvider();
        (await TakeAsync(services.GetRequiredService<IIdGenerator>().ShouldBeOfType<BlockIdGenerator>(), 50)).ShouldBeUnique();
    }

    /// <summary>Loses the key after the first reservation, and then treats one write as the nodes do after the loss of most copies.</summary>
    private sealed class LosingBucket(IStrongBucket bucket) : IStrongBucket
    {
        private int _calls;

        public async ValueTask<KvResult<StrongResult>> ExecuteAsync(
            IReadOnlyList<StrongStep> steps, string? id = null, CancellationToken cancellationToken = default)
        {
            StrongStep? first = ++_calls switch
            {
                3 => new StrongStep(StepKind.Delete, steps[0].Key),
                4 => steps[0] with { Value = "10000000"u8.ToArray(), IfVersion = null },
                _ => null,
            };
            if (first is not null)
                (await bucket.ExecuteAsync([first], id: null, cancellationToken)).Error.ShouldBeNull();
            return await bucket.ExecuteAsync(steps, id, cancellationToken);
        }

        public ValueTask<KvResult<HeldLock>> LockAsync(string name, LockOptions? options = null, CancellationToken cancellationToken = default) =>
            bucket.LockAsync(name, options, cancellationToken);
    }
}
