using Akka.Actor;
using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient;
using AkkaKv.Node.Hosting;
using AkkaKv.Persistence.Benchmarks;
using Grpc.Net.Client;

namespace AkkaKv.Client.Benchmarks.Operations;

/// <summary>Opens the interfaces of a cluster of servers, and those of three nodes in this process.</summary>
/// <param name="contact">The address of a server's actor system.</param>
internal sealed class Interfaces(AkkaKvClientOptions options, string contact) : IDisposable
{
    private const string Silent = "akka { loglevel = OFF, stdout-loglevel = OFF }";

    private readonly Stack<IDisposable> _owned = new();
    private ActorSystem? _embedded;

    public async Task<ICalls> OpenAsync(string name) => name switch
    {
        "http" => new ClientCalls(Own(new AkkaKvClient(options, TimeProvider.System, new Random(1)))),
        "uncombined" => new ClientCalls(Own(new AkkaKvClient(options with { CombineCalls = false }, TimeProvider.System, new Random(1)))),
        "grpc" => new GrpcCalls([.. options.Endpoints.Select(url => Own(GrpcChannel.ForAddress(url)))]),
        "cluster" => new ClientCalls(Own(AkkaKvClusterClient.Connect(Own(OutsideSystem()), contact))),
        "messages" => new MessageCalls(await EmbeddedAsync(), AkkaKvExtension.Of(await EmbeddedAsync()).Gateway),
        "embedded" => new ClientCalls(AkkaKvExtension.Of(await EmbeddedAsync()).Client),
        _ => throw new ArgumentException($"There is no interface {name}.", nameof(name)),
    };

    public void Dispose()
    {
        while (_owned.TryPop(out IDisposable? owned))
            owned.Dispose();
    }

    // With Akka's default frame size.
    private static ActorSystem OutsideSystem() => ActorSystem.Create("bench", ConfigurationFactory
        .ParseString("akka.actor.provider = remote")
        .WithFallback(Silent)
        .WithFallback("akka.remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 }")
        .WithFallback(AkkaKvClusterClient.Config));

    private async Task<ActorSystem> EmbeddedAsync()
    {
        Config config = ConfigurationFactory.ParseString(Silent).WithFallback(AkkaKvConfig.Base);
        _embedded ??= (await EmbeddedNodes.StartAsync(Own(new TempDirectory()), () => Own(ActorSystem.Create("bench", config))))[0];

        // Unlike the gateway, the client waits until the nodes have met.
        var ordered = new RequestOptions { Order = WriteOrder.Replace };
        _ = (await AkkaKvExtension.Of(_embedded).Client.PutAsync(EntryKey.FromText("ready", "ready"), new(default), ordered)).Value;
        return _embedded;
    }

    private T Own<T>(T opened)
        where T : IDisposable
    {
        _owned.Push(opened);
        return opened;
    }
}
