using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Api.Buckets;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Node.Hosting;
using AkkaKv.Storage.Disk;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace AkkaKv.Node.Tests.Hosting;

public sealed class SingleNodeTests : IDisposable
{
    private static readonly Dictionary<string, string> Patient = new() { ["Limits:RequestTimeoutMillis"] = "30000" };

    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-single-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Calls_wait_for_the_start_and_for_each_other_and_their_values_survive_a_restart()
    {
        IAkkaKvClient client;
        await using (ServiceProvider first = ServicesOf(_directory))
        {
            client = first.GetRequiredService<IAkkaKvClient>();
            Task<KvResult<IdBatch>> ids = client.Ids.NextAsync(IdScheme.Snowflake).AsTask();
            Task strong = client.Bucket<int>("strong:b").PutAsync("k", 7).AsTask();
            IBucket<int> bucket = client.Bucket<int>("b", new() { Requests = new(Timeout: TimeSpan.FromMinutes(1)) });
            await Task.WhenAll(Enumerable.Range(0, 3000).Select(key => bucket.PutAsync($"{key}", key).AsTask()).Append(strong));
            (await ids).Value.Ids.ShouldHaveSingleItem();
        }

        ValueTask<KvResult<EntrySnapshot>> late = client.GetAsync(EntryKey.FromText("b", "1"));
        late.IsCompleted.ShouldBeTrue();
        (await late).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.NotReady);

        await using var program = new ProgramNode(akka => akka.WithAkkaKvSingleNode(_directory, Patient));
        await program.StartAsync();
        AkkaKvExtension node = AkkaKvExtension.Of(program.System);
        (await node.Client.Bucket<int>("b").KeysAsync().CountAsync()).ShouldBe(3000);
        (await node.Gateway.Ask<KvGetResponse>(new KvGet("strong:b", "k"))).Siblings.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task Two_nodes_share_no_port_and_a_directory_in_use_fails_the_start()
    {
        await using ServiceProvider one = ServicesOf($"{_directory}/a"), other = ServicesOf($"{_directory}/b");
        await using ServiceProvider again = ServicesOf($"{_directory}/a");
        await Task.WhenAll(StartAsync(one), StartAsync(other));

        await Should.ThrowAsync<StoreOpenException>(() => StartAsync(again));
        KvError error = (await again.GetRequiredService<IAkkaKvClient>().Ids.NextAsync(IdScheme.UuidV4)).Error.ShouldNotBeNull();
        error.Detail.ShouldStartWith("The start failed");
        error.Detail.ShouldNotContain("Retry in a moment");
    }

    [Theory]
    [InlineData("Cluster:W", "2")]
    [InlineData("Cluster:N", "3")]
    [InlineData("Limits:ValueByteMax", "1")]
    public void An_invalid_setting_is_named(string name, string value) => Should.Throw<AkkaKvConfigurationException>(() =>
        new ServiceCollection().AddAkkaKvSingleNode(_directory, new Dictionary<string, string> { [name] = value }))
        .Message.ShouldContain(name);

    [Fact]
    public async Task A_node_with_a_name_and_no_members_fails_the_start()
    {
        await using var program = new ProgramNode(akka => akka.WithAkkaKv(node =>
            (node.NodeName, node.DataDirectory, node.Endpoint) = ("node-1", _directory, $"127.0.0.1:{FreePorts.Take(1)[0]}")));

        (await Should.ThrowAsync<AkkaKvConfigurationException>(program.StartAsync)).Message.ShouldContain("WithAkkaKvSingleNode");
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public async Task A_single_node_grows_into_a_cluster_and_then_no_longer_starts_alone()
    {
        await using (ServiceProvider single = ServicesOf($"{_directory}/node-1"))
            await single.GetRequiredService<IAkkaKvClient>().Bucket<int>("b").PutManyAsync(Enumerable.Range(0, 50).ToDictionary(at => $"{at}"));
        string[] endpoints = [.. FreePorts.Take(2).Select(port => $"127.0.0.1:{port}")];

        await using (ProgramNode first = await StartMemberAsync("node-1", endpoints[0], seed: null))
        {
            (await first.Api.StageAsync(new(ChangeKind.Move, "node-1", new ClusterMember("node-1", endpoints[0])))).Error.ShouldBeNull();
            await CommitAsync(first.Api, changes: 1);
            await using ProgramNode second = await StartMemberAsync("node-2", endpoints[1], first);
            await CommitAsync(first.Api, changes: 1);
            (await first.Api.StageAsync(ClusterChange.OfReplicas(2))).Error.ShouldBeNull();
            await CommitAsync(first.Api, changes: 1);
            (await first.Api.GetAsync(EntryKey.FromText("b", "1"))).Value.Quorum.ShouldNotBeNull().N.ShouldBe(2);

            (await AkkaKvExtension.Of(second.System).Client.Bucket<int>("b").ScanAsync().CountAsync()).ShouldBe(50);
        }

        await using ServiceProvider alone = ServicesOf($"{_directory}/node-1");
        (await Should.ThrowAsync<AkkaKvConfigurationException>(() => StartAsync(alone))).Message.ShouldContain("several nodes");
    }

    private static async Task CommitAsync(IAkkaKvNode node, int changes)
    {
        await UntilAsync(async status => status.Staged.Count == changes && (await node.CommitAsync(status.Epoch)).IsSuccess);
        await UntilAsync(status => Task.FromResult(status is { Phase: TopologyPhase.Settled, Staged: [] }));

        async Task UntilAsync(Func<ClusterStatus, Task<bool>> holds)
        {
            using var over = new CancellationTokenSource(TimeSpan.FromSeconds(40));
            using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            while ((await node.StatusAsync()).ValueOrDefault is not { } status || !await holds(status))
                await ticks.WaitForNextTickAsync(over.Token);
        }
    }

    private async Task<ProgramNode> StartMemberAsync(string name, string endpoint, ProgramNode? seed)
    {
        var program = new ProgramNode(akka => akka.WithRemoting(ProgramNode.AnyPort).WithClustering().WithAkkaKv(node =>
        {
            (node.NodeName, node.DataDirectory, node.Endpoint, node.Join) = (name, $"{_directory}/{name}", endpoint, seed is not null);
            node.N = node.R = node.W = 1;
        }));
        await program.StartAsync();
        await Akka.Cluster.Cluster.Get(program.System).JoinAsync((seed ?? program).Address);
        await AkkaKvExtension.Of(program.System).Started;
        return program;
    }

    private static ServiceProvider ServicesOf(string directory) =>
        new ServiceCollection().AddAkkaKvSingleNode(directory, Patient).BuildServiceProvider();

    private static Task StartAsync(ServiceProvider services) => services.GetRequiredService<IHostedService>().StartAsync(default);
}
