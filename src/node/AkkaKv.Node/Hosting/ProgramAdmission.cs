using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Cluster;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Events;
using AkkaKv.Node.Gateway;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Settings;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Hosting;

/// <summary>Finds the store of an Akka cluster for a node with an empty directory, or decides that there is none. See ADR 78.</summary>
/// <param name="waits">Receives the reason for a wait; empty when there is none.</param>
internal sealed class ProgramAdmission(ActorSystem system, NodeSettings settings, Action<NodeEvent> log, Action<string> waits)
{
    private static readonly TimeSpan AskTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(1);

    // A first process that starts alone waits this long after the listening, and the first calls of its program wait only 10 s.
    private static readonly TimeSpan LastAskTimeout = TimeSpan.FromSeconds(2);

    private readonly ConcurrentDictionary<Address, StoreAnswer> _answers = new();
    private volatile StoreState _state = StoreState.MayExist;
    private string _logged = "";

    /// <summary>A founder among several needs all of them, and so cannot found a second store alone.</summary>
    public bool IsNeeded => settings.Akka.Join || (IsInCluster && NodeOpening.FoundsAlone(settings));

    private bool IsInCluster => !settings.IsSingle && system.Settings.ProviderClass?.Contains("Cluster", StringComparison.Ordinal) is true;

    /// <summary>Comes before the directory is opened, so that no other process takes this one for absent meanwhile.</summary>
    public void StartAnswering()
    {
        (string cluster, string node) = (settings.Cluster.Name, settings.Node.Name!);
        Func<StoreState> state = () => _state;
        if (IsInCluster)
            system.ActorOf(Props.Create(() => new StoreStateActor(cluster, node, state)), StoreStateActor.ActorName);
    }

    /// <returns>The configuration to start from; null when this node founds the store.</returns>
    /// <exception cref="OperationCanceledException">The node stops first.</exception>
    public async Task<ClusterConfiguration?> FindAsync(FormerPeers former, CancellationToken cancellation)
    {
        _state = !settings.Akka.Join ? StoreState.First : settings.Node.Bootstrap ? StoreState.Candidate : StoreState.Joins;
        using var found = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        Task<Hello?> dialled = _state == StoreState.Joins ? Task.FromResult<Hello?>(null) : former.ListenAsync(found.Token);
        try
        {
            return await AskUntilDecidedAsync(dialled, cancellation);
        }
        finally
        {
            // The node needs its peer port next.
            _state = StoreState.MayExist;
            await found.CancelAsync();
            await ((Task)dialled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            waits("");
        }
    }

    private async Task<ClusterConfiguration?> AskUntilDecidedAsync(Task<Hello?> dialled, CancellationToken cancellation)
    {
        Cluster akka = Cluster.Get(system);
        IReadOnlyList<Address> seeds = akka.Settings.SeedNodes;
        var self = new StoreAnswer(settings.Node.Name!, _state, seeds.Contains(akka.SelfAddress));
        while (true)
        {
            // A seed or a member may come up during the listening, so only the answers after its end allow a founding.
            bool hasListened = dialled.IsCompleted;
            TimeSpan timeout = hasListened && self.State == StoreState.First ? LastAskTimeout : AskTimeout;
            Address[] others = [.. akka.State.Members.Where(static member => member.Status == MemberStatus.Up)
                .Select(static member => member.Address).Union(seeds).Where(address => address != akka.SelfAddress)];
            Task<StoreAnswer[]> answers = Task.WhenAll(others.Select(async other =>
                await StateOfAsync(other, timeout) with { IsSeed = seeds.Contains(other) }));
            if (await ConfigurationOfAsync(others, timeout) is { } configuration)
                return configuration;
            if (FoundingRules.ObstacleOf(self, await answers) is { } obstacle)
                Report(NodeEventLevel.Information, obstacle);
            else if (await dialled is { } member)
                Report(NodeEventLevel.Warning, $"{member.Node} has the store, and expects this node as a member, but no seed has answered "
                    + $"with it. Add the address of {member.Node} to the seeds, and restart this process");
            else if (hasListened)
                return null;
            else
                continue;
            await Task.Delay(Pause, cancellation);
        }
    }

    // A process that opens a large store may miss a question, and one that has died meanwhile still has its directory.
    private async Task<StoreAnswer> StateOfAsync(Address other, TimeSpan timeout)
    {
        StoreAnswer answer = await StoreStateActor.AskAsync(system, other, settings.Cluster.Name, timeout);
        return answer.State == StoreState.Silent && _answers.GetValueOrDefault(other) is { State: StoreState.MayExist } earlier
            ? earlier
            : _answers[other] = answer;
    }

    private async Task<ClusterConfiguration?> ConfigurationOfAsync(Address[] others, TimeSpan timeout)
    {
        IEnumerable<Task<KvConfigurationResponse?>> asked = others.Select(
            other => AkkaKvGateway.AskAsync<KvConfigurationResponse>(system, other, new KvConfigurationRequest(), timeout));
        await foreach (Task<KvConfigurationResponse?> answer in Task.WhenEach(asked))
        {
            if (await answer is { } response && response.Cluster == settings.Cluster.Name
                && ConfigurationCodec.TryDecode(response.Configuration, out ClusterConfiguration? configuration))
                return configuration;
        }

        return null;
    }

    private void Report(NodeEventLevel level, string obstacle)
    {
        string text = $"The node waits to join AkkaKv's cluster '{settings.Cluster.Name}': {obstacle}.";
        waits(text);
        if (text != _logged)
            log(new NodeEvent(NodeEventId.Admission, level, text));
        _logged = text;
    }
}
