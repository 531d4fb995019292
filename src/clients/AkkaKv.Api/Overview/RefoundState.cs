namespace AkkaKv.Api.Overview;

/// <summary>A node's cluster, and its plan to found that again or the reason why it has none.</summary>
internal sealed record RefoundState(
    string Node,
    string StoreId,
    string ClusterId,
    long Epoch,
    IReadOnlyList<ClusterMember> Members,
    ReadOnlyMemory<byte> Configuration,
    RefoundPlan? Plan,
    string? Refusal);

/// <summary>The new id depends on the epoch and the survivors, so it confirms the plan. The risks are sentences.</summary>
internal sealed record RefoundPlan(
    string ClusterId,
    IReadOnlyList<string> Survivors,
    IReadOnlyList<string> Lost,
    IReadOnlyList<string> Risks,
    ReadOnlyMemory<byte> Configuration)
{
    /// <summary>The node's clock, from which the floors of versions and ids follow permanently. The caller must check it.</summary>
    public DateTimeOffset MadeAt { get; init; }
}

/// <summary>The configuration of a plan, or that of a survivor which has taken the plan.</summary>
internal sealed record RefoundOrder(ReadOnlyMemory<byte> Configuration);

/// <summary>One node's part in founding its cluster again. The caller checks the permissions.</summary>
internal interface IRefounder
{
    Task<KvResult<RefoundState>> StateAsync(CancellationToken cancellationToken);

    /// <summary>Succeeds once the configuration is on disk. Safe to repeat.</summary>
    Task<KvResult<RefoundState>> AdoptAsync(RefoundOrder order, CancellationToken cancellationToken);
}
