using Akka.Actor;
using Akka.TestKit;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Node.Sharding;

namespace AkkaKv.MultiNode.Tests.Harness;

/// <summary>One server of a spec: a process with its own actor system, and a probe that talks to it through Akka.Remote.</summary>
internal sealed class Role(NodeProcess process, TestProbe probe, INodeDiagnostics diagnostics)
{
    /// <summary>The name of its node.</summary>
    public string Name => process.Name;

    public NodeProcess Process => process;

    public TestProbe Probe => probe;

    /// <summary>The node's reports, over HTTP.</summary>
    public INodeDiagnostics Diagnostics => diagnostics;

    public Address Address => Address.Parse($"akka.tcp://{MultiNodeConfig.SystemName}@{process.Seed}");

    public ActorPath Gateway => new RootActorPath(Address) / "user" / "akkakv-gateway";

    public ActorPath Region => new RootActorPath(Address) / "system" / "sharding" / PartitionShards.TypeName;

    /// <summary>Sends a request once, and expects its response at the probe.</summary>
    public async Task<T> AskAsync<T>(ActorPath receiver, IKvMessage request)
    {
        probe.Sys.ActorSelection(receiver).Tell(request, probe.Ref);
        return await probe.ExpectMsgAsync<T>(hint: $"{receiver} responds to {request}");
    }

    /// <summary>Waits until an actor exists, and the connections to its system carry messages in both directions.</summary>
    /// <remarks>A question may be lost, so it is repeated. A late response to an earlier one counts too.</remarks>
    public Task AwaitActorAsync(ActorPath path)
    {
        List<Task> questions = [];
        return Wait.UntilAsync($"{path} responds", async () =>
        {
            questions.Add(probe.Sys.ActorSelection(path).ResolveOne(Wait.Long));
            await questions[^1].WaitAsync(TimeSpan.FromMilliseconds(500)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return questions.Exists(static question => question.IsCompletedSuccessfully);
        });
    }

    public async Task<NodeReport> ReportAsync() => await Wait.ForAsync(
        $"{Name} reports", async () => (await diagnostics.ReportAsync()).ValueOrDefault is { IsComplete: true } report ? report : null);

    /// <summary>This node's opinion of another.</summary>
    public async Task<MemberHealth> HealthOfAsync(Role other) =>
        (await ReportAsync()).Members.Single(member => member.Name == other.Name).Health!;

    /// <summary>The names of a key's owners, the preferred one first.</summary>
    public async Task<string[]> OwnersOfAsync(EntryKey key) =>
        [.. (await diagnostics.PlacementAsync(key)).Value.Owners.Select(owner => owner.Name)];

    /// <summary>The keys of which this node is an owner.</summary>
    public async Task<EntryKey[]> OwnedAsync(IEnumerable<EntryKey> keys) =>
        await keys.ToAsyncEnumerable().Where(async (key, _) => (await OwnersOfAsync(key)).Contains(Name)).ToArrayAsync();

    /// <summary>The number of keys that this node keeps as hints for other nodes.</summary>
    public async Task<long> HintsAsync() => (await ReportAsync()).Hints.Sum(hints => hints.Keys);

    /// <summary>A counter of /metrics since the start of the process, such as <c>hints_delivered</c>.</summary>
    public async Task<long> CounterAsync(string name) => (await process.MetricAsync($"akkakv_{name}_total")).Single();

    public override string ToString() => Name;
}
