using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Configuration;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.AspNetCore;
using AkkaKv.Client;
using AkkaKv.Client.Options;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient;
using AkkaKv.ClusterClient.Options;
using AkkaKv.Node.Hosting;
using AkkaKv.Testing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.DependencyInjection;

namespace AkkaKv.Extensions.Tests.Support;

/// <summary>Three nodes with HTTP in the test's process. All tests share them, so each test uses its own buckets or keys.</summary>
/// <remarks>Mark a test class with <c>[Collection(nameof(ClusterFixture))]</c>, and take the fixture in its constructor.</remarks>
public sealed class ClusterFixture : IAsyncLifetime
{
    private const string Hocon = "akka { loglevel = OFF, stdout-loglevel = OFF }";

    private readonly DirectoryInfo _data = Directory.CreateTempSubdirectory("akkakv-extensions-");
    private WebApplication[] _programs = [];

    public IReadOnlyList<IAkkaKvNode> Nodes { get; private set; } = [];

    public IReadOnlyList<Uri> Urls { get; private set; } = [];

    /// <summary>The first node, called in process.</summary>
    public IAkkaKvClient Embedded => _programs[0].Services.GetRequiredService<IAkkaKvClient>();

    /// <summary>An actor system outside of the cluster.</summary>
    public ActorSystem Outside { get; } = ActorSystem.Create("outside", ConfigurationFactory
        .ParseString(Hocon + "\nakka { actor.provider = remote, remote.dot-netty.tcp { hostname = 127.0.0.1, port = 0 } }")
        .WithFallback(AkkaKvClusterClient.Config));

    /// <summary>The first node, called from <see cref="Outside"/>.</summary>
    public AkkaKvClusterClient OverAkka { get; private set; } = null!;

    /// <summary>Another cluster.</summary>
    public TestStore InMemory { get; private set; } = null!;

    /// <summary>A network client of all nodes.</summary>
    public AkkaKvClient Client { get; private set; } = null!;

    /// <summary>A name for a bucket or a key that no other test uses.</summary>
    public static string NewName() => $"{Guid.NewGuid():N}";

    public IAkkaKvClient ClientOf(bool isEmbedded) => isEmbedded ? Embedded : Client;

    public async ValueTask InitializeAsync()
    {
        // Synchronous interfaces such as IXmlRepository block threads of the pool that the nodes need too.
        ThreadPool.SetMinThreads(32, 32);
        Urls = [.. FreePorts.Take(3).Select(static port => new Uri($"http://127.0.0.1:{port}"))];
        AkkaKvMember[] members = [.. FreePorts.Take(3).Select((port, index) =>
            new AkkaKvMember($"node-{index + 1}", $"127.0.0.1:{port}") { Http = Urls[index].OriginalString })];
        _programs = [.. members.Select(member => Build(member, members))];
        await Task.WhenAll(_programs.Select(static program => program.StartAsync()));
        Nodes = [.. _programs.Select(static program => program.Services.GetRequiredService<IAkkaKvNode>())];
        var options = new AkkaKvClientOptions { Endpoints = [.. Urls], AttemptTimeout = Wait.Long / 2, Deadline = Wait.Long };
        Client = new AkkaKvClient(options, TimeProvider.System, new Random(1));
        foreach (IAkkaKvNode node in Nodes)
            await Wait.UntilAsync("the node serves ordinary and strong keys", () => ServesAsync(node), 3 * Wait.Long);
        var akka = Akka.Cluster.Cluster.Get(_programs[0].Services.GetRequiredService<ActorSystem>());
        await akka.JoinAsync(akka.SelfAddress);
        var contact = new AkkaKvClusterClientOptions
        {
            Contacts = [$"{akka.SelfAddress}"],
            AttemptTimeout = Wait.Long / 2,
            Deadline = Wait.Long,
            AcceptableHeartbeatPause = Wait.Long,
        };
        OverAkka = new AkkaKvClusterClient(Outside, contact, TimeProvider.System);
        InMemory = await TestStore.StartAsync(new() { Deadline = Wait.Long, Settings = { ["Limits:RequestTimeoutMillis"] = "30000" } });
    }

    public async ValueTask DisposeAsync()
    {
        Client?.Dispose();
        InMemory?.Dispose();
        await Outside.Terminate();
        await Task.WhenAll(_programs.Select(static program => Task.Run(async () =>
        {
            await program.StopAsync();
            await program.DisposeAsync();
        })));
        _data.Delete(recursive: true);
    }

    // The keys cover all partitions, because each begins to vote at its own time.
    private static async Task<bool> ServesAsync(IAkkaKvNode node)
    {
        var all = new RequestOptions(R: 3, Mode: QuorumMode.Strict, Timeout: TimeSpan.FromSeconds(2));
        EntryKey[] strong = [.. Enumerable.Range(0, 64).Select(static number => EntryKey.FromText("strong:probe", $"{number}"))];
        return (await node.GetAsync(EntryKey.FromText("probe", "key"), all)).Error is null
            && (await node.GetManyAsync(strong, new RequestOptions(Timeout: all.Timeout))).All(static read => read.Error is null)
            && (await node.HealthAsync()).Value.Ready;
    }

    private WebApplication Build(AkkaKvMember self, AkkaKvMember[] members)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().UseUrls(self.Http!);
        builder.Services.AddRouting().AddAkkaKv().AddAkka("program", akka => akka
            .AddHocon(Hocon, HoconAddMode.Prepend)
            .WithRemoting(new RemoteOptions { HostName = "127.0.0.1", Port = 0 })
            .WithClustering()
            .WithAkkaKv(node =>
            {
                (node.NodeName, node.DataDirectory, node.Partitions) = (self.Name, Path.Combine(_data.FullName, self.Name), 8);
                node.Settings["Akka:Sharding"] = "false";
                node.Settings["Akka:MemberEvents"] = "ignore";
                node.Settings["Limits:RequestTimeoutMillis"] = "30000";
                node.Settings["Gossip:IntervalMillis"] = "200";
                node.Settings["Gossip:AcceptablePauseMillis"] = "120000";
                foreach (AkkaKvMember member in members)
                    node.Members.Add(member);
            }));
        WebApplication program = builder.Build();
        program.MapAkkaKv();
        return program;
    }
}

[CollectionDefinition(nameof(ClusterFixture))]
public sealed class SharedCluster : ICollectionFixture<ClusterFixture>;
