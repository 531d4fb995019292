using AkkaKv.Api;

namespace AkkaKv.Node.Hosting;

/// <summary>Requests from a stand-alone node that wants to join to the nodes of the cluster.</summary>
internal interface IClusterContact
{
    /// <summary>Requests to join from one node. Failures are returned and not thrown.</summary>
    /// <param name="node">The URL of that node.</param>
    /// <param name="facts">The new node's values of the settings that must be the same on every member.</param>
    /// <param name="member">The new node.</param>
    Task<JoinAnswer> AskAsync(Uri node, ClusterFacts facts, ClusterMember member, CancellationToken cancellation);

    /// <summary>The id of a node's cluster; null without a response, empty when the cluster is not founded.</summary>
    Task<string?> ClusterIdOfAsync(Uri node, CancellationToken cancellation);

    /// <summary>The ring as a node sees it; null without a response.</summary>
    Task<RingInfo?> RingOfAsync(Uri node, CancellationToken cancellation);

    /// <summary>The health of a node; null unless it is ready.</summary>
    Task<NodeHealth?> HealthOfAsync(Uri node, CancellationToken cancellation);
}
