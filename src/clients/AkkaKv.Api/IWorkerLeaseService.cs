namespace AkkaKv.Api;

/// <summary>
/// Leases worker numbers to processes that make Snowflake ids themselves. Both calls may be repeated. See docs/using/ids.md.
/// </summary>
public interface IWorkerLeaseService
{
    /// <summary>Extends the holder's lease, or leases a free number to it. So a renewal may return another number.</summary>
    /// <param name="holder">Random and secret. It must be new after each start of the process and after each release.</param>
    /// <param name="nowMillis">The holder's wall clock, in milliseconds since 1970. It must be within a minute of the node's.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    ValueTask<KvResult<ClientLease>> LeaseWorkerAsync(Guid holder, long nowMillis, CancellationToken cancellationToken = default);

    /// <summary>Ends the holder's lease early. The holder must have stopped making ids.</summary>
    /// <param name="holder">As in the lease.</param>
    /// <param name="lastMillis">The timestamp of its last id, in milliseconds since 1970; 0 if it made none.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    ValueTask<KvResult<ClientRelease>> ReleaseWorkerAsync(Guid holder, long lastMillis, CancellationToken cancellationToken = default);
}

/// <summary>The sole right to a worker number for a range of timestamps.</summary>
/// <param name="Worker">Datacenter and machine as one number.</param>
/// <param name="FromMillis">The start in milliseconds since 1970, exclusive.</param>
/// <param name="UntilMillis">The end in milliseconds since 1970, inclusive.</param>
/// <param name="RenewAfterMillis">The time after which the holder should renew the lease.</param>
/// <param name="Layout">The layout of the cluster's ids.</param>
public sealed record ClientLease(int Worker, long FromMillis, long UntilMillis, int RenewAfterMillis, IdLayoutInfo Layout);

/// <summary>The cluster's settings of the same names in the section <c>Ids</c>.</summary>
public sealed record IdLayoutInfo(long EpochMillis, int TimeBits, int DatacenterBits, int MachineBits, int SequenceBits, int SequenceStart);

/// <summary>The result of a release.</summary>
/// <param name="Released">False when the holder had no number.</param>
public sealed record ClientRelease(bool Released);
