using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Ordering;

/// <summary>The operations that share an <see cref="OrderedWrite"/>, in their order.</summary>
/// <remarks>Invariant: each gets one answer, or returns to the front of its queue.</remarks>
internal sealed class WriteRequests
{
    public List<OrderRequest> All { get; } = new(capacity: 1);

    public OrderRequest First => All[0];

    public bool OnlyRead => All.TrueForAll(static one => one.Operation is CommandOperation { IsRead: true });

    /// <summary>All are commands, or the writes of transactions, and one of them may change a client's key.</summary>
    public bool MayCreateKey => !First.Key.IsSystem && PromiseCopies && All.TrueForAll(static one => one.Operation is CommandOperation
        or StepAccess { Request.Step.Verb: TransactionVerb.Commit or TransactionVerb.Prepare or TransactionVerb.Execute });

    /// <summary>A reply says that W owners have the value, even if the operation has changed nothing.</summary>
    public bool PromiseCopies =>
        All.Exists(static one => one.Operation is not (CommandOperation { IsRead: true } or { IsReadingStep: true }));

    public bool NeedOnlyOwnCopy => All.TrueForAll(static one => one.Operation is KeyAccess { Mode: AccessMode.OwnCopy });

    /// <summary>False for a write with a condition: a second run could refuse it after readers have seen it.</summary>
    public bool MayRunTwice => All.TrueForAll(static one =>
        one.Operation is CommandOperation or { Overwrites: true } or KeyAccess { Mode: < AccessMode.ReadFirst });

    public int CountLate(TimeSpan now)
    {
        int late = 0;
        foreach (OrderRequest request in All)
            late += now >= request.Deadline ? 1 : 0;
        return late;
    }

    public void Answer(IActorContext context, Sequencer sequencer, OperationBatch batch)
    {
        Invariant.Require(batch.Results.Count == All.Count, "each operation of a completed write has a result", batch.Results.Count);
        for (int index = 0; index < All.Count; index++)
            sequencer.Answer(context, All[index], batch.CommittedResultOf(index, All[index]));
    }

    /// <param name="error">Null sends them to the next primary.</param>
    public void Fail(IActorContext context, Sequencer sequencer, KvError? error)
    {
        foreach (OrderRequest request in All)
            sequencer.Answer(context, request, error);
    }
}
