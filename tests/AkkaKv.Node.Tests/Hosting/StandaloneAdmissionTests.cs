using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Node.Tests.Hosting;

/// <summary>How a stand-alone node finds its cluster before it starts.</summary>
public sealed class StandaloneAdmissionTests : IDisposable
{
    private static readonly ClusterConfiguration Running = new(7, 0xC0FFEE, 256, 3, [new RingMember(new NodeId("node-1"), 1, "")]);

    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-admission-").FullName;
    private readonly List<string> _said = [];

    [Fact]
    public async Task A_node_starts_from_the_configuration_of_the_first_member_that_takes_it_in()
    {
        var cluster = new Contact(
            JoinAnswer.Unreachable("connection refused"),
            JoinAnswer.Accepted(ConfigurationCodec.Encode(Running).ToArray(), "the join is staged"));

        var (configuration, isJoining) = await DecideAsync(cluster, ("Node:Join", "http://10.0.0.1:7001,http://10.0.0.2:7001"));

        configuration.ShouldNotBeNull().ClusterId.ShouldBe(Running.ClusterId);
        isJoining.ShouldBeTrue();
        cluster.Asked.ShouldBe(["http://10.0.0.1:7001/ node-9 of akkakv", "http://10.0.0.2:7001/ node-9 of akkakv"]);
    }

    [Fact]
    public async Task A_node_that_founds_a_cluster_asks_no_other()
    {
        var cluster = new Contact();

        (await DecideAsync(cluster, ("Node:Bootstrap", "true"))).ShouldBe((null, false));

        cluster.Asked.ShouldBeEmpty();
    }

    [Fact]
    public async Task Fewer_members_than_replicas_are_refused()
    {
        var refused = await Should.ThrowAsync<NodeRefusedException>(() => DecideAsync(new Contact()));

        refused.Refusal.ShouldBe(NodeRefusal.Configuration);
        refused.Message.ShouldContain("--bootstrap");
    }

    [Fact]
    public void A_node_that_restarts_asks_again_only_while_its_join_is_staged()
    {
        RingMember self = new(new NodeId("node-9"));
        ClusterConfiguration staged = Running with { Staged = [new StagedChange(ChangeKind.Join, self.Node, self)] };

        StandaloneAdmission.IsWaitingToJoin(staged, "node-9").ShouldBeTrue();
        StandaloneAdmission.IsWaitingToJoin(staged, "node-8").ShouldBeFalse();
        StagedChange replacement = new(ChangeKind.Replace, new NodeId("node-1"), self);
        StandaloneAdmission.IsWaitingToJoin(Running with { Staged = [replacement] }, "node-9").ShouldBeTrue();
        StandaloneAdmission.IsWaitingToJoin(Running, "node-9").ShouldBeFalse("it has left, or its join was taken back");
        StandaloneAdmission.IsWaitingToJoin(Running with { Members = [.. Running.Members, self] }, "node-9").ShouldBeFalse("it is a member");
    }

    [Fact]
    public async Task A_node_that_has_left_asks_no_member_when_it_restarts_with_join()
    {
        Store(Running);
        var cluster = new Contact();

        var (configuration, isJoining) = await DecideAsync(cluster, ("Node:Join", "http://10.0.0.1:7001"));

        configuration.ShouldNotBeNull().Epoch.ShouldBe(Running.Epoch);
        isJoining.ShouldBeFalse();
        cluster.Asked.ShouldBeEmpty();
        _said.ShouldHaveSingleItem().ShouldContain("node-9 was in cluster 0000000000c0ffee and is not a member in epoch 7.");
    }

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    // As the topology's actor does while the node runs.
    private void Store(ClusterConfiguration configuration)
    {
        using NodeStore store = NodeStore.Open(SettingsPlan.Of(Settings(("Node:Bootstrap", "true")), _ => { }));
        IStorePort port = store.Store.OpenPort(0, _ => { });
        var topology = new Address(new NodeId("node-9"), ActorRole.Topology, 0);
        var write = new FactWriteRequest(NodeStore.ConfigurationFact, ConfigurationCodec.Encode(configuration), 1, topology);
        port.Submit(write, (_, _) => { });
        port.EndTurn();
    }

    private async Task<(ClusterConfiguration? Configuration, bool IsJoining)> DecideAsync(Contact cluster, params (string, string)[] more)
    {
        NodeSettings settings = Settings(more);
        using NodeStore store = NodeStore.Open(SettingsPlan.Of(settings, _ => { }));
        return await new StandaloneAdmission(settings, store, cluster, TimeProvider.System, _said.Add, _ => { })
            .DecideAsync(CancellationToken.None);
    }

    private NodeSettings Settings(params (string, string)[] more)
    {
        (string Name, string Text)[] settings =
        [
            ("Node:Name", "node-9"),
            ("Node:DataDirectory", _directory),
            ("Cluster:Name", "akkakv"),
            ("Cluster:Members:0:Name", "node-9"),
            ("Cluster:Members:0:Endpoint", "127.0.0.1:7109"),
            ("Cluster:Members:0:Http", "http://127.0.0.1:7009"),
            .. more,
        ];
        var origin = new SettingOrigin(SettingSource.Flag, "test");
        OptionsResult read = OptionsReader.Read(settings.Select(setting => new SettingValue(setting.Name, setting.Text, origin)), []);
        read.Errors.ShouldBeEmpty();
        return read.Options!;
    }

    /// <summary>Gives its answers in turn.</summary>
    private sealed class Contact(params JoinAnswer[] answers) : IClusterContact
    {
        public List<string> Asked { get; } = [];

        public Task<JoinAnswer> AskAsync(Uri node, ClusterFacts facts, ClusterMember member, CancellationToken cancellation)
        {
            Asked.Add($"{node} {member.Name} of {facts.Name}");
            return Task.FromResult(answers[Asked.Count - 1]);
        }

        public Task<string?> ClusterIdOfAsync(Uri node, CancellationToken cancellation) => Task.FromResult<string?>(null);

        public Task<RingInfo?> RingOfAsync(Uri node, CancellationToken cancellation) => Task.FromResult<RingInfo?>(null);

        public Task<NodeHealth?> HealthOfAsync(Uri node, CancellationToken cancellation) => Task.FromResult<NodeHealth?>(null);
    }
}
