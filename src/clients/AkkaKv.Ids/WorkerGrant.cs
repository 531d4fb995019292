namespace AkkaKv.Ids;

/// <summary>
/// The right to make ids with a worker number, for timestamps after one moment and up to another. The grants of one
/// number have disjoint ranges, so two holders cannot make the same id, whatever their clocks do, and no grant has to be
/// revoked.
/// </summary>
/// <param name="Worker">Datacenter and machine as one number.</param>
/// <param name="FromMillis">Milliseconds since 1970; itself not granted.</param>
/// <param name="UntilMillis">Milliseconds since 1970; itself granted.</param>
/// <param name="StoreId">The data directory that it was given to: its durable mark is the holder's memory.</param>
public sealed record WorkerGrant(int Worker, long FromMillis, long UntilMillis, ulong StoreId)
{
    /// <summary>
    /// A number that an operator assigned permanently. The operator makes sure that no other node has it, and that a
    /// node that replaces one with a lost disk does not reuse its timestamps.
    /// </summary>
    public static WorkerGrant AssignedByHand(int worker, ulong storeId) => new(worker, -1, long.MaxValue, storeId);

    /// <summary>Why a node with this layout and data directory cannot use the grant, as a sentence; null when it can.</summary>
    public string? FaultFor(SnowflakeLayout layout, ulong storeId)
    {
        if (Worker < 0 || Worker > layout.WorkerMax)
            return $"The worker number must be 0 to {layout.WorkerMax} in this layout, but is {Worker}.";
        if (FromMillis >= UntilMillis)
            return $"A grant must end after it begins, but lasts from {FromMillis} to {UntilMillis}.";
        return StoreId == storeId ? null : $"The grant must be for the data directory {storeId:x16}, but is for {StoreId:x16}.";
    }
}
