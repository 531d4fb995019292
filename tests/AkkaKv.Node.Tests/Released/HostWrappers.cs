using Akka.Configuration;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Callers;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Options;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;

namespace AkkaKv.Node.Tests.Released;

// Each has the members with which its interface was released, as the class of a user has. Never adapt one to a later change.
internal sealed class NodeRuntimeWrapper(INodeRuntime inner) : INodeRuntime
{
    public int CallsWaiting => inner.CallsWaiting;

    public IReadOnlyList<long> CountedByActors => inner.CountedByActors;

    public long MessagesDropped => inner.MessagesDropped;

    public IReadOnlyList<string> PeerNames => inner.PeerNames;

    public string PeerProblems => inner.PeerProblems;

    public string? PeerWithoutRegisters => inner.PeerWithoutRegisters;

    public string? PeerWithoutStructures => inner.PeerWithoutStructures;

    public Task<NodeFailure?> Stopped => inner.Stopped;

    public bool TryAsk<TState>(
        Address to, TState state, Func<TState, Address, Message> makeRequest, CancellationToken cancellation, out ValueTask<Message> reply) =>
        inner.TryAsk(to, state, makeRequest, cancellation, out reply);

    public bool TryPost(Address to, Message message) => inner.TryPost(to, message);
}

internal sealed class ClusterContactWrapper(IClusterContact inner) : IClusterContact
{
    public Task<JoinAnswer> AskAsync(Uri node, ClusterFacts facts, ClusterMember member, CancellationToken cancellation) =>
        inner.AskAsync(node, facts, member, cancellation);

    public Task<string?> ClusterIdOfAsync(Uri node, CancellationToken cancellation) => inner.ClusterIdOfAsync(node, cancellation);

    public Task<NodeHealth?> HealthOfAsync(Uri node, CancellationToken cancellation) => inner.HealthOfAsync(node, cancellation);

    public Task<RingInfo?> RingOfAsync(Uri node, CancellationToken cancellation) => inner.RingOfAsync(node, cancellation);
}

internal sealed class NodePersistenceWrapper(INodePersistence inner) : INodePersistence
{
    public Task<INodeStoreLayer?> OpenHintsAsync(NodeSettings settings, NodeStore store, Action<NodeEvent> log) =>
        inner.OpenHintsAsync(settings, store, log);

    public Config ShardStateOf(NodeSettings settings) => inner.ShardStateOf(settings);
}

internal sealed class LoopServiceWrapper(ILoopService inner) : ILoopService
{
    public void Complete(object completion) => inner.Complete(completion);

    public void Deliver(Message message) => inner.Deliver(message);

    public void EndTurn() => inner.EndTurn();
}

internal sealed class NodeStoreLayerWrapper(INodeStoreLayer inner) : INodeStoreLayer
{
    public INodeStore Around(INodeStore store) => inner.Around(store);

    public void Start(Action<Address, Message> reply, Action<Exception> failed) => inner.Start(reply, failed);

    public Task StopAsync() => inner.StopAsync();
}
