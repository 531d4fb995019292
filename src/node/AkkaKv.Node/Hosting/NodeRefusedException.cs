namespace AkkaKv.Node.Hosting;

/// <summary>What must be corrected so that a stand-alone node can start.</summary>
internal enum NodeRefusal
{
    /// <summary>The settings.</summary>
    Configuration,

    /// <summary>The data directory: see <see cref="Storage.Disk.StoreOpenException"/>.</summary>
    DataDirectory,

    /// <summary>The data directory does not fit the cluster to found or to join.</summary>
    Cluster,
}

/// <summary>A stand-alone node cannot start, for a reason that the operator can correct; the message says how.</summary>
internal sealed class NodeRefusedException(NodeRefusal refusal, string message, Exception? cause = null) : Exception(message, cause)
{
    /// <summary>What must be corrected.</summary>
    public NodeRefusal Refusal => refusal;
}
