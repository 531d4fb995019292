using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Transfer;

/// <summary>
/// Sends the objects of one partition to nodes that will own it, and removes them once this node owns it no longer. Each
/// partition has one, on the loop of its replica: only there does the store list the partition's keys.
/// </summary>
public sealed class TransferSourceActor(TransferOptions options, int partitions) : Actor
{
    private readonly SortedDictionary<ulong, SourcePull> _pulls = [];
    private readonly Queue<ClearStepRequest> _steps = new();
    private ClearingStep? _step;
    private ulong _nextTicket;

    public override void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case TransferPullRequest pull: OnPull(context, pull); break;
            case ClearStepRequest step: OnClearStep(context, step); break;
            case StoreScanResponse done: OnScanned(context, done); break;
            case StoreReadResponse done: OnRead(context, done); break;
            case ReplicaForgetResponse done when _step is not null: Close(context, _step.OnForgotten(context, done)); break;
            default: throw new InvariantException($"a source of transfers has no use for {message.GetType().Name}");
        }
    }

    private void OnPull(IActorContext context, TransferPullRequest pull)
    {
        PartitionRange range = RangeOf(context);
        bool isSize = pull.BytesMax is >= 1 and <= TransferPullRequest.BytesMaxMost;
        if ((ulong)pull.Partition != context.Self.Number || !range.Has(pull.Cursor) || !isSize)
        {
            Refuse(context, pull, TransferOutcome.Refused);
            return;
        }

        Forget(pull.ReplyTo);
        if (_pulls.Count >= options.PullersMax)
        {
            Refuse(context, pull, TransferOutcome.Busy);
            return;
        }

        var begun = new SourcePull(pull, range, _nextTicket++);
        _pulls.Add(begun.Ticket, begun);
        begun.Begin(context);
    }

    // A node that pulls again waits no longer for the older response.
    private void Forget(Address puller)
    {
        if (_pulls.Values.FirstOrDefault(pull => pull.Puller == puller) is { } earlier)
            _pulls.Remove(earlier.Ticket);
    }

    private void OnClearStep(IActorContext context, ClearStepRequest step)
    {
        _steps.Enqueue(step);
        if (_step is null)
            NextStep(context);
    }

    private void NextStep(IActorContext context)
    {
        _step = _steps.TryDequeue(out ClearStepRequest? step) ? new ClearingStep(step, RangeOf(context), _nextTicket++) : null;
        _step?.Begin(context);
    }

    // A reply without an open pull belongs to one that a newer pull has replaced; ignore.
    private void OnScanned(IActorContext context, StoreScanResponse done)
    {
        if (_step?.Ticket == done.Ticket)
            Close(context, _step.OnScanned(context, done));
        else if (_pulls.TryGetValue(done.Ticket, out SourcePull? pull) && pull.OnScanned(context, done))
            _pulls.Remove(done.Ticket);
    }

    private void OnRead(IActorContext context, StoreReadResponse done)
    {
        if (_step?.Ticket == done.Ticket)
            Close(context, _step.OnRead(context, done));
        else if (_pulls.TryGetValue(done.Ticket, out SourcePull? pull) && pull.OnRead(context, done))
            _pulls.Remove(done.Ticket);
    }

    private void Close(IActorContext context, bool isOver)
    {
        if (isOver)
            NextStep(context);
    }

    private PartitionRange RangeOf(IActorContext context) => PartitionRange.Of((int)context.Self.Number, partitions);

    private static void Refuse(IActorContext context, TransferPullRequest pull, TransferOutcome outcome) =>
        context.Send(pull.ReplyTo, new TransferBatch(pull.Ticket, outcome, -1, [], [], 0));
}
