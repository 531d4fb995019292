using AkkaKv.Node.Events;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>
/// The partitions whose hints cannot be written at present. Logs when the first one fails and when the last one has recovered. Safe for
/// several threads.
/// </summary>
internal sealed class HintOutage(Action<NodeEvent> log)
{
    /// <summary>Represents all partitions while the database has not confirmed that it has the node's hints.</summary>
    public const int AllPartitions = -1;

    private readonly Lock _gate = new();
    private readonly HashSet<int> _partitions = [];
    private int? _prober;

    /// <summary>True while a partition cannot be written.</summary>
    public bool IsOn
    {
        get
        {
            lock (_gate)
                return _partitions.Count > 0;
        }
    }

    /// <summary>True while this partition cannot be written.</summary>
    public bool Includes(int partition)
    {
        lock (_gate)
            return _partitions.Contains(partition);
    }

    /// <summary>A partition cannot be written from here on.</summary>
    /// <returns>
    /// True for the partition that tries the database again. The others wait until it succeeds, so that hundreds do not queue at a
    /// database that is down.
    /// </returns>
    public bool Begin(int partition, string reason)
    {
        lock (_gate)
        {
            _prober ??= partition;
            bool isProber = _prober == partition;
            if (!_partitions.Add(partition) || _partitions.Count > 1)
                return isProber;
        }

        log(new NodeEvent(
            NodeEventId.HintDatabaseUnavailable,
            NodeEventLevel.Warning,
            $"The hints' database failed: {reason} Until it works again, this node refuses hints, so a write needs acknowledgements of "
            + "other nodes. The node tries again after 1 s at first and after 30 s at most. Check the database of Akka:HintDatabase."));
        return true;
    }

    /// <summary>A partition can be written again.</summary>
    /// <returns>True when it was the partition that tried: the others may now.</returns>
    public bool End(int partition)
    {
        bool wasProber;
        lock (_gate)
        {
            wasProber = _prober == partition;
            _prober = wasProber ? null : _prober;
            if (!_partitions.Remove(partition) || _partitions.Count > 0)
                return wasProber;
        }

        log(new NodeEvent(
            NodeEventId.HintDatabaseAvailable, NodeEventLevel.Information, "The hints' database works again, and the node accepts hints."));
        return wasProber;
    }
}
