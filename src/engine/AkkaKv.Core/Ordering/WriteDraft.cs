using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>The object from which an <see cref="OrderedWrite"/> starts, and the result of its operations. It counts no votes.</summary>
internal sealed class WriteDraft(WriteRequests requests)
{
    private readonly OperationBatch _batch = new();
    private PartitionView _view = null!;
    private Election _election = null!;
    private KeyQueue _queue = null!;
    private long _nowMillis;
    private bool _isNewKey;

    public SiblingSet Start { get; private set; } = SiblingSet.Empty;

    /// <summary>Null until the operations have run, and when they must run again.</summary>
    public OperationBatch? Result { get; private set; }

    /// <summary>The start follows all committed writes.</summary>
    public bool IsCurrent => _isNewKey || HasBallotOfTerm;

    public bool HasBallotOfTerm => OrderBallot.TermOf(Start.Ballot) == _election.Term;

    public bool NeedsSpace => SpaceRules.NeedsSpace(_queue.Key, Start, Result!.Set);

    /// <summary>The version of the start, for an owner's index; 0 for a paged one.</summary>
    public ulong StartVersion => Start.IsPaged ? 0 : VersionHash.Of(Start);

    public void Begin(PartitionView view, Election election, KeyQueue queue) =>
        (_view, _election, _queue, Start, Result, _isNewKey) = (view, election, queue, SiblingSet.Empty, null, false);

    public void Clear()
    {
        Start = SiblingSet.Empty;
        _batch.Clear();
    }

    /// <returns>False when the own replica must be asked for its copy.</returns>
    public bool TryStartFromOwnCopy(IActorContext context)
    {
        if (_view.PeekOwnCopy(context, _queue.Key, requests.First.Operation, _election.Term) is not { } own)
            return false;
        Start = own;
        bool mayCreate = own.Seen.IsEmpty && requests.MayCreateKey;
        _isNewKey = mayCreate && _view.Inherited.IsNew(_queue.Key, own, _election.Term);
        if (mayCreate && !_isNewKey)
            _view.Inherited.AskIfDue(context, _election.Term);
        return true;
    }

    public void OnRead(SiblingSet held, bool isOwn) => (Start, Result) = (isOwn ? held : Start.Merge(held), null);

    public void AddUnorderedOf(SiblingSet held) => Start = Layers.WithUnorderedOf(Start, held);

    public void DropResult() => Result = null;

    /// <summary>True when a result that is made from the own copy alone may go to the owners.</summary>
    public bool MaySkipRead(IActorContext context) => requests.MayRunTwice
        && (IsCurrent || (requests.First.Operation.Overwrites && _view.Inherited.RulesOutIntent(context, _queue.Key, _election.Term)));

    /// <param name="isCurrent">False when the start may lack committed writes, so that only an overwrite may follow it.</param>
    /// <param name="isRepeated">Owners have an earlier result, so all operations run again, with the same time.</param>
    /// <returns>False at a cold page. The operations are in their queue again, and a new write runs them once it is read.</returns>
    public bool TryRun(IActorContext context, bool isCurrent, bool isRepeated)
    {
        _nowMillis = isRepeated ? _nowMillis : context.ClusterNow.ToUnixTimeMilliseconds();
        Result = _batch.Begin(_view, _election, Start, _nowMillis, CommandOperation.ReadBytesMax);
        if (!Start.IsPaged || isRepeated)
        {
            _batch.Run(context, requests.All, isCurrent, takesAll: isRepeated);
        }
        else if (!TryRunWarm(context, isCurrent))
        {
            _queue.TakeBack(requests.All, kept: 0);
            return false;
        }

        if (!isRepeated && _batch.IsFull)
            _queue.TakeBack(requests.All, _batch.Results.Count);
        return true;
    }

    /// <summary>The result as the owners get it.</summary>
    public ReadOnlyMemory<byte> Propose(IActorContext context) =>
        _batch.Lone.IsEmpty ? PageStore.Propose(context, _queue.Key, Start, _batch.Set) : _batch.Lone;

    private bool TryRunWarm(IActorContext context, bool isCurrent) =>
        _queue.TryRunWarm(context, () => PageStore.Prepare(_batch.Run(context, requests.All, isCurrent, takesAll: false).Set));
}
