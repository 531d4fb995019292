using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;

namespace AkkaKv.Core.Origins;

/// <summary>Commits a transaction: with one request if it writes one group, and otherwise in two phases.</summary>
/// <remarks>
/// Invariant: a transaction in several groups holds all its keys before the first task of its commit. So a confirmation, which ends
/// holds, precedes no further hold, and a prepare waits for no other transaction.
/// </remarks>
/// <param name="ended">Is called once, with null after a commit.</param>
internal sealed class TransactionCommit(GroupParts parts, ClientTransactions all, Action<IActorContext, KvError?> ended)
{
    private Stage _stage;

    // The calls of the stage that have not ended.
    private int _open;

    // The written groups, from the first prepare on.
    private LogAddress[] _participants = [];
    private bool _hasUnknownPrepare;
    private RequestEnded? _counted;

    private enum Stage
    {
        New,

        /// <summary>The groups that were only read confirm that its holds have lasted. Nothing has had an effect.</summary>
        Confirming,

        /// <summary>One group has the only task that may have an effect.</summary>
        Writing,

        /// <summary>Several groups prepare, and none has refused.</summary>
        Preparing,

        /// <summary>The outcome of a prepare is unknown, so a settlement asks all groups.</summary>
        Inquiring,

        Ended,
    }

    /// <summary>The error of a command, which aborts the transaction once all groups have confirmed its reads; null for none.</summary>
    public KvError? Refusal { get; init; }

    private bool WithoutContext => parts.Attempt.Options.WithoutContext;

    /// <summary>Runs a whole transaction of one group.</summary>
    public void Execute(IActorContext context, GroupPart only, bool abortsAtError)
    {
        Invariant.Require(!only.HasHolds, "a transaction of one request has no holds", parts.Id.Number);
        _stage = Stage.Writing;
        var task = new ExecuteTask([.. only.Steps], abortsAtError)
        {
            WithoutContext = WithoutContext,
            ReplyBytesMax = parts.Attempt.ReplyBytesMax,
        };
        Send(context, only, task);
    }

    /// <summary>Only a transaction of one group may have steps left. It may end within this call.</summary>
    public void Begin(IActorContext context)
    {
        Invariant.Require(_stage == Stage.New, "a commit begins once", _stage);
        _stage = Stage.Confirming;
        foreach (GroupPart part in parts.All)
        {
            Invariant.Require(parts.All.Count == 1 || part is { HasHolds: true, Steps: [] }, "all keys are held first", part.Group.Name);
            if (!Writes(part))
                Send(context, part, TaskOf(part));
        }

        if (_open == 0)
            Write(context);
    }

    private bool Writes(GroupPart part) => Refusal is null
        && (part.IsWritten || part.Steps.Exists(static step => step.Operation is CommandOperation { IsRead: false }));

    private void Write(IActorContext context)
    {
        int written = 0;
        foreach (GroupPart part in parts.All)
            written += Writes(part) ? 1 : 0;
        if (written > 1)
            _participants = [.. parts.All.Where(Writes).Select(static part => part.Group.Address)];
        _stage = written > 1 ? Stage.Preparing : Stage.Writing;
        all.Preparing += _stage == Stage.Preparing ? 1 : 0;
        foreach (GroupPart part in parts.All)
        {
            if (Writes(part))
                Send(context, part, TaskOf(part));
        }

        if (written == 0)
            End(context, Refusal);
    }

    private CommitTask TaskOf(GroupPart part) => new(parts.Id, [.. part.Steps])
    {
        Continues = part.HasHolds,
        WithoutContext = WithoutContext,
        Participants = _participants,
        Programs = Refusal is null ? part.Programs : [],
        Aborts = Refusal is not null,
    };

    private void Send(IActorContext context, GroupPart part, StepsTask task)
    {
        bool writes = Writes(part);
        if (writes)
            _counted ??= parts.Calls.View.BeginRequest();
        _open++;
        part.Call = parts.Calls.Begin(context, part.Group.Address, new LeaderCall(task, OnEnded)
        {
            Writes = writes,
            Copies = part.Copies,
            Holders = writes ? part.Holders : default,
            BeginBy = context.Now + parts.RoundTime,
            Patience = writes ? LeaderCalls.PatienceOf(parts.Timeout) : TimeSpan.Zero,
        });
    }

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        if (_stage == Stage.Ended)
            return;
        GroupPart part = parts.Find(call.Route.Name)!;
        (part.Call, _open) = (null, _open - 1);
        if (call.Results().TryGetValue(out StepResults? reply, out KvError? error))
        {
            part.NeedsRelease = false;
            parts.Take(part, reply.Results);
            parts.Changes.Note(reply.Written, parts.Calls.View.Seal.Current);
        }
        else if (error.Outcome == KvOutcome.Indeterminate)
        {
            parts.TakeUnknown(part);
            _hasUnknownPrepare = _stage == Stage.Preparing;
            error = _hasUnknownPrepare ? null : TransactionErrors.Undecided();
        }

        if (error is not null || _open == 0)
            EndStage(context, error);
    }

    private void EndStage(IActorContext context, KvError? error)
    {
        if (_stage == Stage.Confirming && error is null)
        {
            Write(context);
            return;
        }

        all.Preparing -= _stage == Stage.Preparing ? 1 : 0;
        if (_hasUnknownPrepare && error is null)
        {
            _stage = Stage.Inquiring;
            all.Settlements.Add(parts.Id.Number, _participants, OnInquired).Inquire(context);
            return;
        }

        // The release goes first, so that no prepare which is still waiting follows the abort.
        bool hasPrepared = _stage == Stage.Preparing;
        parts.Release(context);
        if (hasPrepared)
            all.Settlements.Add(parts.Id.Number, _participants).Decide(context, commits: error is null, all.ExpectsPrepares);
        End(context, error);
    }

    // An inquiry proves only that a majority of each group has its prepare.
    private void OnInquired(IActorContext context, bool hasCommitted) =>
        End(context, hasCommitted && parts.All.All(static part => part.Holders == default) ? null : TransactionErrors.Undecided());

    private void End(IActorContext context, KvError? error)
    {
        _stage = Stage.Ended;
        if (_counted is not null)
            OriginView.EndRequest(context, _counted);
        ended(context, error);
    }
}
