using AkkaKv.Api.Reasons;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;

namespace AkkaKv.Core.Transfer;

/// <summary>The dependencies that all copies of one epoch share.</summary>
internal sealed record CopyDependencies(
    long Epoch,
    long RingEpoch,
    int Partitions,
    TransferOptions Options,
    WorkCalls Calls,
    ExchangePace Pace,
    TransferMeter Meter,
    SourceChoice Choice);

/// <summary>
/// Copies one partition from another node: pulls a batch, merges it, records the cursor, pulls the next. The next pull also
/// acknowledges to the source that the batch is durable here.
/// </summary>
/// <remarks>
/// After a lost or duplicated message, or a crash of either side, the copy continues from the last recorded cursor: repeated
/// merges change nothing. It ends only when the last batch was merged and recorded.
/// </remarks>
internal sealed class PartitionCopy(PartitionFetch fetch, CopyDependencies means, Action<IActorContext, PartitionCopy> ended)
{
    private readonly PartitionRange _range = PartitionRange.Of(fetch.Partition, means.Partitions);
    private readonly Queue<TransferredObject> _waiting = new();
    private NodeId? _source;
    private long _cursor;
    private long _next;
    private long _bytes;
    private int _keys;
    private int _underWay;
    private int _failures;
    private Reason _mergeFailure = Reason.None;
    private TimeSpan _waitingSince;

    public bool IsCopied { get; private set; }

    /// <summary>The reason why it waits; none while it works.</summary>
    public Reason Waiting { get; private set; } = Reason.None;

    public Reason WaitingAt(TimeSpan now) => Waiting.IsNone
        ? Reason.None
        : Reason.Join(TransferReasons.CopyWaiting(fetch.Partition, (long)(now - _waitingSince).TotalSeconds), Waiting);

    public void Begin(IActorContext context)
    {
        ulong ticket = means.Calls.Ask(OnFact);
        context.SendToStore(new FactReadRequest(CopyRecord.FactOf(fetch.Partition), ticket, context.Self));
    }

    private void OnFact(IActorContext context, Message answer)
    {
        CopyRecord? record = answer is FactReadResponse done ? CopyRecord.Decode(done.Value) : null;
        if (record is not null && record.Epoch == means.Epoch && fetch.Sources.Contains(record.Source) && _range.Has(record.Cursor))
        {
            _source = record.Source;
            _cursor = record.Cursor;
            IsCopied = record.IsCopied;
        }

        if (IsCopied)
            ended(context, this);
        else
            Pull(context);
    }

    private void Pull(IActorContext context)
    {
        if (_source is not { } source || !means.Choice.IsReachable(source))
        {
            TakeSource(context);
            return;
        }

        ulong ticket = means.Calls.AskWithin(context, means.Options.PullTimeout, OnBatch);
        context.Send(
            new Address(source, ActorRole.TransferSource, (ulong)fetch.Partition),
            new TransferPullRequest(fetch.Partition, _cursor, means.Options.BatchBytes, ticket, context.Self));
    }

    // Waits for the first source for a while: a copy from another source starts from the beginning, and it may only be restarting.
    private void TakeSource(IActorContext context)
    {
        if (_source is null || _failures >= means.Options.TriesMax)
            ChangeSource(means.Choice.Choose(fetch, _source));
        if (_source is { } source && means.Choice.IsReachable(source))
            Pull(context);
        else
            Fail(context, NodeReasons.Unreachable((_source ?? fetch.Sources[0]).Name));
    }

    private void ChangeSource(NodeId? source)
    {
        if (source is null || source == _source)
            return;
        _source = source;
        _cursor = 0;
        _failures = 0;
    }

    private void OnBatch(IActorContext context, Message? answer)
    {
        if (answer is not TransferBatch batch)
            FailAtSource(context, answer is null ? NodeReasons.Silent : NodeReasons.UnexpectedResponse);
        else if (batch.Outcome == TransferOutcome.Busy)
            FailAtSource(context, NodeReasons.Busy);
        else if (batch.Outcome != TransferOutcome.Done)
            FailAtSource(context, TransferReasons.OtherPartitionCount);
        else if (!IsSound(batch))
            FailAtSource(context, TransferReasons.ForeignBatch);
        else
            Take(context, batch);
    }

    private bool IsSound(TransferBatch batch)
    {
        if (batch.NextCursor >= 0 && (batch.NextCursor <= _cursor || !_range.Has(batch.NextCursor)))
            return false;
        return batch.Objects.All(moved => moved.Key.Hash >= _range.First && moved.Key.Hash <= _range.Last);
    }

    private void Take(IActorContext context, TransferBatch batch)
    {
        _next = batch.NextCursor;
        _keys = batch.Objects.Count;
        _bytes = 0;
        _mergeFailure = Reason.None;
        foreach (TransferredObject moved in batch.Objects)
        {
            _waiting.Enqueue(moved);
            _bytes += moved.Object.Length;
        }

        Merge(context);
    }

    private void Merge(IActorContext context)
    {
        var replica = new Address(context.Self.Node, ActorRole.Replica, (ulong)fetch.Partition);
        while (_underWay < means.Options.MergesMax && _waiting.TryDequeue(out TransferredObject moved))
        {
            _underWay++;
            ulong ticket = means.Calls.Ask(OnMerged);
            context.Send(replica, new ReplicaMergeRequest(moved.Key, moved.Object, ticket, context.Self) { Source = _source });
        }

        if (_underWay == 0)
            EndBatch(context);
    }

    private void OnMerged(IActorContext context, Message answer)
    {
        _underWay--;
        ReplicaOutcome? outcome = (answer as ReplicaMergeResponse)?.Outcome;

        // The comparison fetches a key from another owner if its source could not read it, or this node cannot merge it.
        if (outcome is not (ReplicaOutcome.Done or ReplicaOutcome.Corrupt))
            GiveUpBatch(context, outcome);
        Merge(context);
    }

    // Pulls the whole batch again; a repeated merge changes nothing.
    private void GiveUpBatch(IActorContext context, ReplicaOutcome? outcome)
    {
        _mergeFailure = TransferReasons.MergeFailed(context.Self.Node.Name, $"{outcome}");
        _waiting.Clear();
        if (outcome is ReplicaOutcome.Busy or ReplicaOutcome.BusyUnsure)
            means.Pace.SlowDown();
    }

    private void EndBatch(IActorContext context)
    {
        if (_mergeFailure.IsNone)
            Note(context);
        else
            Fail(context, _mergeFailure);
    }

    private void Note(IActorContext context)
    {
        var record = new CopyRecord(means.Epoch, _source!.Value, _next < 0 ? 0 : _next, _next < 0);
        ulong ticket = means.Calls.Ask(OnNoted);
        context.SendToStore(new FactWriteRequest(CopyRecord.FactOf(fetch.Partition), record.Encode(), ticket, context.Self));
    }

    private void OnNoted(IActorContext context, Message answer)
    {
        if (answer is not FactWriteResponse { IsDone: true })
        {
            Fail(context, NodeReasons.StoreReadOnly(context.Self.Node.Name));
            return;
        }

        Count(context);
        _failures = 0;
        Waiting = Reason.None;
        if (_next < 0)
        {
            IsCopied = true;
            ended(context, this);
            return;
        }

        _cursor = _next;
        TimeSpan delay = means.Meter.DelayAt(context.Now);
        means.Calls.After(context, delay > means.Pace.Pause ? delay : means.Pace.Pause, Pull);
    }

    private void Count(IActorContext context)
    {
        means.Meter.Add(context.Now, _keys, _bytes);
        context.Count(Counter.TransferBatches);
        context.Count(Counter.TransferKeys, _keys);
        context.Count(Counter.TransferBytes, _bytes);
    }

    private void FailAtSource(IActorContext context, Func<string, Reason> why)
    {
        NodeId source = _source!.Value;
        if (_failures + 1 >= means.Options.TriesMax)
            ChangeSource(means.Choice.Choose(fetch, source));
        Fail(context, why(source.Name));
    }

    private void Fail(IActorContext context, Reason why)
    {
        if (Waiting.IsNone)
            _waitingSince = context.Now;
        Waiting = why;
        TimeSpan delay = means.Options.RetryDelay * (1 << Math.Min(_failures++, 10));
        TimeSpan longest = means.Options.RetryDelayMax;
        means.Calls.After(context, (delay < longest ? delay : longest) * (0.75 + (0.5 * context.Random.NextDouble())), Pull);
    }
}
