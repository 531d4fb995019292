using System.Net;
using System.Net.Http.Json;
using AkkaKv.Api;
using AkkaKv.Api.Security;
using AkkaKv.Api.Strong;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Extensions.Ids;
using AkkaKv.Extensions.Tests.Support;
using AkkaKv.Ids;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Extensions.Tests.Ids;

[Collection(nameof(ClusterFixture))]
public sealed class LeasedIdTests(ClusterFixture cluster) : IAsyncLifetime
{
    public async ValueTask InitializeAsync()
    {
        foreach (IAkkaKvNode node in cluster.Nodes)
            await Wait.UntilAsync("the node makes ids", async () => (await node.Ids.NextAsync(IdScheme.Snowflake)).IsSuccess);
    }

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;

    [Fact]
    public async Task Two_hundred_generators_and_the_nodes_never_make_the_same_id()
    {
        IIdService[] services = [cluster.Client.Ids, .. cluster.Nodes.Select(node => node.Ids)];
        var all = new List<long>();

        // The second round takes over the numbers that the first has released.
        for (int round = 0; round < 2; round++)
        {
            LeasedIdGenerator[] pods = [.. Enumerable.Range(0, 200).Select(pod =>
                Generator(services[pod % 4], new ShiftedClock(TimeSpan.FromMilliseconds((pod - 100) * 20)), Wait.Long))];
            IIdGenerator[] generators = [.. pods, .. cluster.Nodes.Select(node => BlockIdGenerator.FromNodes(node.Ids))];
            long[][] made = await Task.WhenAll(generators.Select(generator => TakeAsync(generator, 1_000)));
            made.Select(ids => WorkerOf(ids[^1])).Distinct().Count().ShouldBe(203);
            made.All(ids => ids.SequenceEqual(ids.Order())).ShouldBeTrue();
            all.AddRange(made.SelectMany(ids => ids));
            await Task.WhenAll(pods.Select(pod => pod.DisposeAsync().AsTask()));
        }

        all.Distinct().Count().ShouldBe(2 * 203 * 1_000);
    }

    [Fact]
    public async Task The_lease_is_renewed_in_the_background_also_after_a_lost_response()
    {
        (FakeTimeProvider clock, FaultyLeases leases) = (new(DateTimeOffset.UtcNow), new(cluster.Embedded.Ids));
        await using LeasedIdGenerator generator = Generator(leases, clock, TimeSpan.Zero);
        long first = await generator.NextAsync();
        leases.LosesResponses = true;
        clock.Advance(TimeSpan.FromSeconds(15));
        await Wait.UntilAsync("a renewal is lost", () => leases.Responses == 2);
        await Wait.UntilAsync("it is repeated", () =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(100));
            return leases.Responses > 2;
        });
        WorkerOf(await generator.NextAsync()).ShouldBe(WorkerOf(first));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Ids_continue_without_the_cluster_until_the_lease_ends()
    {
        (ShiftedClock clock, FaultyLeases leases) = (new(TimeSpan.Zero), new(cluster.Embedded.Ids));
        await using LeasedIdGenerator generator = Generator(leases, clock, TimeSpan.Zero);
        await generator.NextAsync();
        leases.LosesResponses = true;
        long last = await generator.NextAsync();
        clock.Shift = TimeSpan.FromDays(1_000);
        (await Should.ThrowAsync<AkkaKvException>(() => TakeAsync(generator, 1))).Error.ShouldBe(FaultyLeases.Lost);
        clock.Shift = TimeSpan.Zero;
        (await generator.NextAsync()).ShouldBeGreaterThan(last);
    }

    [Theory]
    [Trait(Tier.Name, Tier.Full)]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_wrong_clock_gets_no_lease(int hours)
    {
        await using var generator = Generator(cluster.Embedded.Ids, new ShiftedClock(TimeSpan.FromHours(hours)), TimeSpan.Zero);
        (await Should.ThrowAsync<AkkaKvException>(() => TakeAsync(generator, 1))).Message.ShouldContain("Correct the wrong clock");
    }

    [Fact]
    public async Task A_clock_that_stepped_back_is_reported_without_waiting_for_the_cluster()
    {
        (ShiftedClock clock, FaultyLeases leases) = (new(TimeSpan.Zero), new(cluster.Embedded.Ids));
        await using LeasedIdGenerator generator = Generator(leases, clock, TimeSpan.Zero);
        await generator.NextAsync();
        (leases.Arrival, clock.Shift) = (new TaskCompletionSource().Task, TimeSpan.FromHours(-1));
        (await Should.ThrowAsync<AkkaKvException>(() => TakeAsync(generator, 1).WaitAsync(Wait.Long))).Message.ShouldContain("clock");
    }

    [Fact]
    public async Task A_release_covers_the_ids_of_all_threads()
    {
        var leases = new FaultyLeases(cluster.Client.Ids);
        LeasedIdGenerator generator = Generator(leases, TimeProvider.System, Wait.Long);
        long last = 0;
        Task taking = Task.Run(async () =>
        {
            while (true)
                Volatile.Write(ref last, await generator.NextAsync());
        });
        await Wait.UntilAsync("ids are made", () => Volatile.Read(ref last) > 0);
        await generator.DisposeAsync();
        await Should.ThrowAsync<ObjectDisposedException>(taking);
        SnowflakeId.Decode(last, SnowflakeLayout.Default).UnixMillis.ShouldBeLessThanOrEqualTo(leases.ReleasedAtMillis);
    }

    [Fact]
    public async Task A_lease_that_arrives_after_its_release_is_not_used()
    {
        var arrival = new TaskCompletionSource();
        var leases = new FaultyLeases(cluster.Client.Ids) { Arrival = arrival.Task };
        await using LeasedIdGenerator generator = Generator(leases, TimeProvider.System, Wait.Long);
        Task next = TakeAsync(generator, 1);
        await Wait.UntilAsync("the lease is granted", () => leases.Responses == 1);
        await generator.ReleaseAsync();
        arrival.SetResult();
        await next;
        leases.Holders.Distinct().Count().ShouldBe(2);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Clients_cannot_read_or_change_the_leases(bool isEmbedded)
    {
        IAkkaKvClient client = cluster.ClientOf(isEmbedded);
        (await client.StrongBucket(Principal.ReservedBucket).GetAsync("worker-leases")).Error!.Code.ShouldBe(KvErrorCode.Forbidden);
        (await client.DeleteAsync(EntryKey.FromText(Principal.ReservedBucket, "worker-leases")))
            .Error!.Code.ShouldBe(KvErrorCode.Forbidden);
        (await client.Ids.ReleaseWorkerAsync(Guid.NewGuid(), 0)).Value.Released.ShouldBeFalse();
        (await client.Ids.ReleaseWorkerAsync(Guid.Empty, 0)).Error!.Code.ShouldBe(KvErrorCode.InvalidMetadata);
    }

    [Fact]
    public async Task A_release_without_its_timestamp_is_refused()
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = cluster.Urls[0] };
        using HttpResponseMessage response = await http.PostAsJsonAsync("/ids/workers/release", new { holder = Guid.NewGuid() });
        response.StatusCode.ShouldBe(HttpStatusCode.BadRequest);
        (await response.Content.ReadAsStringAsync()).ShouldContain("lastMillis");
    }

    internal static async Task<long[]> TakeAsync(IIdGenerator generator, int count)
    {
        long[] ids = new long[count];
        for (int i = 0; i < count; i++)
            ids[i] = await generator.NextAsync();
        return ids;
    }

    private static LeasedIdGenerator Generator(IWorkerLeaseService leases, TimeProvider clock, TimeSpan retryTime) =>
        new(leases, clock, NullLogger.Instance) { RetryTime = retryTime };

    private static long WorkerOf(long id) => (id >> SnowflakeLayout.Default.SequenceBits) & SnowflakeLayout.Default.WorkerMax;

    private sealed class ShiftedClock(TimeSpan shift) : TimeProvider
    {
        public TimeSpan Shift { get; set; } = shift;

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
    }
}
