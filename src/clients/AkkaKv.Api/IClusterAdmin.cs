namespace AkkaKv.Api;

/// <summary>
/// Changes of the cluster's members: an operator stages changes, looks at the plan, and commits it. Nothing moves before
/// the commit.
/// </summary>
/// <remarks>
/// A refused change is <see cref="KvErrorCode.ChangeRefused"/>. When no decision arrived in time, the error's outcome is
/// <see cref="KvOutcome.Indeterminate"/>: read the status before you repeat the call.
/// </remarks>
public interface IClusterAdmin
{
    /// <summary>The facts that a joining node must match; null before the node has read its settings, and on a client.</summary>
    ClusterFacts? Facts => null;

    /// <summary>The members and the progress of a change, as the answering node knows them.</summary>
    ValueTask<KvResult<ClusterStatus>> StatusAsync(CancellationToken cancellationToken = default);

    /// <summary>Stages a change.</summary>
    ValueTask<KvResult<ChangeReceipt>> StageAsync(ClusterChange change, CancellationToken cancellationToken = default);

    /// <summary>Removes the staged change of a node.</summary>
    ValueTask<KvResult<ChangeReceipt>> UnstageAsync(string node, CancellationToken cancellationToken = default);

    /// <summary>The partitions and bytes that a commit of the staged changes would move.</summary>
    /// <returns>The plan; <see cref="KvErrorCode.NoPlan"/> when nothing is staged or no plan can be made.</returns>
    ValueTask<KvResult<ChangePlanInfo>> PlanAsync(CancellationToken cancellationToken = default);

    /// <summary>Starts the staged changes.</summary>
    /// <param name="epoch">The epoch of the plan that the operator has read; a plan that has changed since is refused.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    ValueTask<KvResult<ChangeReceipt>> CommitAsync(long epoch, CancellationToken cancellationToken = default);

    /// <summary>Removes all staged changes, or reverts a running change while both the old and the new owners are written to.</summary>
    /// <param name="dead">Joining members that will never respond again. The abort does not wait for them.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    ValueTask<KvResult<ChangeReceipt>> AbortAsync(IReadOnlyList<string>? dead = null, CancellationToken cancellationToken = default);

    /// <summary>Chooses what commands of Redis and memcached do without a majority. It takes effect at once, without a commit.</summary>
    /// <param name="choice">Null for the rule of a new cluster, which refuses unless a setting or a W of 1 says otherwise.</param>
    /// <param name="cancellationToken">Stops the wait.</param>
    ValueTask<KvResult<ChangeReceipt>> SetWithoutMajorityAsync(WithoutMajority? choice, CancellationToken cancellationToken = default);
}
