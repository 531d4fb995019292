using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Registers;

namespace AkkaKv.Core.Leaders;

/// <summary>The ranges of names that transactions hold while they list keys, so that no listing shows a part of a transaction.</summary>
/// <remarks>
/// A range is a shared lock against the writes of other transactions. Commands on one key pass it, because they have no parts.
/// Invariant: from its grant until its holder ends, the leader's replicas have all that other transactions change in a range.
/// </remarks>
internal sealed class HeldRanges(HeldKeys holds, ParkedRequests parked, NewestState state, RaftLog log)
{
    // It may still have those of transactions that have ended.
    private readonly List<KeyRange> _all = [];

    private enum Stage
    {
        /// <summary>The transactions with changes in it may finish, and no other may make one.</summary>
        Draining,

        /// <summary>No other transaction has a change in it, but the replicas lack the last ones.</summary>
        Applying,

        Granted,
    }

    /// <summary>True for the command that holds a range. Its step names any key of the bucket, and goes to every group.</summary>
    public static bool IsRange(OrderedOperation? operation) =>
        operation is CommandOperation { Command: null, Request.Name: TransactionSteps.RangeName, Parts.Length: 2 };

    /// <param name="step">See <see cref="IsRange"/>.</param>
    /// <returns>False while the request must wait. The range may be held by then.</returns>
    public bool TryTake(OpenRequest request, LeaderTransaction holder, LogStep step)
    {
        _all.RemoveAll(static one => one.Holder.Stage == HoldStage.Ended);
        if (_all.Find(one => one.Request == request && one.Holder == holder) is not { } range)
        {
            // Listings that overlap in time would otherwise keep a writer waiting without an end.
            if (_all.Find(one => parked.WaitsFor(one.Holder)) is { } contended && !_all.Exists(one => one.Holder == holder))
            {
                request.Blocker = contended.Holder;
                return false;
            }

            // The name of a register is only the tag of its keys.
            byte[] prefix = step.Key.IsStrong ? [] : ((CommandOperation)step.Operation!).Parts[1];
            _all.Add(range = new KeyRange(holder, request, step.Key, prefix));
        }

        if (range.Stage == Stage.Draining && (request.Blocker = holds.FindOther(holder, range.HasChangeOf)) is null)
            (range.Stage, range.LastIndex) = (Stage.Applying, state.HasOpenWrites ? state.OpenIndex : log.Last.Index);
        if (IsApplied(range))
            range.Stage = Stage.Granted;
        return range.Stage == Stage.Granted;
    }

    /// <summary>The holder of a range for which the steps of a transaction must wait; null for none.</summary>
    /// <param name="writer">Null before its first hold.</param>
    public LeaderTransaction? BlockerOf(LogStep[] steps, LeaderTransaction? writer)
    {
        foreach (KeyRange range in _all)
        {
            if (range.Holder != writer && range.Holder.Stage != HoldStage.Ended && range.IsWrittenBy(steps)
                && !(range.Stage == Stage.Draining && writer is not null && range.HasChangeOf(writer)))
                return range.Holder;
        }

        return null;
    }

    /// <summary>Follows each rise of the applied index.</summary>
    /// <returns>True when a request may have waited for that.</returns>
    public bool GrantApplied()
    {
        bool hasGranted = false;
        for (int at = _all.Count - 1; at >= 0; at--)
        {
            if (_all[at].Holder.Stage == HoldStage.Ended)
                _all.RemoveAt(at);
            else if (IsApplied(_all[at]))
                (_all[at].Stage, hasGranted) = (Stage.Granted, true);
        }

        return hasGranted;
    }

    private bool IsApplied(KeyRange range) => range.Stage == Stage.Applying && log.Applied.Last.Index >= range.LastIndex;

    /// <param name="example">A key of its bucket. The range includes all generations of that.</param>
    private sealed class KeyRange(LeaderTransaction holder, OpenRequest request, StoreKey example, byte[] prefix)
    {
        public LeaderTransaction Holder => holder;

        public OpenRequest Request => request;

        public Stage Stage { get; set; }

        /// <summary>No later entry has another transaction's change in it. 0 while it is draining.</summary>
        public long LastIndex { get; set; }

        // An inherited prepare has holds without commands.
        public bool HasChangeOf(LeaderTransaction other) =>
            other.Copies.Exists(copy => (copy.ChangeBytes > 0 || copy.StopsReads) && Has(copy.Key));

        public bool IsWrittenBy(LogStep[] steps) => Array.Exists(steps, step =>
            step.Operation is CommandOperation command && (command.Command?.Writes ?? RegisterSteps.MayWrite(command)) && Has(step.Key));

        private bool Has(StoreKey key) => key.BucketBytes.SequenceEqual(example.BucketBytes) && key.Name.Span.StartsWith(prefix);
    }
}
