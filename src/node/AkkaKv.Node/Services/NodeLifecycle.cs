using AkkaKv.Api;

namespace AkkaKv.Node.Services;

/// <summary>The node behind an <see cref="InProcessNode"/>, or the reason why none serves: it starts, stops or has failed.</summary>
internal sealed class NodeLifecycle
{
    private volatile string name = "this node";
    private volatile KvLimits limits = new();
    private volatile ClusterFacts? facts;
    private volatile IAkkaKvNode? node;
    private volatile string reason = "The node is starting: it opens its store and connects to its peers.";
    private volatile bool isStopping;
    private volatile string? failure;
    private volatile Func<string> waiting = static () => "";

    /// <summary>Null before <see cref="Open"/> and after <see cref="Close"/>.</summary>
    public IAkkaKvNode? Node => node;

    public KvLimits Limits => limits;

    public ClusterFacts? Facts => facts;

    public TimeProvider Clock { get; private init; } = TimeProvider.System;

    /// <summary>Set before <see cref="Configure"/>, after which the routes of a program admit requests.</summary>
    public IAccessControl? Access { get; set; }

    public bool IsOpen => node is not null;

    /// <summary>The node will serve no more requests.</summary>
    public bool HasEnded => failure is not null || (node is { } open ? open is NodeService { Stopped.IsCompleted: true } : isStopping);

    private string Reason => failure ?? (waiting() is { Length: > 0 } why ? why : reason);

    /// <summary>For a node that is already open.</summary>
    public static NodeLifecycle Of(IAkkaKvNode open) =>
        new() { node = open, limits = open.Limits, Clock = open.Clock, Access = open.Access };

    /// <summary>Sets the facts that are known from the settings before the node is open.</summary>
    public void Configure(string nameOfNode, KvLimits limitsOfNode, ClusterFacts factsOfCluster)
    {
        name = nameOfNode;
        limits = limitsOfNode;
        facts = factsOfCluster;
    }

    /// <summary>Sets the source of the reason why the start waits, as a sentence; empty when it does not wait.</summary>
    public void StartsWith(Func<string> waitsFor) => waiting = waitsFor;

    /// <summary>From now on requests are refused with the cause, and without the advice to retry.</summary>
    public void FailStart(string cause) => failure = $"The start failed: {cause}";

    /// <summary>From now on requests reach the node.</summary>
    public void Open(IAkkaKvNode service)
    {
        waiting = static () => "";
        node = service;
    }

    /// <summary>From now on the node reports that it is not ready, so that clients move to others. It still serves requests.</summary>
    public void AnnounceStop()
    {
        waiting = static () => "";
        reason = "The node is stopping.";
        isStopping = true;
    }

    /// <summary>From now on new requests are refused; pending ones finish.</summary>
    public void Close()
    {
        AnnounceStop();
        node = null;
    }

    public ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken) =>
        (isStopping ? null : node)?.HealthAsync(cancellationToken)
        ?? new(new NodeHealth(name, Ready: false, [Reason], new Dictionary<string, string>(StringComparer.Ordinal)));

    public KvError NotReady() =>
        NodeErrors.NotServing(name, Reason) is var error && failure is { } cause ? error with { Detail = cause } : error;
}
