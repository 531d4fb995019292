using AkkaKv.Api;

namespace AkkaKv.Backup.Clusters;

/// <summary>The members of a cluster in which no change is running. A backup needs that before and after its checkpoints.</summary>
/// <remarks>While partitions move, a key may reach one node after its checkpoint and leave another before its checkpoint.</remarks>
internal sealed record SettledCluster(ClusterStatus Status, RingInfo Ring)
{
    public IReadOnlyList<string> Names => [.. Status.Members.Select(static member => member.Name)];

    public IReadOnlyList<string> Unreachable =>
        [.. Ring.Members.Where(static member => !member.Reachable).Select(static member => member.Name)];

    public IReadOnlyList<string> Reachable => [.. Names.Except(Unreachable)];

    /// <exception cref="AkkaKvException">The cluster does not respond, or its members are changing.</exception>
    public static async Task<SettledCluster> ReadAsync(IBackupCluster cluster, CancellationToken cancellation)
    {
        (RingInfo ring, ClusterStatus status) = await cluster.ViewAsync(cancellation);
        return status.Phase == TopologyPhase.Settled ? new SettledCluster(status, ring) : throw MembersChange();
    }

    /// <returns>The present status.</returns>
    /// <exception cref="AkkaKvException">The cluster does not respond, or a change has begun since.</exception>
    public async Task<ClusterStatus> RequireUnchangedAsync(IBackupCluster cluster, CancellationToken cancellation)
    {
        SettledCluster later = await ReadAsync(cluster, cancellation);
        return later.Ring.Epoch == Ring.Epoch ? later.Status : throw MembersChange();
    }

    private static AkkaKvException MembersChange() => AkkaKvException.From(new KvError(
        KvErrorCode.NotReady, "The members are changing. A backup is possible again when 'akkakv cluster status' shows no change."));
}
