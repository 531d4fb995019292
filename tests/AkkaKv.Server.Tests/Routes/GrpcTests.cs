using System.Buffers.Text;
using AkkaKv.AspNetCore;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Grpc;
using AkkaKv.Grpc.V1;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Grpc.Core;
using Grpc.Health.V1;
using Grpc.Net.Client;
using Grpc.Reflection.V1;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using static AkkaKv.Server.Tests.Routes.RoutesServer;
using static Grpc.Health.V1.HealthCheckResponse.Types;

namespace AkkaKv.Server.Tests.Routes;

[Collection(nameof(ServedNode))]
public sealed class GrpcTests(ServedNode node)
{
    [Fact]
    public async Task Siblings_and_contexts_are_those_of_HTTP()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        Key key = KeyOf("siblings");
        await server.Http.PutAsync("/kv/siblings/k", new StringContent("a"));
        WriteResponse second = await server.Kv.PutAsync(new() { Key = key, Value = Text("b") });
        (second.SiblingCount, second.Context.IsEmpty, second.Quorum.Coordinator).ShouldBe((2, true, "solo"));

        GetResponse both = await server.Kv.GetAsync(new() { Key = key });
        both.Siblings.Select(one => one.Value.ToStringUtf8()).ShouldBe(["a", "b"]);
        (await server.Http.GetAsync("/kv/siblings/k")).Header("X-AkkaKv-Context").ShouldBe(Base64Url.EncodeToString(both.Context.Span));
        await RefusedAsync(
            server.Kv.PutAsync(new() { Key = KeyOf("other"), Context = both.Context }), StatusCode.InvalidArgument, "invalid-context");
        await server.Kv.PutAsync(new() { Key = key, Value = Text("ab"), Context = both.Context });
        (await server.Http.GetStringAsync("/kv/siblings/k")).ShouldBe("ab");

        (await server.Kv.DeleteAsync(new() { Key = key, Context = both.Context })).SiblingCount.ShouldBe(1);
        (await server.Kv.PutAsync(new() { Key = key, LastWriteWins = true })).SiblingCount.ShouldBe(1);
        await server.Kv.DeleteAsync(new() { Key = key });
        (await server.Kv.GetAsync(new() { Key = key })).Siblings.ShouldBeEmpty();
    }

    [Fact]
    public async Task Local_and_each_are_negative_quorums()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        Key key = KeyOf("local");

        (await server.Kv.PutAsync(new() { Key = key, Value = Text("a"), Options = new() { W = Api.Quorums.Each } })).Quorum.Needed.ShouldBe(1);
        (await server.Kv.GetAsync(new() { Key = key, Options = new() { R = Api.Quorums.Local } })).Siblings.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task A_value_keeps_its_type_and_expiry_and_an_update_has_results()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        await server.Kv.PutAsync(
            new() { Key = KeyOf("meta"), Value = Text("abc"), ContentType = "a/b", Ttl = TimeSpan.FromDays(2).ToDuration() });

        Sibling read = (await server.Kv.GetAsync(new() { Key = KeyOf("meta"), WithoutValues = true })).Siblings.Single();
        (read.ContentType, read.Value.Length, read.ValueBytes).ShouldBe(("a/b", 0, 3));
        (read.ExpiresAt - read.WrittenAt).ToTimeSpan().TotalDays.ShouldBe(2, tolerance: 0.1);

        PutRequest update =
            new() { Key = KeyOf("counter"), ContentType = Api.ContentTypes.Update, Value = Text("""[{"op":"increment","path":"/n"}]""") };
        (await server.Kv.PutAsync(update)).Results.ToStringUtf8().ShouldBe("[1]");
    }

    [Theory]
    [InlineData("conditions")]
    [InlineData("strong:conditions")]
    public async Task A_write_takes_effect_only_if_its_condition_holds(string bucket)
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        await FailsAsync(Put(new() { Exists = true }));
        string first = (await Put(new() { Exists = false })).Tag;
        await FailsAsync(Put(new() { Exists = false }));
        (await Put(new() { Tag = first })).SiblingCount.ShouldBe(1);
        await FailsAsync(server.Kv.DeleteAsync(new() { Key = KeyOf(bucket), Condition = new() { Tag = first } }));
        (await server.Kv.DeleteAsync(new() { Key = KeyOf(bucket), Condition = new() { Exists = true } })).SiblingCount.ShouldBe(0);

        AsyncUnaryCall<WriteResponse> Put(Condition condition) => server.Kv.PutAsync(new() { Key = KeyOf(bucket), Condition = condition });
        static Task FailsAsync(AsyncUnaryCall<WriteResponse> call) =>
            RefusedAsync(call, StatusCode.FailedPrecondition, "precondition-failed");
    }

    [Fact]
    public async Task A_strong_write_takes_effect_once_and_its_context_is_a_condition()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        PutRequest once = new() { Key = KeyOf("strong:once"), IdempotencyKey = "order-1" };
        WriteResponse first = await server.Kv.PutAsync(once);
        (await server.Kv.PutAsync(once)).Tag.ShouldBe(first.Tag);

        PutRequest swap = new() { Key = once.Key, Context = first.Context };
        await server.Kv.PutAsync(swap);
        await RefusedAsync(server.Kv.PutAsync(swap), StatusCode.FailedPrecondition, "precondition-failed");
    }

    [Fact]
    public async Task An_update_of_an_ordinary_key_counts_once()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        PutRequest once = new() { Key = KeyOf("counted"), IdempotencyKey = "order-1" };
        (once.Value, once.ContentType) = (ByteString.CopyFromUtf8("""[{"op":"increment","path":""}]"""), Api.ContentTypes.Update);
        await server.Kv.PutAsync(once);
        await server.Kv.PutAsync(once);

        (await server.Kv.GetAsync(new() { Key = once.Key })).Siblings.ShouldHaveSingleItem().Value.ToStringUtf8().ShouldBe("""{"$counter":1}""");
    }

    [Fact]
    public async Task Each_key_of_a_batch_has_its_own_result_and_a_scan_lists_the_keys()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        Key[] keys = [.. Enumerable.Range(0, 128).Select(index => KeyOf("many", index == 0 ? new string('k', 16_385) : $"{index}"))];
        var puts = keys.Select((key, index) => new PutRequest { Key = key, Value = index == 1 ? Zeros(70_000) : key.Name });
        (await server.Kv.BatchPutAsync(new() { Puts = { puts } })).Results.Count(one => one.Error is null).ShouldBe(127);
        await server.Kv.BatchDeleteAsync(new() { Deletes = { new DeleteRequest { Key = keys[2] } } });

        (await server.Kv.BatchGetAsync(new() { Keys = { keys } })).Results.Take(4)
            .Select(one => one.Error?.Type ?? one.Response.Siblings.SingleOrDefault()?.Value.ToStringUtf8())
            .ShouldBe([null, "object-too-large", null, "3"]);
        await RefusedAsync(server.Kv.BatchGetAsync(new() { Keys = { keys, keys[1] } }), StatusCode.InvalidArgument, "invalid-count");
        PutRequest conditional = new() { Key = keys[1], Condition = new() { Exists = false } };
        await RefusedAsync(server.Kv.BatchPutAsync(new() { Puts = { conditional } }), StatusCode.InvalidArgument, "invalid-body");

        (List<Key> listed, ScanRequest scan) = ([], new() { Bucket = "many", Prefix = Text("2"), Limit = 3 });
        do
        {
            ScanResponse page = await server.Kv.ScanAsync(scan);
            page.Keys.Count.ShouldBeLessThanOrEqualTo(3);
            listed.AddRange(page.Keys);
            scan.Cursor = page.NextCursor;
        }
        while (scan.Cursor.Length > 0);
        listed.ShouldBe(keys[20..30], ignoreOrder: true);

        scan = new() { Bucket = "many", FromKey = keys[22].Name, BeforeKey = keys[27].Name, Sorted = true, Limit = 3 };
        long counted = 0;
        do
        {
            CountResponse part = await server.Kv.CountAsync(scan);
            (counted, scan.Cursor) = (counted + part.Keys, part.NextCursor);
        }
        while (scan.Cursor.Length > 0);
        counted.ShouldBe(5);
        scan.Cursor = (await server.Kv.ScanAsync(scan)).NextCursor;
        (await server.Kv.ScanAsync(scan)).Keys.ShouldBe(keys[25..27]);
    }

    [Fact]
    public async Task A_watch_continues_from_its_cursor_and_ends_when_the_node_stops()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        using var watch = server.Kv.Watch(new() { Bucket = "watched", Name = Text("k") });
        await watch.ResponseStream.MoveNext();
        await server.Kv.PutAsync(new() { Key = KeyOf("watched", "k2") });
        WriteResponse written = await server.Kv.PutAsync(new() { Key = KeyOf("watched") });
        WatchResponse put = await NextWriteAsync(watch);
        (put.Kind, put.Key, put.Tag).ShouldBe((WatchResponse.Types.Kind.Put, KeyOf("watched"), written.Tag));

        await server.Kv.DeleteAsync(new() { Key = put.Key });
        using var later = server.Kv.Watch(new() { Bucket = "watched", Cursor = put.Cursor });
        (await NextWriteAsync(later)).Kind.ShouldBe(WatchResponse.Types.Kind.Delete);

        server.App.Lifetime.StopApplication();
        await RefusedAsync(NextWriteAsync(later), StatusCode.Unavailable, "not-ready");
    }

    [Fact]
    public async Task A_watch_of_a_history_has_the_existing_values_and_the_deletes_in_a_tag()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        var (buckets, history) = (new Buckets.BucketsClient(server.Channel), new BucketSettings { History = new() { Seconds = 3600 } });
        Key key = KeyOf("strong:followed", "{t}k");
        await server.Kv.PutAsync(new() { Key = key, Value = Text("v") });
        using var early = server.Kv.Watch(new() { Bucket = key.Bucket, Values = true });
        (await Should.ThrowAsync<RpcException>(early.ResponseStream.MoveNext())).Status.Detail.ShouldContain("history");
        await buckets.ConfigureBucketAsync(new() { Bucket = key.Bucket, Settings = history });

        using var watch = server.Kv.Watch(new() { Bucket = key.Bucket, Values = true, FromStart = true });
        WatchResponse put = await NextWriteAsync(watch);
        await server.Kv.DeleteAsync(new() { Key = key });
        WatchResponse delete = await NextWriteAsync(watch);

        (put.Key, put.Siblings.Single().Value).ShouldBe((key, Text("v")));
        (delete.Kind, delete.Key).ShouldBe((WatchResponse.Types.Kind.Delete, key));
        await buckets.ConfigureBucketAsync(new() { Bucket = key.Bucket, Settings = new() { DefaultTtl = history.History }, KeepOthers = true });
        history.DefaultTtl = history.History;
        (await buckets.GetBucketAsync(new() { Bucket = key.Bucket })).Settings.ShouldBe(history);
    }

    [Fact]
    public async Task Ids_are_issued_up_to_the_limit()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        long.Parse((await server.Kv.NextIdsAsync(new())).Ids.Single()).ShouldBePositive();
        (await server.Kv.NextIdsAsync(new() { Scheme = "uuid-v7", Count = 10_000 }))
            .Ids.Select(Guid.Parse).Distinct().Count().ShouldBe(10_000);
        await RefusedAsync(server.Kv.NextIdsAsync(new() { Count = 10_001 }), StatusCode.InvalidArgument, "invalid-count");
        await RefusedAsync(server.Kv.NextIdsAsync(new() { Scheme = "uuid" }), StatusCode.InvalidArgument, "invalid-body");
    }

    [Theory]
    [InlineData("'options':{'n':1,'r':1,'w':1,'strict':true}", "'options':{'w':2}", "invalid-quorum")]
    [InlineData("'options':{}", "'options':{'n':0}", "invalid-quorum")]
    [InlineData("'options':{'timeout':'60s'}", "'options':{'timeout':'61s'}", "invalid-timeout")]
    [InlineData("'ttl':'3600s'", "'ttl':'0s'", "invalid-body")]
    [InlineData("'ttl':'3000000000s'", "'ttl':'300000000000s'", "invalid-body")]
    [InlineData("'expiresAt':'2999-01-01T00:00:00Z'", "'expiresAt':'1999-01-01T00:00:00Z'", "invalid-metadata")]
    [InlineData("'condition':{'exists':false}", "'condition':{}", "invalid-body")]
    [InlineData("'idempotencyKey':''", "'idempotencyKey':'a'", "invalid-metadata")]
    public async Task An_invalid_field_is_refused_and_a_valid_one_is_accepted(string valid, string invalid, string type)
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        await RefusedAsync(Put(invalid), StatusCode.InvalidArgument, type);
        (await Put(valid)).SiblingCount.ShouldBe(1);

        AsyncUnaryCall<WriteResponse> Put(string fields) =>
            server.Kv.PutAsync(
                new(JsonParser.Default.Parse<PutRequest>($"{{{fields}}}".Replace('\'', '"'))) { Key = KeyOf("fields", valid) });
    }

    [Fact]
    public void An_error_has_the_cause_of_its_problem()
    {
        var expired = AspNetCore.Problems.Of(Api.RequestErrors.Expired(DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch));

        (expired.Cause, AkkaKv.Grpc.CallErrors.MessageOf(expired).Cause).ShouldBe(("expired", "expired"));
    }

    [Fact]
    public async Task Health_follows_the_readiness_of_the_node()
    {
        var facade = node.Facade();
        await using RoutesServer server = await StartAsync(facade);
        var health = new Health.HealthClient(server.Channel);
        (await Should.ThrowAsync<RpcException>(health.CheckAsync(new() { Service = "x" }).ResponseAsync))
            .StatusCode.ShouldBe(StatusCode.NotFound);
        using var watch = health.Watch(new() { Service = "akkakv.v1.KeyValue" });
        (await watch.ResponseStream.ReadAllAsync().FirstAsync()).Status.ShouldBe(ServingStatus.Serving);

        facade.Lifecycle.Close();

        (await health.CheckAsync(new())).Status.ShouldBe(ServingStatus.NotServing);
        (await watch.ResponseStream.ReadAllAsync().FirstAsync()).Status.ShouldBe(ServingStatus.NotServing);
        await RefusedAsync(server.Kv.PutAsync(new() { Key = KeyOf("b") }), StatusCode.Unavailable, "not-ready");
    }

    [Fact]
    public async Task A_program_maps_the_service_with_health_and_reflection()
    {
        await using TestServer program = await TestServer.StartProgramAsync(
            app => _ = (app.MapAkkaKv(), app.MapAkkaKvGrpc()),
            configure: services => services.AddSingleton<Api.IAkkaKvNode>(node.Facade()).AddAkkaKvGrpc()
                .Configure<KestrelServerOptions>(
                    kestrel => kestrel.ConfigureEndpointDefaults(port => port.Protocols = HttpProtocols.Http2)));
        using var channel = GrpcChannel.ForAddress(program.Url);

        (await new KeyValue.KeyValueClient(channel).PutAsync(new() { Key = KeyOf("program") })).Quorum.Coordinator.ShouldBe("solo");
        string[] services = await ListServicesAsync(channel, []);
        services.ShouldContain("akkakv.v1.KeyValue");
        services.ShouldContain("grpc.health.v1.Health");

        // The program has neither logins nor a policy.
        Metadata forwarded = new() { { "x-forwarded-for", "10.0.0.9" } };
        await RefusedAsync(
            new KeyValue.KeyValueClient(channel).PutAsync(new() { Key = KeyOf("program") }, forwarded), StatusCode.PermissionDenied, "forbidden");
    }

    internal static async Task<string[]> ListServicesAsync(GrpcChannel channel, Metadata headers)
    {
        using var call = new ServerReflection.ServerReflectionClient(channel).ServerReflectionInfo(headers);
        await call.RequestStream.WriteAsync(new() { ListServices = "" });
        return [.. (await call.ResponseStream.ReadAllAsync().FirstAsync()).ListServicesResponse.Service.Select(service => service.Name)];
    }
}
