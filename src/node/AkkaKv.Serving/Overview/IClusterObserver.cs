using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.Serving.Overview;

/// <summary>A node that can report on all members.</summary>
internal interface IObservedNode
{
    /// <summary>Fails while the node starts or stops.</summary>
    KvResult<IClusterObserver> Observer { get; }

    /// <inheritdoc cref="Observer"/>
    KvResult<ICommandStore> Commands { get; }
}

/// <summary>The requests of the dashboard that one node passes on to the others. The caller checks the permissions.</summary>
internal interface IClusterObserver
{
    IRefounder Refounder { get; }

    /// <summary>Also makes the members measure their requests for some seconds. See <see cref="ClusterOverview.VisibleTo"/>.</summary>
    Task<KvResult<ClusterOverview>> OverviewAsync(CancellationToken cancellationToken);

    /// <summary>Members that do not respond are left out.</summary>
    Task<KvResult<LoadHistory>> HistoryAsync();

    /// <summary>Repairs nothing.</summary>
    Task<KvResult<KeyReplicas>> ReplicasAsync(EntryKey key, RequestOptions options);

    Task<KvResult<ActionReceipt>> ActAsync(string member, MemberAction action);
}

/// <summary>The numbers travel between nodes. Each action may be repeated.</summary>
internal enum MemberAction
{
    Repair = 1,
    Drain = 2,
    EndDrain = 3,
}
