namespace AkkaKv.Api;

/// <summary>The health of one node, its view of the cluster, and its repair.</summary>
public interface INodeDiagnostics
{
    /// <summary>Whether the node should get traffic, and its store.</summary>
    ValueTask<KvResult<NodeHealth>> HealthAsync(CancellationToken cancellationToken = default);

    /// <summary>The node's view of the members, its hints, its anti-entropy and its counters.</summary>
    /// <remarks>A part of the node that does not answer in time leaves its figures out: see <see cref="NodeReport.IsComplete"/>.</remarks>
    ValueTask<KvResult<NodeReport>> ReportAsync(CancellationToken cancellationToken = default);

    /// <summary>The members as the node sees them, ordered by name.</summary>
    ValueTask<KvResult<IReadOnlyList<MemberInfo>>> MembersAsync(CancellationToken cancellationToken = default);

    /// <summary>The ring as the node sees it.</summary>
    ValueTask<KvResult<RingInfo>> RingAsync(CancellationToken cancellationToken = default);

    /// <summary>The owners of a key. Of the options only <see cref="RequestOptions.N"/> counts.</summary>
    ValueTask<KvResult<PlacementInfo>> PlacementAsync(
        EntryKey key, RequestOptions? options = null, CancellationToken cancellationToken = default);

    /// <summary>The progress of the last repair on command.</summary>
    ValueTask<KvResult<RepairStatus>> RepairAsync(CancellationToken cancellationToken = default);

    /// <summary>
    /// Compares all partitions that the node owns with their other owners and exchanges the objects that differ. Returns at once;
    /// <see cref="RepairAsync"/> shows the progress. A second call during a repair joins it.
    /// </summary>
    ValueTask<KvResult<RepairStatus>> StartRepairAsync(CancellationToken cancellationToken = default);
}
