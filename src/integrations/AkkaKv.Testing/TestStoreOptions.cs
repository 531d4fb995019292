using AkkaKv.Api;

namespace AkkaKv.Testing;

/// <summary>The cluster of a <see cref="TestStore"/>.</summary>
public sealed record TestStoreOptions
{
    /// <summary>The most nodes. Each has three threads.</summary>
    public const int NodesMax = 16;

    private readonly int? _nodes;

    /// <summary>1 to <see cref="NodesMax"/>. Default: 3. Each key is on up to three of them, and a quorum is a majority of those.</summary>
    public int Nodes { get => _nodes ?? DatacenterLayout.Of(Datacenters)?.N ?? 3; init => _nodes = value; }

    /// <summary>The replicas in each datacenter, as in <c>east=3,west=2</c>. By default there is a node for each, in this order.</summary>
    public string? Datacenters { get; init; }

    /// <summary>The nodes' time of day, for expiries, times of writing and ids. Timeouts and the leases of locks take real time.</summary>
    public TimeProvider Clock { get; init; } = TimeProvider.System;

    /// <summary>How long a call waits for a quorum, unless it has its own timeout. Default: 10 s, as for the other clients.</summary>
    public TimeSpan Deadline { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Settings of the nodes by their names, such as <c>Cluster:W</c> or <c>Limits:ValueBytesMax</c>.</summary>
    public IDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>(StringComparer.OrdinalIgnoreCase);

    /// <summary>Receives the nodes' log, on any thread.</summary>
    public Action<string>? Log { get; init; }
}
