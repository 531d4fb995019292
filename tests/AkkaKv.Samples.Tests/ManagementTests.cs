using System.Net;
using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Remote;
using Akka.Remote.Hosting;
using Akka.Remote.Transport;
using AkkaKv.Api;
using AkkaKv.Architecture.Tests;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Management;
using AkkaKv.Node.Hosting;
using AkkaKv.Security.Certificates;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using AkkaCluster = Akka.Cluster.Cluster;

namespace AkkaKv.Samples.Tests;

/// <summary>Programs with AkkaKv.Management in this process. RollingUpdateTests cover the Kubernetes API.</summary>
public sealed partial class ManagementTests : IAsyncLifetime
{
    // The adapter "trttl" can cut the network.
    private const string Hocon = """
        akka {
          loglevel = ERROR
          remote.dot-netty.tcp.applied-adapters = [trttl]
          cluster {
            failure-detector.acceptable-heartbeat-pause = 8s
            split-brain-resolver { stable-after = 5s, down-all-when-unstable = off }
            down-removal-margin = 500ms
          }
        }
        """;

    private readonly TempDirectory _work = new();
    private readonly int[] _ports = FreePorts.Take(3);
    private readonly int[] _peerPorts = FreePorts.Take(3);
    private readonly HttpClient _http = new();
    private readonly List<IHost> _programs = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (IHost program in _programs.AsEnumerable().Reverse())
        {
            await program.StopAsync();
            program.Dispose();
        }

        _http.Dispose();
        _work.Dispose();
    }

    [Fact]
    public async Task Listed_programs_wait_for_the_founders_and_down_a_member_that_is_cut_off()
    {
        ActorSystem[] majority = [await StartAsync(Listed(0)), await StartAsync(Listed(1))];
        await UntilAsync(0, "/ready", HttpStatusCode.ServiceUnavailable, "akkakv-member: Unhealthy");
        await UntilAsync(0, "/alive", HttpStatusCode.OK, "akkakv-alive: Healthy");
        ActorSystem isolated = await StartAsync(Listed(2));
        for (int program = 0; program < 3; program++)
            await UntilAsync(program, "/ready", HttpStatusCode.OK, "akkakv-member: Healthy");
        await UntilAllShardsRespondAsync(isolated);

        foreach (ActorSystem other in majority)
            await Task.WhenAll(CutAsync(isolated, other), CutAsync(other, isolated));

        await _programs[2].WaitForShutdownAsync().WaitAsync(SampleApp.Patience);
        await Wait.UntilAsync("the member is removed", () => AkkaCluster.Get(majority[0]).State.Members.Count == 2);
        await UntilAllShardsRespondAsync(majority[0]);
    }

    [Fact]
    public async Task A_program_joins_by_DNS_and_can_use_the_store_until_its_singletons_end()
    {
        ActorSystem first = await StartAsync(ByDns("127.0.0.1"));
        ActorSystem second = await StartAsync(ByDns("127.0.0.2"));
        await Wait.UntilAsync("both are members", () => AkkaCluster.Get(second).State.Members.Count == 2);
        await UntilAllShardsRespondAsync(second);
        EntryKey key = EntryKey.FromText("state", "singleton");
        IAkkaKvNode leaving = AkkaKvExtension.Of(second).Api;
        CoordinatedShutdown.Get(second).AddTask(CoordinatedShutdown.PhaseClusterExiting, "save", async () =>
        {
            await leaving.PutAsync(key, new PutRequest("saved"u8.ToArray()));
            return Akka.Done.Instance;
        });

        await _programs[1].StopAsync();

        (await AkkaKvExtension.Of(first).Api.GetAsync(key, new RequestOptions(R: 1))).Value.Siblings.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task A_program_whose_node_cannot_start_is_not_alive()
    {
        using var taken = FreePorts.Hold(_peerPorts[0]);

        await StartAsync(ByDns("127.0.0.1"));

        await UntilAsync(0, "/alive", HttpStatusCode.ServiceUnavailable, "akkakv-alive: Unhealthy");
    }

    [Fact]
    public async Task A_flood_of_connections_displaces_only_its_own()
    {
        await StartAsync(ByDns("127.0.0.1"));
        await UntilAsync(0, "/alive", HttpStatusCode.OK, "akkakv-alive: Healthy");
        using TcpClient earlier = Connect("127.0.0.1");

        TcpClient[] flood = [.. Enumerable.Range(0, 200).Select(_ => Connect("127.0.0.2"))];

        await Wait.UntilAsync("128 are left", () => flood.Count(tcp => !tcp.Client.Poll(0, SelectMode.SelectRead)) < 128);
        (await SendAsync(Connect("127.0.0.1"), "GET /alive")).ShouldStartWith("HTTP/1.1 200");
        (await SendAsync(earlier, "GET /alive")).ShouldMatch("(?s)^HTTP/1.1 200.*Connection: close");
        (await SendAsync(Connect("127.0.0.1"), "GET /alive", $"A: {new string('a', 9000)}\r\n")).ShouldStartWith("HTTP/1.1 431");
        Array.ForEach(flood, tcp => tcp.Dispose());
    }

    [Fact]
    public async Task The_port_serves_only_the_documented_routes_and_ignores_credentials()
    {
        await StartAsync(ByDns("127.0.0.1"));
        var rows = new List<string>();
        foreach (string route in RoutesOf(await SendAsync(Connect("127.0.0.1"), "GET /")))
        {
            string path = route.Split(' ')[1];
            string[] responses = await Task.WhenAll(
            [
                SendAsync(Connect("127.0.0.1"), route), SendAsync(Connect("127.0.0.1"), route, "Authorization: Basic YTpi\r\n"),
                .. "POST PUT DELETE".Split(' ').Select(method => SendAsync(Connect("127.0.0.1"), $"{method} {path}")),
            ]);
            rows.Add($"| `{route}` | {string.Join(" | ", responses.Select(CellOf))} |");
        }

        (await SendAsync(Connect("127.0.0.1"), "GET /ready?x=1")).ShouldStartWith("HTTP/1.1 404");
        rows.ShouldBe(SourceTree.Lines("tests/Permissions/akka.md").Where(line => line.StartsWith("| `GET", StringComparison.Ordinal)));
    }

    [Fact]
    public void Invalid_options_are_refused_with_all_reasons()
    {
        var options = new ManagementOptions { Host = "0.0.0.0", Port = 0, Endpoints = { "shop-0" } };

        var refused = Should.Throw<AkkaKvConfigurationException>(
            () => new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithAkkaKvManagement(options));

        refused.Reasons.Select(reason => reason.Split("; found ")[1]).ShouldBe(["'0.0.0.0'.", "0.", "'shop-0'.", "1."]);
    }

    [Fact]
    public void Half_of_the_programs_may_not_found_a_cluster()
    {
        var options = new ManagementOptions { Founders = 2, Endpoints = { "a:1", "b:1", "c:1", "d:1" } };

        var refused = Should.Throw<AkkaKvConfigurationException>(
            () => new AkkaConfigurationBuilder(new ServiceCollection(), "shop").WithAkkaKvManagement(options));

        refused.Reasons.ShouldHaveSingleItem().ShouldContain("exceed half of the 4 endpoints");
    }

    // The address is for documentation (RFC 5737), so a start that passes the check fails when it opens the port.
    [Theory]
    [InlineData(false, false, "The management port listens at 192.0.2.1 without TLS")]
    [InlineData(false, true, "Cannot listen at 192.0.2.1")]
    [InlineData(true, false, "Cannot listen at 192.0.2.1")]
    public async Task A_port_beyond_loopback_needs_certificates_or_the_consent_to_be_insecure(bool hasTls, bool isInsecure, string text)
    {
        var refused = await Should.ThrowAsync<AkkaKvConfigurationException>(
            () => StartAsync(ByDns("192.0.2.1"), hasTls ? Authority("own") : null, isInsecure));

        refused.Reasons.ShouldHaveSingleItem().ShouldContain(text);
    }

    private static Task<bool> CutAsync(ActorSystem from, ActorSystem to) =>
        ((IRemoteActorRefProvider)((ExtendedActorSystem)from).Provider).Transport.ManagementCommand(
            new SetThrottle(AkkaCluster.Get(to).SelfAddress, ThrottleTransportAdapter.Direction.Both, Blackhole.Instance));

    private static async Task UntilAllShardsRespondAsync(ActorSystem system)
    {
        IActorRef region = await ActorRegistry.For(system).GetAsync<AkkaKvRegion>().WaitAsync(Wait.Long);
        await Wait.UntilAsync("all shards respond", async () =>
        {
            Task<KvGetResponse[]> reads = Task.WhenAll(
                Enumerable.Range(0, 64).Select(key => region.Ask<KvGetResponse>(new KvGet("carts", $"{key}"), TimeSpan.FromSeconds(3))));
            await ((Task)reads).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return reads.IsCompletedSuccessfully && (await reads).All(read => read.Error is null);
        });
    }

    private static string[] RoutesOf(string notFound) => notFound.Split("serves ")[1].Split(".\n")[0].Split(", ");

    private static string CellOf(string response) => response[9..12] is "200" or "503" ? "served" : response[9..12];

    private static Task<string> SendAsync(TcpClient tcp, string request, string headers = "") =>
        SendAsync(tcp.GetStream(), request, headers);

    private static Task<string> SendAsync(Stream stream, string request, string headers = "") =>
        SendHeadAsync(stream, $"{request} HTTP/1.1\r\nHost: a\r\n{headers}");

    private static async Task<string> SendHeadAsync(Stream stream, string lines)
    {
        using var reader = new StreamReader(stream);
        await stream.WriteAsync(Encoding.Latin1.GetBytes($"{lines}\r\n"));
        return await reader.ReadToEndAsync().WaitAsync(Wait.Long);
    }

    private TcpClient Connect(string source)
    {
        var tcp = new TcpClient(new IPEndPoint(IPAddress.Parse(source), 0));
        tcp.Connect(IPAddress.Loopback, _ports[0]);
        return tcp;
    }

    private ManagementOptions Listed(int program) =>
        new() { Port = _ports[program], Endpoints = { $"127.0.0.1:{_ports[0]}", $"127.0.0.1:{_ports[1]}", $"127.0.0.1:{_ports[2]}" } };

    private ManagementOptions ByDns(string host) =>
        new() { Discovery = DiscoveryMethod.Dns, Service = "localhost", Host = host, Port = _ports[0], Founders = 1 };

    private async Task<ActorSystem> StartAsync(ManagementOptions options, CertificateDirectory? authority = null, bool isInsecure = false)
    {
        (options.StableMillis, options.DrainMillis) = (0, 0);
        string name = $"node-{_programs.Count}";
        string? certificates = Path.GetDirectoryName(authority?.IssueNode(name, ["localhost"]));
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Services.AddHealthChecks();
        builder.Services.AddAkka("shop", akka => (certificates is null ? akka : akka.WithAkkaKvTls(certificates, name))
            .AddHocon(Hocon, HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", port: 0)
            .WithClustering()
            .WithAkkaKv(node =>
            {
                (node.NodeName, node.DataDirectory, node.Partitions) = (name, _work.Of(name), 16);
                node.Settings["Limits:RequestTimeoutMillis"] = "20000";
                node.Settings["Security:Insecure"] = isInsecure ? "true" : "false";
                if (certificates is not null)
                    node.Settings["Security:Certificates"] = certificates;
                foreach ((int index, int port) in _peerPorts.Index())
                    node.Members.Add(new AkkaKvMember($"node-{index}", $"127.0.0.1:{port}"));
            })
            .WithAkkaKvManagement(options));
        _programs.Add(builder.Build());
        await _programs[^1].StartAsync();
        return _programs[^1].Services.GetRequiredService<ActorSystem>();
    }

    private Task UntilAsync(int program, string route, HttpStatusCode status, string line) =>
        Wait.UntilAsync($"{route} of node-{program} returns {status} with '{line}'", async () =>
        {
            using HttpResponseMessage response = await _http.GetAsync(new Uri($"http://127.0.0.1:{_ports[program]}{route}"));
            return response.StatusCode == status && (await response.Content.ReadAsStringAsync()).Contains(line, StringComparison.Ordinal);
        });
}
