namespace AkkaKv.Api;

/// <summary>
/// A node of a cluster in this process: everything that it offers, for hosts and dependency injection. Code that uses a
/// node takes the narrow interface that it needs.
/// </summary>
public interface IAkkaKvNode : IAkkaKvClient, IKeyScanner, IClusterAdmin, INodeDiagnostics, ICheckpoints
{
    /// <summary>Authentication and audit for the protocols that serve the node; null for neither.</summary>
    IAccessControl? Access { get; }

    /// <summary>Counts a request that was refused before it reached the node, because a limit was reached.</summary>
    void CountShedRequest();
}
