using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Cluster.Sharding;
using Akka.Event;
using Akka.Hosting;
using Akka.Remote.Hosting;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Node.Gateway;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Sharding;
using AkkaKv.Serving.Overview;
using AkkaKv.Storage.Disk;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using AkkaCluster = Akka.Cluster.Cluster;
using MemberEventMode = AkkaKv.Node.Settings.MemberEventMode;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>Programs with an Akka cluster and shard regions of their own that add AkkaKv, before or after those.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class ProgramClusterTests : IAsyncLifetime
{
    private const int Partitions = 32;

    // Generous: a machine under load may stall for seconds.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);

    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-program-").FullName;
    private readonly List<ProgramNode> _programs = [];

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        foreach (ProgramNode program in _programs)
            await program.DisposeAsync();
        Directory.Delete(_directory, recursive: true);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_members_region_reaches_the_owners_whatever_the_order_of_the_calls(bool isClusteringFirst)
    {
        ProgramNode[] nodes = await StartNodesAsync(isClusteringFirst);

        // The program's roles replace AkkaKv's where they come last. Akka's sharding then needs a region on every member.
        IActorRef region = isClusteringFirst ? await ProxyOfAnotherMemberAsync(nodes[0]) : await nodes[0].RegionAsync();
        for (int key = 0; key < 40; key++)
            (await AskAsync<KvWriteResponse>(region, new KvPut("b", $"k{key}", BitConverter.GetBytes(key)))).Error.ShouldBeNull();
        for (int key = 0; key < 40; key++)
        {
            KvGetResponse got = await AskAsync<KvGetResponse>(region, new KvGet("b", $"k{key}"));
            got.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe(BitConverter.GetBytes(key));
            got.Quorum.ShouldNotBeNull();
        }

        KvGetResponse refused = await AskAsync<KvGetResponse>(region, new KvGet("", "k"));
        refused.Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.InvalidBucket);
    }

    [Fact]
    public async Task A_get_that_an_actor_tells_the_region_after_ten_puts_finds_the_tenth_value()
    {
        ProgramNode[] nodes = await StartNodesAsync(isClusteringFirst: true);
        foreach (ProgramNode node in nodes)
            await UntilItHasItsShardsAsync(node);
        IActorRef region = await nodes[1].RegionAsync();
        using Inbox actor = Inbox.Create(nodes[1].System);
        var options = new RequestOptions(Timeout: Patience);

        for (int round = 0; round < 30; round++)
        {
            for (byte value = 1; value <= 10; value++)
                actor.Send(region, new KvPut("b", $"k{round}", new PutRequest(new[] { value }, LastWriteWins: true)) { Options = options });
            actor.Send(region, new KvGet("b", $"k{round}") { Options = options });

            for (int put = 0; put < 10; put++)
                (await actor.ReceiveAsync(Patience)).ShouldBeOfType<KvWriteResponse>().Error.ShouldBeNull();
            KvGetResponse read = (await actor.ReceiveAsync(Patience)).ShouldBeOfType<KvGetResponse>();
            read.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe([10]);
        }
    }

    [Theory]
    [InlineData(3, 5, true)]
    [InlineData(2, 1, true)]
    [InlineData(2, 5, false)]
    public async Task An_N_that_would_harm_a_bucket_is_refused(int own, int wanted, bool isRefused)
    {
        ProgramNode program = await StartAsync(builder => builder.WithAkkaKv(node =>
        {
            (node.NodeName, node.Endpoint, node.DataDirectory) = ("node-1", MembersOf(1)[0].Endpoint, _directory);
            (node.Bootstrap, node.Partitions, node.Settings["Buckets:carts:N"]) = (true, Partitions, $"{own}");
        }).WithRemoting(ProgramNode.AnyPort).WithClustering());
        await AkkaKvExtension.Of(program.System).Started.WaitAsync(Patience);
        await UntilAsync(program, status => status.Formats!.Level >= 2);

        KvResult<ChangeReceipt> staged = await program.Api.StageAsync(ClusterChange.OfReplicas(wanted));
        (staged.Error?.Detail ?? staged.Value.Detail).ShouldContain(isRefused ? "Remove Buckets:carts:N" : "is staged");
    }

    [Fact]
    public async Task A_single_embedded_node_grows_to_three_replicas()
    {
        ProgramNode first = await StartAsync(builder => builder.WithAkkaKvSingleNode(Path.Combine(_directory, "node-1")));
        await AkkaKvExtension.Of(first.System).Started.WaitAsync(Patience);
        var key = EntryKey.FromText("b", "k");
        await UntilAsync(first, status => status.Formats!.Level >= 2);
        (await first.Api.PutAsync(key, new PutRequest("v"u8.ToArray()))).Error.ShouldBeNull();
        _programs.Remove(first);
        await first.DisposeAsync();

        AkkaKvMember[] members = MembersOf(3);
        first = await StartAsync(builder => Configure(builder, members[..1], 0, isClusteringFirst: true, seed: null));
        await AkkaCluster.Get(first.System).JoinAsync(first.Address);
        await AkkaKvExtension.Of(first.System).Started.WaitAsync(Patience);
        await CommitAsync(new ClusterChange(ChangeKind.Move, "node-1", new ClusterMember("node-1", members[0].Endpoint)));
        await UntilAsync(first, status => status.Next is null);
        foreach (AkkaKvMember member in members.Skip(1))
        {
            await StartAsync(builder => builder
                .WithRemoting(ProgramNode.AnyPort)
                .WithClustering(new ClusterOptions { SeedNodes = [first.Address.ToString()] })
                .WithAkkaKv(node => (node.NodeName, node.Endpoint, node.Join, node.DataDirectory) =
                    (member.Name, member.Endpoint, true, Path.Combine(_directory, member.Name))));
            var join = new ClusterChange(ChangeKind.Join, member.Name, new ClusterMember(member.Name, member.Endpoint));
            (await first.Api.StageAsync(join)).Error.ShouldBeNull();
        }

        await CommitAsync(ClusterChange.OfReplicas(3));
        await UntilAsync(first, status => status.NextN == 3);
        await UntilAsync(first, status => status.N == 3);

        foreach (ProgramNode node in _programs)
        {
            await AkkaKvExtension.Of(node.System).Started.WaitAsync(Patience);
            EntrySnapshot read = (await node.Api.GetAsync(key)).Value;
            (read.Found, read.Quorum!.N, read.Quorum.Needed).ShouldBe((true, 3, 2));
        }

        async Task CommitAsync(ClusterChange change)
        {
            (await first.Api.StageAsync(change)).Error.ShouldBeNull();
            (await first.Api.CommitAsync((await first.Api.PlanAsync()).Value.Epoch)).Error.ShouldBeNull();
        }
    }

    [Fact]
    public async Task A_request_that_sharding_drops_is_answered()
    {
        ProgramNode node = (await StartNodesAsync(isClusteringFirst: true, count: 1))[0];
        IActorRef region = await node.RegionAsync();
        using Inbox client = Inbox.Create(node.System);

        // The region drops messages for a shard that it hands over.
        node.System.DeadLetters.Tell(new Dropped(new KvGet("b", "k"), "handoff", client.Receiver, ActorRefs.NoSender), region);
        (await client.ReceiveAsync(Patience)).ShouldBeOfType<KvGetResponse>().Error.ShouldBeNull();

        // An entity stops with its shard.
        IActorRef entity = ((ExtendedActorSystem)node.System).Provider.ResolveActorRef(region.Path / "0" / "none");
        entity.Tell(new KvGet("b", "k"), client.Receiver);
        (await client.ReceiveAsync(Patience)).ShouldBeOfType<KvGetResponse>().Error.ShouldBeNull();
    }

    [Fact]
    public async Task The_overview_has_the_Akka_members_and_the_shards()
    {
        ProgramNode node = (await StartNodesAsync(isClusteringFirst: true, count: 1))[0];
        await UntilItHasItsShardsAsync(node);

        using var over = new CancellationTokenSource(Patience);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        AkkaOverview? akka = null;
        while (akka?.Regions.Any(IsOurs) != true && await ticks.WaitForNextTickAsync(over.Token))
            akka = (await ((IObservedNode)node.Api).Observer.Value.OverviewAsync(over.Token)).Value.Members[0].Details!.Akka;

        akka!.Members.ShouldHaveSingleItem().Address.ShouldBe(node.Address.ToString());
        akka.Regions.Single(IsOurs).Shards.ShouldBePositive();

        static bool IsOurs(RegionOverview region) => region is { Name: "akkakv-replica", Entities: Partitions };
    }

    [Fact]
    public async Task Every_shard_lies_where_the_ring_names_it_before_a_request_needs_it()
    {
        ProgramNode[] nodes = await StartNodesAsync(isClusteringFirst: true);
        foreach (ProgramNode node in nodes)
            await UntilItHasItsShardsAsync(node);
    }

    [Fact]
    public async Task A_shard_moves_although_a_message_of_its_hand_off_is_lost()
    {
        AkkaKvMember[] members = MembersOf(2);
        ProgramNode first = await StartAsync(builder => Configure(builder, members, 0, isClusteringFirst: true, seed: null));
        ProgramNode second = await StartAsync(builder => Configure(builder, members, 1, isClusteringFirst: true, seed: null));
        await AkkaCluster.Get(first.System).JoinAsync(first.Address);
        await UntilItHasAsync(first, [.. Enumerable.Range(0, Partitions)]);
        var registered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        IActorRef proxy = first.System.ActorOf(Props.Create(() => new LossyShardProxy(registered)));
        await registered.Task.WaitAsync(Patience);

        await AkkaCluster.Get(second.System).JoinAsync(first.Address);

        await UntilItHasItsShardsAsync(second);
        (await proxy.Ask<int>(new LossyShardProxy.LossesRequest(), Patience)).ShouldBePositive();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_programs_own_sharding_keeps_its_settings(bool isClusteringFirst)
    {
        ProgramNode node = (await StartNodesAsync(isClusteringFirst, count: 1))[0];
        var own = ClusterShardingSettings.Create(node.System);
        own.PassivateIdleEntityAfter.ShouldBe(TimeSpan.FromSeconds(120));
        own.TuningParameters.RebalanceInterval.ShouldBe(TimeSpan.FromSeconds(10));
        node.System.Settings.Config.GetString("akkakv.sharding.passivate-idle-entity-after").ShouldBe("off");

        IActorRef echo = await node.Services.GetRequiredService<IRequiredActor<EchoActor>>().GetAsync();
        (await echo.Ask<string>("program/hello", Patience)).ShouldBe("hello");
        AkkaCluster.Get(node.System).SelfRoles.ShouldContain("app");
    }

    [Fact]
    public async Task The_health_check_and_the_gateway_answer_before_the_node_serves()
    {
        // Every message is serialized, as Akka does it for a program that checks its messages.
        ProgramNode node = await StartAsync(builder =>
        {
            Configure(builder, MembersOf(1), 0, isClusteringFirst: true, seed: null);
            builder.AddHocon("akka.actor.serialize-messages = on", HoconAddMode.Prepend);
        });
        IActorRef gateway = await node.Services.GetRequiredService<IRequiredActor<AkkaKvGateway>>().GetAsync();
        (await gateway.Ask<KvGetResponse>(new KvGet("b", "k"), Patience)).ShouldNotBeNull();
        await AkkaKvExtension.Of(node.System).Started.WaitAsync(Patience);

        HealthCheckService checks = node.Services.GetRequiredService<HealthCheckService>();
        using var over = new CancellationTokenSource(Patience);
        HealthReport report;
        do
            report = await checks.CheckHealthAsync(registration => registration.Tags.Contains("ready"), over.Token);
        while (report.Status != HealthStatus.Healthy);
        report.Entries.ShouldContainKey(AkkaKvHosting.HealthCheckName);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_program_that_ends_while_its_node_opens_leaves_the_directory_free(bool joins)
    {
        ProgramNode node = await StartAsync(builder => builder
            .WithRemoting(ProgramNode.AnyPort)
            .WithClustering()
            .WithAkkaKv(options =>
            {
                options.NodeName = "node-1";
                options.DataDirectory = Path.Combine(_directory, "node-1");
                options.Join = joins;
                options.Endpoint = MembersOf(1)[0].Endpoint;
                if (!joins)
                    Array.ForEach(MembersOf(3), options.Members.Add);
            }));
        _programs.Remove(node);
        await node.DisposeAsync();

        using IDisposable held = new LocalDisk(Path.Combine(_directory, "node-1")).Lock();
    }

    [Fact]
    public async Task A_node_without_a_name_is_refused_at_the_start()
    {
        var program = new ProgramNode(builder => builder.WithRemoting(ProgramNode.AnyPort).WithClustering().WithAkkaKv(_ => { }));
        _programs.Add(program);
        Exception refused = await Should.ThrowAsync<Exception>(program.StartAsync);
        refused.ToString().ShouldContain("NodeName must be the name of this node");
    }

    private static async Task UntilAsync(ProgramNode node, Func<ClusterStatus, bool> holds)
    {
        using var over = new CancellationTokenSource(Patience);
        using var ticks = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (!holds((await node.Api.StatusAsync()).Value))
            await ticks.WaitForNextTickAsync(over.Token);
    }

    private static async Task UntilItHasItsShardsAsync(ProgramNode node)
    {
        AkkaKvExtension kv = AkkaKvExtension.Of(node.System);
        await kv.Started.WaitAsync(Patience);
        await UntilItHasAsync(
            node, [.. Enumerable.Range(0, Partitions).Where(partition => kv.Node!.Ring!.OwnersOf(partition)[0] == kv.Node.Self)]);
    }

    private static async Task UntilItHasAsync(ProgramNode node, int[] partitions)
    {
        partitions.ShouldNotBeEmpty();
        IActorRef region = await node.RegionAsync();
        using var over = new CancellationTokenSource(Patience);
        int[] there = [];
        while (!there.SequenceEqual(partitions))
        {
            over.Token.ThrowIfCancellationRequested();
            var state = await region.Ask<CurrentShardRegionState>(GetShardRegionState.Instance, Patience);
            there = [.. state.Shards.SelectMany(shard => shard.EntityIds).Select(entity => PartitionShards.PartitionOf(entity, Partitions)!.Value).Order()];
        }
    }

    private async Task<ProgramNode[]> StartNodesAsync(bool isClusteringFirst, int count = 3)
    {
        AkkaKvMember[] members = MembersOf(count);
        var nodes = new List<ProgramNode>();
        for (int index = 0; index < count; index++)
        {
            int self = index;
            string? seed = nodes.Count == 0 ? null : nodes[0].Address.ToString();
            ProgramNode node = await StartAsync(builder => Configure(builder, members, self, isClusteringFirst, seed));
            if (seed is null)
                await AkkaCluster.Get(node.System).JoinAsync(node.Address);
            nodes.Add(node);
        }

        foreach (ProgramNode node in nodes)
        {
            await AkkaKvExtension.Of(node.System).Started.WaitAsync(Patience);
            using var over = new CancellationTokenSource(Patience);
            while ((await node.Api.MembersAsync(over.Token)).Value.Count(member => member.Reachable) < count)
                await Task.Yield();
        }

        return [.. nodes];
    }

    private void Configure(AkkaConfigurationBuilder builder, AkkaKvMember[] members, int index, bool isClusteringFirst, string? seed)
    {
        var clustering = new ClusterOptions { Roles = ["app"], SeedNodes = seed is null ? [] : [seed] };
        builder.WithRemoting(ProgramNode.AnyPort);
        if (isClusteringFirst)
            WithOwnCluster(builder, clustering);
        builder.WithAkkaKv(node =>
        {
            node.NodeName = members[index].Name;
            node.DataDirectory = Path.Combine(_directory, members[index].Name);
            node.Partitions = Partitions;
            node.N = node.R = node.W = Math.Min(2, members.Length);
            node.MemberEvents = MemberEventMode.Ignore;
            foreach (AkkaKvMember member in members)
                node.Members.Add(member);
        });
        if (!isClusteringFirst)
            WithOwnCluster(builder, clustering);
    }

    private static void WithOwnCluster(AkkaConfigurationBuilder builder, ClusterOptions clustering) => builder
        .WithClustering(clustering)
        .WithShardRegion<EchoActor>(
            "echo", _ => Props.Create(() => new EchoActor()), new EchoExtractor(), new ShardOptions { StateStoreMode = StateStoreMode.DData, Role = "app" });

    private async Task<IActorRef> ProxyOfAnotherMemberAsync(ProgramNode seed)
    {
        ProgramNode web = await StartAsync(builder => builder
            .WithRemoting(ProgramNode.AnyPort)
            .WithClustering(new ClusterOptions { Roles = ["web"], SeedNodes = [seed.Address.ToString()] })
            .WithAkkaKvProxy(Partitions));
        return await web.RegionAsync();
    }

    private async Task<ProgramNode> StartAsync(Action<AkkaConfigurationBuilder> configure)
    {
        var program = new ProgramNode(configure);
        _programs.Add(program);
        await program.StartAsync();
        return program;
    }

    private static AkkaKvMember[] MembersOf(int count) =>
        [.. FreePorts.Take(count).Select((port, index) => new AkkaKvMember($"node-{index + 1}", $"127.0.0.1:{port}"))];

    private static Task<T> AskAsync<T>(IActorRef region, IKvMessage message) => region.Ask<T>(message, Patience);
}
