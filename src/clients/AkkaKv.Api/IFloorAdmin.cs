namespace AkkaKv.Api;

/// <summary>Lets a cluster continue the versions, fencing tokens and ids of an earlier one. See ADR 89.</summary>
internal interface IFloorAdmin
{
    /// <summary>Agrees on floors above all that the earlier cluster can have issued until now. Floors never fall.</summary>
    ValueTask<KvResult<FloorsReceipt>> RaiseFloorsAsync(FloorsOrder order, CancellationToken cancellationToken);
}

/// <summary>The highest numbers in a backup: the body of <c>POST /cluster/floors</c>. Times are milliseconds since 1970.</summary>
/// <param name="Round">Of any register.</param>
/// <param name="Counter">Of tickets and increments.</param>
/// <param name="SeenMillis">The time of the backup.</param>
/// <param name="NowMillis">The caller's clock, which confirms the node's.</param>
/// <param name="CountersFrom">The next ticket and increment, if the operator knows it; null to estimate it.</param>
internal sealed record FloorsOrder(long Round, long Counter, long SeenMillis, long NowMillis, long? CountersFrom = null);

/// <param name="Version">New versions and fencing tokens are larger.</param>
/// <param name="Counter">New tickets and increments are at least this.</param>
/// <param name="Unconfirmed">The members that may not know the floors yet.</param>
internal sealed record FloorsReceipt(long Version, long Counter, IReadOnlyList<string> Unconfirmed);
