using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Changes;

/// <summary>
/// samples/Embedded as three pods. As behind a service of Kubernetes, a new connection goes to a ready pod and stays there.
/// The clients use the program's own routes, and never repeat a failed request.
/// </summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class RollingUpdateTests(ITestOutputHelper output) : IAsyncLifetime
{
    private const int Pods = 3;
    private const int Clients = 9;

    private readonly ChangingCluster _cluster = new(output, Pods, isEmbedded: true);
    private readonly int[] _managementPorts = FreePorts.Take(Pods);
    private readonly HttpClient _probes = KvHttp.NewClient();
    private readonly ConcurrentQueue<string> _failures = new();
    private readonly int[] _visits = new int[Clients];
    private volatile bool _isOver;
    private int _connections;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        _isOver = true;
        foreach (NodeProcess pod in _cluster.All)
            output.WriteLine($"=== {pod.Name} ===\n{pod.Text}");
        await _cluster.DisposeAsync();
        _probes.Dispose();
    }

    [Fact]
    public async Task Pods_find_each_other_and_a_rolling_update_loses_no_request()
    {
        await using FakeKubernetes kubernetes = await FakeKubernetes.StartAsync(_cluster.Work.Of("account"), _managementPorts);
        await Task.WhenAll(Enumerable.Range(0, Pods).Select(pod => StartAsync(pod, kubernetes)));
        Task[] clients = [.. Enumerable.Range(0, Clients).Select(ShopAsync)];
        await UntilAllClientsAdvanceAsync();

        for (int pod = Pods - 1; pod >= 0; pod--)
        {
            (await _cluster.All[pod].TerminateAsync()).ShouldBe(0);
            await StartAsync(pod, kubernetes);
            await UntilAllClientsAdvanceAsync();
        }

        _isOver = true;
        await Task.WhenAll(clients);
        output.WriteLine($"{2 * _visits.Sum()} requests, {_failures.Count} failed");
        _failures.Take(20).ShouldBeEmpty();
    }

    private Task StartAsync(int pod, FakeKubernetes kubernetes)
    {
        NodeProcess node = _cluster.All[pod];
        node.Wrapper = kubernetes.Wrapper;
        node.Arguments =
        [
            .. ChangingCluster.ProgramArguments(node, [.. _cluster.All]),
            "--Logging:LogLevel:Microsoft.Extensions.Diagnostics.HealthChecks=None",
            "--AkkaKv:Cluster:Partitions=16",
            "--AkkaKv:Limits:RequestTimeoutMillis=20000",
            "--Management:Discovery=Kubernetes",
            "--Management:Service=shop",
            $"--Management:Port={_managementPorts[pod]}",
            "--Management:StableMillis=0",
        ];
        node.Start();
        return Wait.UntilAsync($"{node.Name} is ready", () => IsReadyAsync(pod));
    }

    private async Task<bool> IsReadyAsync(int pod) =>
        await new KvHttp(_probes, new Uri($"http://127.0.0.1:{_managementPorts[pod]}")).TryGetAsync("/ready") is { Status: 200 };

    private Task UntilAllClientsAdvanceAsync()
    {
        int[] before = [.. _visits];
        return Wait.UntilAsync("every client is served", () => _visits.Zip(before).All(visits => visits.First > visits.Second));
    }

    // A visit reads and writes through the local node, so its count shows a lost write. A cart is read through the shard region.
    private async Task ShopAsync(int client)
    {
        using HttpClient http = KvHttp.NewClient(handler => handler.ConnectCallback = (_, cancellation) => ConnectAsync(cancellation));
        var shop = new KvHttp(http, new Uri("http://localhost"));
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        for (int visit = 1; !_isOver && await ticks.WaitForNextTickAsync(); visit++)
        {
            try
            {
                KvAnswer counted = await shop.PostAsync($"/visits/page-{client}");
                KvAnswer cart = await shop.GetAsync($"/carts/guest-{client}-{visit}");
                if (counted.Text != visit.ToString(CultureInfo.InvariantCulture) || cart.Status != 404)
                    _failures.Enqueue($"client {client}, visit {visit}: {counted}; cart: {cart}");
            }
            catch (Exception lost) when (lost is HttpRequestException or OperationCanceledException)
            {
                _failures.Enqueue($"client {client}, visit {visit}: {lost}");
            }

            Volatile.Write(ref _visits[client], visit);
        }
    }

    private async ValueTask<Stream> ConnectAsync(CancellationToken cancellation)
    {
        int pod = 0;
        await Wait.UntilAsync("a pod is ready", () => IsReadyAsync(pod = Interlocked.Increment(ref _connections) % Pods));
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync("127.0.0.1", _cluster.All[pod].HttpPort, cancellation);
        return new NetworkStream(socket, ownsSocket: true);
    }
}
