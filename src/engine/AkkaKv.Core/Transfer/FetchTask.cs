using AkkaKv.Api.Reasons;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Transfer;

/// <summary>
/// Fetches the partitions that this node will own: copies each new partition from one of its owners, and compares it with all
/// owners when no request of an older epoch is under way anywhere.
/// </summary>
/// <remarks>
/// The copy is fast, and the comparison makes it correct: it finds objects that only another owner had, that the copy left out,
/// or that a crash lost before a cursor.
/// </remarks>
internal sealed class FetchTask(IReadOnlyList<PartitionFetch> plan, CopyDependencies means) : IEpochTask
{
    private readonly Queue<PartitionFetch> _waiting = new(plan.Where(fetch => fetch.MustCopy && fetch.Sources.Count > 0));
    private readonly List<PartitionCopy> _copies = [];
    private readonly ComparePart _compare = new(means.RingEpoch, means.Choice);
    private readonly List<int> _copied = [];
    private bool _allEntered;
    private int _copying;

    public bool IsDone { get; private set; }

    public void Begin(IActorContext context)
    {
        IsDone = plan.Count == 0;
        Fill(context);
    }

    public void OnAllEntered(IActorContext context)
    {
        _allEntered = true;
        CompareWhenReady(context);
    }

    public void OnCompared(IActorContext context, CompareResponse response)
    {
        if (_compare.Take(response))
            IsDone = true;
    }

    public void OnHints(IActorContext context, HintsStatusResponse response)
    {
    }

    public EpochWork Progress(TimeSpan now)
    {
        int done = IsDone ? plan.Count : plan.Count(fetch => _compare.IsDone(fetch.Partition));
        TransferMeter meter = means.Meter;
        Reason waiting = IsDone ? Reason.None : WaitingAt(now);
        return new EpochWork(means.Epoch, IsDone, done, plan.Count, meter.Keys, meter.Bytes, meter.BytesPerSecond(now), waiting);
    }

    // Removes the facts of an epoch that is over.
    public void Abandon(IActorContext context)
    {
        foreach (int partition in _copied)
        {
            var removal = new FactWriteRequest(CopyRecord.FactOf(partition), default, 0, context.Self);
            context.SendToStore(removal);
        }
    }

    private void Fill(IActorContext context)
    {
        while (_copying < means.Options.PartitionsMax && _waiting.TryDequeue(out PartitionFetch? fetch))
        {
            _copying++;
            var copy = new PartitionCopy(fetch, means, OnCopied);
            _copies.Add(copy);
            _copied.Add(fetch.Partition);
            copy.Begin(context);
        }
    }

    private void OnCopied(IActorContext context, PartitionCopy copy)
    {
        _copying--;
        _copies.Remove(copy);
        Fill(context);
        CompareWhenReady(context);
    }

    private void CompareWhenReady(IActorContext context)
    {
        if (!_allEntered || _copying > 0 || _compare.HasBegun || IsDone)
            return;
        ExchangePair[] pairs = [.. plan.SelectMany(fetch => fetch.Sources.Select(owner => new ExchangePair(fetch.Partition, owner)))];
        _compare.Begin(context, pairs, isPushOnly: false);
    }

    private Reason WaitingAt(TimeSpan now)
    {
        if (_copies.Find(static copy => !copy.Waiting.IsNone) is { } stalled)
            return stalled.WaitingAt(now);
        if (_copying == 0 && !_allEntered)
            return TransferReasons.MembersEntering(means.Epoch);
        return _compare.HasBegun ? _compare.WaitingAt(now) : Reason.None;
    }
}
