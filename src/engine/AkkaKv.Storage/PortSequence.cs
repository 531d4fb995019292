using AkkaKv.Core.Kernel;

namespace AkkaKv.Storage;

/// <summary>Keeps the numbered writes of one port without gaps, and reports their syncs. Only the writer's thread uses it.</summary>
/// <remarks>
/// Invariant: the store has the writes from 1 to <c>_written</c>, in this order. The port or the writer may refuse any write. The writer
/// comes last, so it alone decides about those that follow.
/// </remarks>
internal sealed class PortSequence(int loop, Action<StoreCompletion> completed)
{
    private ulong _written;

    // The number in the last report. It is at most _written.
    private ulong _reported;

    // The sender of the last write.
    private Address _sender;

    public bool HasUnsynced => _reported < _written;

    /// <returns>False when the operation must not be written. It is then marked so.</returns>
    public bool Admits(ref StagedOperation operation)
    {
        operation.IsOutOfOrder = operation.Number != _written + 1;
        return !operation.IsOutOfOrder;
    }

    public void OnWritten(in StagedOperation operation)
    {
        Invariant.Require(operation.Number == _written + 1, "a sequence has no gaps", operation.Number);
        (_written, _sender) = (operation.Number, operation.ReplyTo);
    }

    public void OnSyncEnded(bool isDone)
    {
        if (!HasUnsynced)
            return;
        _reported = _written;
        (Address sender, var report) = (_sender, new StoreSyncEnded(_written, isDone));
        completed(new StoreCompletion(loop, completed) { Work = (_, send) => send(sender, report) });
    }
}
