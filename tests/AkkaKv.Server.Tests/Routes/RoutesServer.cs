using System.Net;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Grpc.V1;
using AkkaKv.Node.Metrics;
using AkkaKv.Security.Certificates;
using AkkaKv.Server.Metrics;
using AkkaKv.Server.Routes;
using AkkaKv.Serving.Budget;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Microsoft.AspNetCore.Builder;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>The server's web application with all its routes, and its clients. At its end no request may hold a reservation.</summary>
internal sealed class RoutesServer(WebApplication app, RequestGate gate, NodeMetrics metrics) : IAsyncDisposable
{
    public WebApplication App => app;

    public RequestGate Gate => gate;

    public GrpcChannel Channel { get; } = GrpcChannel.ForAddress(app.Urls.Single());

    public HttpClient Http { get; } = new() { BaseAddress = new(app.Urls.Single()) };

    public KeyValue.KeyValueClient Kv => new(Channel);

    public static async Task<RoutesServer> StartAsync(IAkkaKvNode node, int connectionsMax = 1024, NodeCertificates? certificates = null)
    {
        var metrics = new NodeMetrics(node, "solo", TimeProvider.System);
        var options = new HttpFacadeOptions
        {
            Listen = new IPEndPoint(IPAddress.Loopback, 0), ConnectionsMax = connectionsMax, Certificates = certificates,
            UseMoreRoutes = OptionalRoutes.Use, MapOperatorRoutes = routes => MetricsRoute.Map(routes, metrics),
        };
        WebApplication app = HttpFacade.Build(options, node, TimeProvider.System);
        await app.StartAsync();
        return new RoutesServer(app, RequestGate.Of(node), metrics);
    }

    public static Key KeyOf(string bucket, string name = "k") => new() { Bucket = bucket, Name = Text(name) };

    public static ByteString Text(string text) => ByteString.CopyFromUtf8(text);

    public static ByteString Zeros(int bytes) => ByteString.CopyFrom(new byte[bytes]);

    public static Task RefusedAsync<T>(AsyncUnaryCall<T> call, StatusCode code, string type) =>
        RefusedAsync(call.ResponseAsync, code, type);

    public static async Task RefusedAsync(Task call, StatusCode code, string type)
    {
        RpcException refusal = await Should.ThrowAsync<RpcException>(call);
        (refusal.StatusCode, refusal.Trailers.GetValue("akkakv-error"), refusal.Trailers.GetValue("akkakv-outcome"))
            .ShouldBe((code, type, "not-attempted"), refusal.Message);
    }

    /// <summary>Skips the events that report only progress.</summary>
    public static async Task<WatchResponse> NextWriteAsync(AsyncServerStreamingCall<WatchResponse> watch) =>
        await watch.ResponseStream.ReadAllAsync().FirstAsync(one => one.Kind != WatchResponse.Types.Kind.Progress);

    public Task UntilNothingIsReservedAsync() =>
        Wait.UntilAsync("nothing is reserved", () => (gate.Requests, gate.Bytes, gate.Responses.Bytes) == (0, 0, 0));

    public async ValueTask DisposeAsync()
    {
        Channel.Dispose();
        Http.Dispose();
        await app.StopAsync();
        await app.DisposeAsync();
        metrics.Dispose();
        await UntilNothingIsReservedAsync();
    }
}
