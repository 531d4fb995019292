using AkkaKv.Api;
using AkkaKv.Commands.Protocol;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>One attempt of a client's transaction, from its first request to its last response. It has one request at a time.</summary>
/// <param name="shared">Takes the place of the client if several share the transaction; else null.</param>
internal sealed class ClientTransaction(ClientTransactions all, TransactionId id, TransactionAttempt attempt, SharedCommit? shared)
{
    // Longer than a script may run.
    private static readonly TimeSpan IdleTimeMax = TimeSpan.FromSeconds(70);
    private static readonly TimeSpan RenewalPeriod = RenewTask.Lease / 3;

    private GroupParts _parts = new(all.Calls, id, attempt) { IsOfSeveralClients = shared is not null };
    private Stage _stage;

    // The attempts that wait for its outcome. Null while it has only one group.
    private CommitQueue? _queue = shared?.Queue;

    // The request without a response; null while the client works.
    private TransactionRequest? _request;

    // The client has it between two requests, and leaves its deferred writes there. Null until a round needs it.
    private Workspace? _workspace;

    // The first steps of the present request are deferred writes. An error among their replies aborts.
    private int _deferred;

    // Null until a round of a transaction that will probably use its keys again.
    private CopyFetch? _fetch;

    // The wait and its commands, from the block until a key has woken the client.
    private (BlockedClient Client, TransactionRequest Request, TimeSpan Since)? _blocked;

    // The position of the step whose key has woken the client; null before that.
    private int? _ready;

    // Set in the stage Failed. In the stage Idle it is the error of a deferred write, which the next request must confirm.
    private KvError? _failure;
    private TimeSpan _idleSince;
    private TimeSpan? _renewAt;

    private enum Stage
    {
        /// <summary>It keeps its holds or its waits, and has no request.</summary>
        Idle,

        /// <summary>The steps of a request are at their leaders.</summary>
        Running,

        /// <summary>It takes its places among the blocked clients.</summary>
        Blocking,

        /// <summary>It waits until one of its keys is held for it.</summary>
        Blocked,

        /// <summary>It may have an effect, so only its commit can abort it.</summary>
        Committing,

        /// <summary>It has aborted between two requests, and has no holds. The next request gets the error.</summary>
        Failed,

        Ended,
    }

    // A script that is alone defers its writes too, but only in its first attempt.
    private bool DefersAlone => attempt is { MayShare: false, IsRepeated: false, IsInteractive: true };

    // The writes on a copy are deferred, and only an attempt that may share runs again if one of them fails.
    private bool WantsCopies => attempt.MayShare && (attempt.IsInteractive || shared is not null) && !_parts.OnlyWaits;

    private Workspace Workspace => _workspace ??= new(Options.Transactions.WrittenBytesMaxOf(Options.Limits.ValueBytesMax))
    {
        DefersWrites = attempt.MayShare || DefersAlone,
    };

    private GatewayOptions Options => all.Calls.View.Options;

    public void OnRequest(IActorContext context, TransactionRequest request)
    {
        Invariant.Require(_request is null, "a transaction has one request at a time", id.Number);
        _request = request;
        if (_failure is not null)
        {
            if (_stage == Stage.Failed)
                End(context, _failure);
            else
                ConfirmAndEnd(context, _failure);
            return;
        }

        switch (request.Action)
        {
            case TransactionAction.Begin: TakeDeclared(context); break;
            case TransactionAction.Block: Block(context, request, context.Now - request.Waited, Stage.Blocking); break;
            case TransactionAction.Await: _stage = Stage.Blocked; RespondToWait(context); break;
            case TransactionAction.Run: Run(context, request.Steps, isOrdered: all.OrdersHolds(context, attempt)); break;
            default: Close(context, request); break;
        }
    }

    public void OnCall(IActorContext context, DraftCall call)
    {
        Invariant.Require(_request is null, "a client calls only between its requests", id.Number);
        if (_failure is not null || call.Steps.Count == 0 || _workspace?.HasUnsentBefore(call.Steps) is true || _blocked is not null)
            return;
        _deferred = call.DropsReplies ? call.Steps.Count : 0;
        KvError? error = _parts.Distribute(InPresentPart(call.Steps));
        if (error is null && (_parts.OnlyAsked() is not { } only || !HoldRound.TryAtOnce(context, _parts, only, out error)))
            return;
        _idleSince = context.Now;
        _workspace?.Copies?.OnSent(call.Steps);
        if (error is null)
        {
            _failure = RefusalOfDeferred();
            _workspace?.Learn(_parts.Blocked);
            call.Ran(_parts.RepliesOf(..));
            return;
        }

        Fail(context, error);
        call.Ran(error);
    }

    /// <returns>False when the transaction has no use for the hold.</returns>
    public bool OnWoken(IActorContext context, ClientWoken woken)
    {
        if (_stage == Stage.Failed || _parts.Find(woken.Log) is not { } part)
            return false;
        if (_blocked is not var (_, request, _) || (uint)woken.Step >= part.Steps.Count)
            return true;

        // The steps without commands were left out.
        int[] probes = [.. Enumerable.Range(0, request.Steps.Count).Where(at => request.Steps[at].Command is not null)];
        (_ready, _blocked, part.HasHolds) = (probes[part.Positions[woken.Step]], null, true);
        _parts.Release(context, kept: part);
        RespondToWait(context);
        return true;
    }

    public void OnAborted(IActorContext context)
    {
        if (_stage != Stage.Committing)
            End(context, _failure ?? TransactionErrors.Conflict);
    }

    public void OnTick(IActorContext context)
    {
        shared?.OnTick(context);
        if (_stage == Stage.Ended)
            return;
        if (_queue is not null)
            all.Queues.OnTick(context, _queue);
        if (_stage is Stage.Idle or Stage.Failed && context.Now - _idleSince > IdleTimeMax)
        {
            End(context, TransactionErrors.Conflict);
        }
        else if (_blocked is var (client, request, since))
        {
            if (_parts.IsOutdated)
                Block(context, request, since, _stage);
            else
                client.Announce(context);
        }
        else if (context.Now >= (_renewAt ??= context.Now + RenewalPeriod))
        {
            _renewAt = null;
            _parts.Renew(context);
        }
    }

    // A script at the leader of its keys takes each with its first command, within the handler that also commits it. It waits for a busy
    // key without taking it. Otherwise a convoy would form: each commit passes the key to one script, which continues only a turn later.
    private void TakeDeclared(IActorContext context)
    {
        bool needsNone = attempt.CallsDrafts;
        for (int at = 0; needsNone && at < attempt.Keys.Count; at++)
            needsNone = all.LeaderOf(context, attempt.Keys[at])?.Leader == context.Self.Node;
        if (needsNone && context.Shared.Find<Leaderships>() is { HaveParked: true })
            (_parts, needsNone) = (new GroupParts(all.Calls, id, attempt) { OnlyWaits = true }, false);
        Run(context, needsNone ? [] : [.. attempt.Keys.Select(TransactionStep.Taking)], isOrdered: true);
    }

    private void Run(IActorContext context, IReadOnlyList<TransactionStep> steps, bool isOrdered)
    {
        _workspace?.Copies?.OnSent(steps);
        if (_fetch is not null || (steps.Count > 0 && WantsCopies))
            steps = (_fetch ??= new CopyFetch(all, attempt)).AddTo(context, steps, Workspace);
        if (!TryDistribute(context, steps))
            return;
        if (attempt.CallsDrafts && _parts.OnlyAsked() is { } only && HoldRound.TryAtOnce(context, _parts, only, out KvError? error))
            OnRan(context, error);
        else
            new HoldRound(_parts, isOrdered, OnRan).Begin(context);
    }

    private void OnRan(IActorContext context, KvError? error)
    {
        if (EndsByError(context, error))
            return;
        if (_parts.OnlyWaits)
            _parts = new GroupParts(all.Calls, id, attempt) { IsOfSeveralClients = shared is not null };
        Workspace.Learn(_parts.Blocked);
        _fetch?.Take(_parts.Results, Workspace);
        ReadOnlyMemory<byte>[] replies =
            _request!.Action == TransactionAction.Begin ? [] : _parts.RepliesOf(_deferred..^(_fetch?.Count ?? 0));
        Respond(context, Stage.Idle, new TransactionResponse(Error: null) { Replies = replies, Workspace = _workspace });
    }

    // Runs the last steps, and commits.
    private void Close(IActorContext context, TransactionRequest request)
    {
        bool needsReplies = request.Action == TransactionAction.Execute;
        if (!TryDistribute(context, request.Steps))
            return;
        _deferred = needsReplies ? _deferred : _parts.Results.Length;
        if (shared is null)
            AddProgram(request);
        else
            shared.ForEachCommit(AddProgram);
        _parts.ReleaseUnused(context, _workspace?.Copies);
        var commit = new TransactionCommit(_parts, all, End);

        // Only the reply to a hold shows whether blocked clients come between the deferred writes of two parts.
        bool isShared = _workspace is { IsShared: true } && _parts.Results.Length > 0;
        if (_parts.All is [{ HasHolds: false, Programs: [] } only] && !isShared && (!needsReplies || _deferred == 0))
        {
            _stage = Stage.Committing;
            commit.Execute(context, only, abortsAtError: !needsReplies);
        }
        else if (_parts.All.Count <= 1 && !needsReplies && !isShared)
        {
            _stage = Stage.Committing;
            commit.Begin(context);
        }
        else
        {
            HoldAllAndCommit(context, commit);
        }
    }

    private void AddProgram(TransactionRequest commit)
    {
        if (commit.Attempt.Origin is { } program)
            _parts.AddProgram(program, commit.Result, commit.HasEffects);
    }

    private void HoldAllAndCommit(IActorContext context, TransactionCommit commit)
    {
        // An inquiry prevents a prepare by ending its holds, so each group needs one. And each written group must stop the reads of its
        // changes before another group lets go of a key.
        foreach (GroupPart part in _parts.All)
        {
            if (part is { IsWritten: true, KnowsOfOthers: false, Steps: [], LastKey: { } held } && (_parts.All.Count > 1 || !part.HasHolds))
                GroupParts.AddHold(part, held);
        }

        new HoldRound(_parts, all.OrdersHolds(context, attempt), (then, error) =>
        {
            if (EndsByError(then, error))
                return;
            _stage = Stage.Committing;
            commit.Begin(then);
        }).Begin(context);
    }

    // The wait begins again under each new ring, whose logs have other leaders.
    private void Block(IActorContext context, TransactionRequest request, TimeSpan since, Stage stage)
    {
        _parts.Release(context);
        (_parts, _stage) = (new GroupParts(all.Calls, id, attempt), stage);
        if (_parts.Distribute([.. request.Steps.Where(static step => step.Command is not null)]) is { } invalid)
        {
            _blocked = null;
            Fail(context, invalid);
            return;
        }

        _blocked = (new BlockedClient(_parts, since, RespondToWait), request, since);
        _blocked.Value.Client.Announce(context);
    }

    private void RespondToWait(IActorContext context)
    {
        if (_stage == Stage.Blocking || (_stage == Stage.Blocked && _ready is not null))
            Respond(context, Stage.Idle, new TransactionResponse(Error: null) { Ready = _ready ?? 0 });
    }

    // The deferred writes go first, but a range is held by a request of its own.
    private bool TryDistribute(IActorContext context, IReadOnlyList<TransactionStep> steps)
    {
        Invariant.Require(_blocked is null, "a blocked client only waits", id.Number);
        bool isRange = steps is [var only] && HeldRanges.IsRange(only.Command);
        List<TransactionStep>? earlier = isRange ? null : _workspace?.TakeUnsent(_request!.Action == TransactionAction.Run ? steps : null);
        (_stage, _deferred) = (Stage.Running, earlier?.Count ?? 0);
        steps = InPresentPart(steps);
        earlier?.AddRange(steps);
        if ((_workspace?.Refusal ?? _parts.Distribute(earlier ?? steps)) is { } invalid)
        {
            End(context, invalid);
            return false;
        }

        _queue ??= _parts.All.Count > 1 ? all.Queues.Open(context, attempt) : null;
        return true;
    }

    private IReadOnlyList<TransactionStep> InPresentPart(IReadOnlyList<TransactionStep> steps)
    {
        if (_workspace is not { IsShared: true })
            return steps;
        var marked = new TransactionStep[steps.Count];
        for (int at = 0; at < marked.Length; at++)
            marked[at] = steps[at] with { Part = _workspace.Part };
        return marked;
    }

    /// <param name="error">That of a round of holds; null when each step has its result.</param>
    private bool EndsByError(IActorContext context, KvError? error)
    {
        if ((error ??= _parts.Blocked?.WakingPart < _workspace?.Part ? TransactionErrors.MustRunAlone : null) is not null)
            End(context, error);
        else if (RefusalOfDeferred() is { } refusal)
            ConfirmAndEnd(context, refusal);
        else
            return false;
        return true;
    }

    // The reply of a hold may stem from a deposed leader's state, and so may an error such as WRONGTYPE.
    private void ConfirmAndEnd(IActorContext context, KvError refusal)
    {
        _stage = Stage.Committing;
        new TransactionCommit(_parts, all, End) { Refusal = refusal }.Begin(context);
    }

    private KvError? RefusalOfDeferred()
    {
        for (int at = 0; at < _deferred; at++)
        {
            if (_parts.Results[at].IsErrorReply)
                return TransactionErrors.Refused(new Reply(_parts.Results[at].Reply).Text);
        }

        return null;
    }

    private void Fail(IActorContext context, KvError error)
    {
        if (_request is not null)
        {
            End(context, error);
            return;
        }

        (_stage, _failure, _idleSince) = (Stage.Failed, error, context.Now);
        _parts.Release(context);
    }

    private void End(IActorContext context, KvError? error)
    {
        Invariant.Require(_stage != Stage.Ended, "a transaction ends once", id.Number);

        // The next attempt gets the error of a deferred write in its place.
        error = DefersAlone && error?.Code == KvErrorCode.ValueTooLarge ? TransactionErrors.MustRunAlone : error;
        _parts.Release(context);
        all.OnEnded(id.Number);
        if (_stage is Stage.Running or Stage.Committing && error?.Code == KvErrorCode.PreconditionFailed)
            all.OnConflict(context);
        bool isAborted = error?.Outcome == KvOutcome.NotAttempted;
        int committed = error is null ? shared?.Turns ?? 1 : 0;
        if (!isAborted || (_blocked is null && _ready is null))
            ClientTransactions.CountEnd(context, error, committed);
        Respond(context, Stage.Ended, new TransactionResponse(error)
        {
            Replies = error is null ? _parts.RepliesOf(_deferred..) : [],
            Changes = isAborted ? [] : _parts.Changes.All,
        });
        if (_queue is not null)
            all.Queues.OnEnded(context, _queue, committed);
    }

    private void Respond(IActorContext context, Stage next, TransactionResponse response)
    {
        TransactionRequest? request = _request;
        (_stage, _request, _idleSince) = (next, null, context.Now);
        if (shared is not null)
            shared.OnResponse(context, response);
        else if (request is not null)
            context.Send(request.ReplyTo, response);
    }
}
