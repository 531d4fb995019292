using System.Text;
using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Api.Structures;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Node.Gateway;
using AkkaKv.Server.Tests.Metrics;
using Grpc.Core;
using V1 = AkkaKv.Grpc.V1;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>Concurrent writers of one key on three healthy nodes, over each protocol.</summary>
[Collection(nameof(ObservedCluster))]
public sealed class WriteOrderTests : IAsyncLifetime
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");
    private static readonly PutRequest Put = new("v"u8.ToArray());

    private ObservedCluster _cluster = null!;
    private AkkaKvClient _client = null!;

    // One over HTTP, and one in the process of another node.
    private IAkkaKvClient[] Clients => [_client, _cluster.Nodes[1]];

    public async ValueTask InitializeAsync()
    {
        _cluster = await ObservedCluster.StartOrderingAsync();
        _client = _cluster.Connect();
    }

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task Updates_in_batches_each_run_once_and_get_their_own_results()
    {
        EntryKey[] keys = [.. Enumerable.Range(0, 100).Select(number => EntryKey.FromText("b", $"counter{number}"))];
        BatchPut[] increments = [.. keys.Select((key, at) => new BatchPut(key, new Update().Increment("", at).ToPut()))];

        var batch = await _client.PutManyAsync([.. increments, new(Key, Put)]);
        var combined = await Task.WhenAll(increments.Select(one => _client.PutAsync(one.Key, one.Put).AsTask()));
        var totals = await Task.WhenAll(keys.Select(key => _client.GetAsync(key, new RequestOptions(R: 2)).AsTask()));

        batch.Select(TextOf).ShouldBe([.. keys.Select((_, at) => $"[{at}]"), ""]);
        combined.Select(TextOf).Index().ShouldAllBe(one => one.Item == $"[{2 * one.Index}]" || one.Item == $"[{one.Index}]");
        totals.Select(one => Encoding.UTF8.GetString(one.Value.Siblings.Single().Value.Span))
            .ShouldBe(keys.Select((_, at) => $$"""{"$counter":{{2 * at}}}"""));

        static string TextOf(KvResult<WriteReceipt> write) => Encoding.UTF8.GetString(write.Value.Results.Span);
    }

    [Fact]
    public async Task Concurrent_puts_leave_one_of_their_values()
    {
        IBucket<string> bucket = _client.Bucket<string>("b");
        foreach (string key in Enumerable.Range(0, 40).Select(number => $"{number}"))
        {
            await Task.WhenAll(
                bucket.PutAsync(key, "http").AsTask(),
                bucket.PutManyAsync([new(key, "batch")]).AsTask(),
                Clients[1].Bucket<string>("b").PutAsync(key, "embedded").AsTask(),
                _client.ReplaceAsync(EntryKey.FromText("b", key), Put).AsTask());

            (await bucket.GetAsync(key)).ShouldBeOneOf("http", "batch", "embedded", "v");
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_of_concurrent_updates_counts_once(bool lastWriteWins)
    {
        var options = new BucketOptions<int> { Resolver = lastWriteWins ? ConflictResolver.LastWriteWins<int>() : null };

        await Task.WhenAll(Enumerable.Range(0, 8).Select(async writer =>
        {
            for (int round = 0; round < 10; round++)
                await Clients[writer % 2].Bucket("b", options).UpdateAsync("k", count => count + 1);
        }));

        (await _client.Bucket<int>("b").GetAsync("k")).ShouldBe(80);
    }

    [Fact]
    public async Task An_actor_reads_the_last_value_that_it_has_told()
    {
        using ActorSystem system = ActorSystem.Create("order");
        using Inbox inbox = Inbox.Create(system);
        IActorRef gateway = system.ActorOf(Props.Create<AkkaKvGateway>(_cluster.Nodes[0], "test", new ClusterMember("a")));
        for (int round = 0; round < 10; round++)
        {
            for (byte value = 1; value <= 10; value++)
                inbox.Send(gateway, new KvPut("b", $"{round}", new PutRequest(new[] { value }, LastWriteWins: true)));
            inbox.Send(gateway, new KvGet("b", $"{round}"));

            for (int put = 0; put < 10; put++)
                (await inbox.ReceiveAsync(Wait.Long)).ShouldBeOfType<KvWriteResponse>().Error.ShouldBeNull();
            var read = (await inbox.ReceiveAsync(Wait.Long)).ShouldBeOfType<KvGetResponse>();
            read.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldHaveSingleItem().ShouldBe((byte)10);
        }
    }

    [Fact]
    public async Task One_of_the_writers_that_expect_a_tag_wins()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(_cluster.Nodes[2]);
        (await _client.PutAsync(Key, Put)).Error.ShouldBeNull();
        for (int round = 0; round < 10; round++)
        {
            string tag = (await _client.GetAsync(Key)).Value.Siblings.ShouldHaveSingleItem().Tag;

            bool[] won = await Task.WhenAll(
                OverHttpAsync(tag), OverGrpcAsync(tag), ComposedAsync(Clients[0], tag), ComposedAsync(Clients[1], tag));

            won.Count(one => one).ShouldBe(1);
        }

        async Task<bool> OverHttpAsync(string expected) => await PutAsync(("If-Match", $"\"{expected}\"")) != 412;

        static async Task<bool> ComposedAsync(IKeyValueStore store, string expected) =>
            (await store.PutIfReadMatchesAsync(Key, Put, [expected])).Error?.Code != KvErrorCode.PreconditionFailed;

        async Task<bool> OverGrpcAsync(string expected)
        {
            try
            {
                await server.Kv.PutAsync(new() { Key = RoutesServer.KeyOf("b"), Condition = new() { Tag = expected } });
                return true;
            }
            catch (RpcException refusal) when (refusal.Trailers.GetValue("akkakv-error") == "precondition-failed")
            {
                return false;
            }
        }
    }

    [Fact]
    public async Task A_condition_that_still_holds_is_no_conflict_and_an_old_context_is_refused()
    {
        string old = (await _client.PutAsync(Key, Put)).Value.Context!.ToString();

        (await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => PutAsync(("If-Match", "*"))))).ShouldAllBe(status => status == 204);
        (await _client.HeadAsync(Key)).Value.Siblings.ShouldBe(1);

        (await PutAsync(("X-AkkaKv-Order", "if-unchanged"), ("X-AkkaKv-Context", old))).ShouldBe(412);
        (await PutAsync(("If-Match", "*"), ("X-AkkaKv-Context", old))).ShouldBe(412);
        (await _client.HeadAsync(Key)).Value.Siblings.ShouldBe(1);
    }

    [Fact]
    public async Task An_undefined_order_is_refused_and_a_defined_one_is_followed()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(_cluster.Nodes[2]);
        var undefined = new RequestOptions { Order = (WriteOrder)7 };
        foreach (IAkkaKvClient client in Clients)
        {
            (await client.PutAsync(Key, Put, undefined)).Error!.Detail.ShouldContain("if-unchanged; found 7");
            (await client.DeleteManyAsync([new(Key)], undefined))[0].Error!.Detail.ShouldContain("if-unchanged; found 7");
        }

        (await PutAsync(("X-AkkaKv-Order", "first"))).ShouldBe(400);
        await RoutesServer.RefusedAsync(OverGrpc((V1.Order)7), StatusCode.InvalidArgument, "invalid-quorum");

        (await OverGrpc(V1.Order.IfUnchanged)).SiblingCount.ShouldBe(1);
        (await OverGrpc(V1.Order.Replace)).SiblingCount.ShouldBe(1);
        (await _client.PutManyAsync([new(Key, Put)], new() { Order = WriteOrder.IfUnchanged }))[0]
            .Error!.Code.ShouldBe(KvErrorCode.PreconditionFailed);

        AsyncUnaryCall<V1.WriteResponse> OverGrpc(V1.Order order) =>
            server.Kv.PutAsync(new() { Key = RoutesServer.KeyOf("b"), Options = new() { Order = order } });
    }

    private async Task<int> PutAsync(params (string Name, string Value)[] headers)
    {
        using var request = new HttpRequestMessage(HttpMethod.Put, "/kv/b/k") { Content = new StringContent("v") };
        foreach ((string name, string value) in headers)
            request.Headers.Add(name, value);
        using HttpResponseMessage response = await _cluster.Http.SendAsync(request);
        return (int)response.StatusCode;
    }
}
