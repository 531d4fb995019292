using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.Grpc;
using AkkaKv.Serving.Budget;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Net.Client.Configuration;
using static AkkaKv.Server.Tests.Routes.RoutesServer;
using V1 = AkkaKv.Grpc.V1;

namespace AkkaKv.Server.Tests.Routes;

[Collection(nameof(ServedNode))]
public sealed class GrpcLimitTests(ServedNode node)
{
    private const int ValueBytesMax = 1 << 20;

    [Theory]
    [InlineData(KvOutcome.NotAttempted, StatusCode.Unavailable, 3)]
    [InlineData(KvOutcome.Indeterminate, StatusCode.Unknown, 1)]
    public async Task A_retry_policy_repeats_only_a_write_that_was_not_attempted(KvOutcome outcome, StatusCode code, int expected)
    {
        int attempts = 0;
        var failing = new FakeAkkaKv { Error = new(KvErrorCode.QuorumNotReached, "Too few.", outcome, Retryable: true) };
        failing.Before = _ => Task.FromResult(++attempts);
        await using RoutesServer server = await StartAsync(failing);
        var policy = new RetryPolicy
        {
            MaxAttempts = 3, InitialBackoff = TimeSpan.FromMilliseconds(1), MaxBackoff = TimeSpan.FromMilliseconds(1),
            BackoffMultiplier = 1,
            RetryableStatusCodes = { StatusCode.Unavailable, StatusCode.Unknown },
        };
        var config = new ServiceConfig { MethodConfigs = { new() { Names = { MethodName.Default }, RetryPolicy = policy } } };
        using var channel = GrpcChannel.ForAddress(server.Http.BaseAddress!, new() { ServiceConfig = config });

        using var put = new V1.KeyValue.KeyValueClient(channel).PutAsync(new() { Key = KeyOf("b") });
        RpcException failure = await Should.ThrowAsync<RpcException>(put.ResponseAsync);

        (failure.StatusCode, failure.Trailers.GetValue("akkakv-outcome"), attempts).ShouldBe((code, EnumText.Of(outcome), expected));
        (await server.Kv.BatchPutAsync(new() { Puts = { new V1.PutRequest { Key = KeyOf("b") } } }))
            .Results.Single().Error.Indeterminate.ShouldBe(outcome == KvOutcome.Indeterminate);
    }

    [Fact]
    public async Task The_histogram_has_served_failed_and_refused_calls()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        var recorded = new ConcurrentBag<string>();
        using var meter = new Meter("calls");
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter)
                listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>(
            (_, _, tags, _) => recorded.Add(string.Join(' ', tags.ToArray().Select(tag => tag.Value))));
        listener.Start();
        server.Gate.Metrics.AddTo(meter);

        await server.Kv.GetAsync(new() { Key = KeyOf("b") });
        V1.PutRequest update = new() { Key = KeyOf("b"), ContentType = ContentTypes.Update };
        await RefusedAsync(server.Kv.PutAsync(update), StatusCode.InvalidArgument, "invalid-update");
        (await PostAsync(server, "Scan", [1])).Dispose();
        await server.App.StopAsync();

        string[] expected = ["ok grpc get", "not-attempted grpc update invalid-update", "not-attempted grpc list invalid-body"];
        recorded.ShouldBe(expected, ignoreOrder: true);
    }

    [Fact]
    public async Task A_deadline_shortens_the_timeout_and_never_extends_it()
    {
        var fake = new FakeAkkaKv { Limits = new() { RequestTimeout = TimeSpan.FromSeconds(60) } };
        await using RoutesServer server = await StartAsync(fake);
        await server.Kv.PutAsync(new() { Key = KeyOf("b") }, deadline: DateTime.UtcNow.AddSeconds(50));
        fake.LastOptions!.Timeout.ShouldNotBeNull().ShouldBeLessThan(TimeSpan.FromSeconds(50));
        await server.Kv.PutAsync(new() { Key = KeyOf("b") }, deadline: DateTime.UtcNow.AddHours(1));
        fake.LastOptions!.Timeout.ShouldBeNull();
    }

    [Fact]
    public async Task The_largest_value_passes_only_while_the_budgets_have_room()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        (RequestGate gate, V1.GetRequest get) = (server.Gate, new() { Key = KeyOf("large") });
        await RefusedAsync(Put(ValueBytesMax + 1), StatusCode.InvalidArgument, "value-too-large");
        await RefusedAsync(Put(3 * ValueBytesMax), StatusCode.InvalidArgument, "value-too-large");
        await server.UntilNothingIsReservedAsync();

        long most = gate.Limits.RequestBytesInFlightMax - 1000;
        gate.TryReserve(most, 0).ShouldBeTrue();
        await RefusedAsync(Put(ValueBytesMax), StatusCode.ResourceExhausted, "busy");
        gate.Release(most);
        await Put(ValueBytesMax);

        using (ResponseLease all = gate.Responses.Open())
        {
            all.TryHold(gate.Limits.ResponseBytesInFlightMax).ShouldBeTrue();

            // A read waits for memory until its timeout.
            var options = new V1.Options { Timeout = new() { Seconds = 2 } };
            await RefusedAsync(server.Kv.GetAsync(new() { Key = get.Key, Options = options }), StatusCode.ResourceExhausted, "busy");
        }

        (await server.Kv.GetAsync(get)).Siblings.Single().Value.Length.ShouldBe(ValueBytesMax);

        // A client that does not read keeps its reservation.
        await server.UntilNothingIsReservedAsync();
        using HttpResponseMessage unread = await PostAsync(server, "Get", Framed(get.ToByteArray()));
        await server.Http.GetAsync("/alive");
        gate.Responses.Bytes.ShouldBeGreaterThan(ValueBytesMax);

        AsyncUnaryCall<V1.WriteResponse> Put(int bytes) => server.Kv.PutAsync(new() { Key = get.Key, Value = Zeros(bytes) });
    }

    [Fact]
    public async Task A_large_write_is_shed_by_its_announced_length()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        byte[] prefix = Framed(new byte[ValueBytesMax])[..5];
        (await PostAsync(server, "Put", prefix)).Header("akkakv-error").ShouldBe("invalid-body");

        WriteWindow window = RouteServices.Of(server.App.Services).Entries.Value.Writes.Window;
        window.TryEnter(window.Size, out _).ShouldBeTrue();

        (await PostAsync(server, "Put", prefix)).Header("akkakv-error").ShouldBe("busy");
        await server.Kv.PutAsync(new() { Key = KeyOf("small") });
    }

    [Fact]
    public async Task Calls_and_watches_share_their_places_with_HTTP()
    {
        await using RoutesServer server = await StartAsync(node.Facade(limits: new() { RequestsInFlightMax = 1 }), connectionsMax: 4);
        server.Gate.TryEnter().ShouldBeTrue();
        await RefusedAsync(server.Kv.GetAsync(new() { Key = KeyOf("b") }), StatusCode.ResourceExhausted, "busy");
        server.Gate.Leave();

        for (int watchers = 0; watchers < 3; watchers++)
            await server.Kv.Watch(new()).ResponseStream.MoveNext();
        await RefusedAsync(server.Kv.Watch(new()).ResponseStream.MoveNext(), StatusCode.ResourceExhausted, "busy");
        await (await server.Http.GetAsync("/watch")).ProblemAsync(429, "busy");
        await server.Kv.GetAsync(new() { Key = KeyOf("b") });
    }

    [Fact]
    public async Task Compressed_messages_and_unknown_fields_are_refused()
    {
        await using RoutesServer server = await StartAsync(node.Facade());
        V1.GetRequest get = new() { Key = KeyOf("b") };
        await RefusedAsync(
            server.Kv.GetAsync(get, new Metadata { { "grpc-internal-encoding-request", "gzip" } }),
            StatusCode.Unimplemented, "unsupported-encoding");
        byte[] newer = [.. get.Key.ToByteArray(), 15 << 3, 1];
        await RefusedAsync(server.Kv.GetAsync(new() { Key = V1.Key.Parser.ParseFrom(newer) }), StatusCode.InvalidArgument, "invalid-body");
        await server.Kv.GetAsync(get);
    }

    [Fact]
    public void A_second_condition_does_not_replace_the_first()
    {
        V1.PutRequest tag = new() { Condition = new() { Tag = "t" } }, exists = new() { Condition = new() { Exists = true } };

        MessageCheck.ProblemOf(Framed(tag.ToByteArray()), V1.PutRequest.Descriptor).ShouldBeNull();
        MessageCheck.ProblemOf(Framed([.. tag.ToByteArray(), .. exists.ToByteArray()]), V1.PutRequest.Descriptor).ShouldNotBeNull();
        MessageCheck.ProblemOf(Framed([.. tag.Condition.ToByteArray(), .. exists.Condition.ToByteArray()]), V1.Condition.Descriptor)
            .ShouldNotBeNull();
    }

    [Theory]
    [InlineData(128, false)]
    [InlineData(100_000, true)]
    public void A_message_with_very_many_fields_is_refused_before_it_is_parsed(int keys, bool isRefused)
    {
        byte[] bytes = new V1.BatchGetRequest { Keys = { Enumerable.Repeat(new V1.Key(), keys) } }.ToByteArray();
        (MessageCheck.ProblemOf(Framed(bytes), V1.BatchGetRequest.Descriptor) is not null).ShouldBe(isRefused);
    }

    [Theory]
    [InlineData(1)]
    public void The_parser_accepts_every_damaged_message_that_the_check_accepts(int seed)
    {
        V1.PutRequest put = new() { Key = KeyOf("bucket"), Value = Text("v"), Ttl = new() { Seconds = 1 }, Options = new() { W = -1 } };
        (var random, int accepted) = (new Random(seed), 0);
        for (int round = 0; round < 3000; round++)
        {
            byte[] body = Framed(put.ToByteArray());
            for (int changes = random.Next(1, 4); changes > 0; changes--)
                body[random.Next(body.Length)] = (byte)random.Next(256);
            if (MessageCheck.ProblemOf(body, V1.PutRequest.Descriptor) is not null)
                continue;
            accepted++;
            V1.PutRequest.Parser.ParseFrom(body[5..]).ShouldBe(V1.PutRequest.Parser.WithDiscardUnknownFields(true).ParseFrom(body[5..]));
        }

        accepted.ShouldBeInRange(100, 2000);
    }

    private static byte[] Framed(byte[] message) => [0, .. BitConverter.GetBytes(IPAddress.HostToNetworkOrder(message.Length)), .. message];

    private static Task<HttpResponseMessage> PostAsync(RoutesServer server, string method, byte[] body) => server.Http.SendAsync(
        new(HttpMethod.Post, $"/akkakv.v1.KeyValue/{method}")
        {
            Version = HttpVersion.Version20, VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
        },
        HttpCompletionOption.ResponseHeadersRead);
}
