using AkkaKv.Api;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transactions;

/// <summary>Transactions that take turns on one workspace, and commit as one. A transaction that runs alone is a group of one.</summary>
/// <remarks>
/// Invariant: all members have arrived before the group takes a key, and none is answered before its commit. So they are concurrent, and
/// their order in the group is a valid one. See ADR 103.
/// </remarks>
internal sealed class CommitGroup
{
    // After this time no further member begins, because the earlier ones and the other nodes wait.
    private static readonly TimeSpan RunTimeMax = TimeSpan.FromMilliseconds(50);

    // A member with a longer turn must run alone, so that it delays only its own keys.
    private static readonly TimeSpan TurnTimeMax = TimeSpan.FromMilliseconds(500);

    private readonly List<GroupMember> _members;
    private readonly Workspace _workspace;
    private readonly GroupQueues _queues;
    private readonly OwnDrafts _drafts;
    private readonly TransactionId _id;
    private Stage _stage;
    private TimeSpan _beganAt;
    private TimeSpan _turnAt;

    // Blind writes that begin with their commit take their turns without the workspace, and without a key.
    private bool _hasLent;

    public CommitGroup(
        Address self, List<GroupMember> members, Workspace workspace, GroupQueues queues, KeyCalls calls, DecisionRecords records)
    {
        TransactionAttempt all = members is [var only] ? only.Attempt : members[0].Attempt with
        {
            BeganTicks = members.Min(static one => one.Attempt.BeganTicks),
            IsRepeated = members.Exists(static one => one.Attempt.IsRepeated),
            Options = (members.Find(static one => !one.Attempt.Options.WithoutContext) ?? members[0]).Attempt.Options,
        };
        (_members, _workspace, _queues, _id) = (members, workspace, queues, new TransactionId(self, all.Number, all.BeganTicks));
        Coordinator = new TransactionCoordinator(_id, all, calls, records) { Responds = OnResponse, Ended = queues.OnEnded };
        _drafts = new OwnDrafts(_id, Coordinator, workspace, calls.Sender, all.ReplyBytesMax);
    }

    private enum Stage
    {
        /// <summary>One member has its turn. Between its requests it owns the workspace, maybe on another thread.</summary>
        Running,

        /// <summary>The turns are over. The keys of deferred writes are taken.</summary>
        Closing,

        /// <summary>Each member that has had a turn waits for the outcome.</summary>
        Committing,

        /// <summary>The members have their responses. The coordinator may still apply the intents.</summary>
        Answered,
    }

    public TransactionCoordinator Coordinator { get; }

    public IReadOnlyList<GroupMember> Members => _members;

    /// <summary>Null before the commit, and when no member has an origin.</summary>
    public Consents? Consents { get; private set; }

    /// <summary>The transactions that wait for its outcome.</summary>
    public required List<GroupMember> Followers { get; init; }

    /// <summary>The keys by which later transactions find it.</summary>
    public List<EntryKey> Claimed { get; } = [];

    /// <summary>The members that have had a turn, or have it now.</summary>
    public int Turns { get; private set; }

    private GroupMember Current => _members[Turns - 1];

    public void Start(IActorContext context)
    {
        Coordinator.Start(context);
        _beganAt = context.Now;
        BeginTurn(context);
    }

    public void OnRequest(IActorContext context, GroupMember member)
    {
        Invariant.Require(_stage == Stage.Running, "a member asks only before its commit", _stage);
        Invariant.Require(member == Current, "a member asks only in its turn", member.Attempt.Number);
        TransactionRequest request = member.Request!;
        switch (request.Action)
        {
            case TransactionAction.Begin when !_hasLent && _workspace.WantsCopies: TakeDeclared(context); break;
            case TransactionAction.Begin: Lend(context, []); break;
            case TransactionAction.Run: RunSteps(context, request.Steps); break;
            case TransactionAction.Commit: EndTurn(context, request.Steps); break;
            case TransactionAction.Block: Coordinator.Block(context, request.Steps, request.Waited); break;
            case TransactionAction.Await: Coordinator.Await(context); break;
            default: Execute(context, request.Steps); break;
        }
    }

    public void OnCall(IActorContext context, GroupMember member, DraftCall call)
    {
        Invariant.Require(_stage == Stage.Running, "a member calls only before its commit", _stage);
        Invariant.Require(member == Current, "a member calls only in its turn", member.Attempt.Number);
        if (_drafts.TryRun(context, call.Steps, call.DropsReplies) is { } result)
            call.Ran(result);
    }

    /// <summary>The changes of a member cannot be undone alone, so the earlier ones run again.</summary>
    public void OnAborted(IActorContext context, GroupMember member)
    {
        if (_stage == Stage.Running && member == Current)
            Coordinator.Abort(context, TransactionErrors.Conflict);
    }

    public void OnTick(IActorContext context)
    {
        Consents?.OnTick(context);
        Coordinator.OnTick(context);
        if (_stage != Stage.Running || _members.Count == 1 || Current.Request is not null || context.Now - _turnAt < TurnTimeMax)
            return;
        Current.Failure = TransactionErrors.MustRunAlone;
        Coordinator.Abort(context, TransactionErrors.Conflict);
    }

    private void BeginTurn(IActorContext context)
    {
        (_members[Turns++].Group, _turnAt) = (this, context.Now);
        _workspace.BeginTurn(Current.Attempt);
        OnRequest(context, Current);
    }

    private void TakeDeclared(IActorContext context)
    {
        if (Current.Attempt is { CallsDrafts: true, Keys: [var only] } && _workspace.KeyCount == 1 && _drafts.TryHold(context, only))
            Lend(context, []);
        else
            Run(context, []);
    }

    private bool NeedsCopy(EntryKey key) => _stage == Stage.Running && !(Current.Attempt.CallsDrafts && _drafts.IsOwn(key));

    private void RunSteps(IActorContext context, IReadOnlyList<TransactionStep> steps)
    {
        // After an error the workspace refuses the round.
        if (Current.Attempt.CallsDrafts && _drafts.TryRun(context, steps, dropsReplies: false)?.ValueOrDefault is { } replies)
            Lend(context, replies);
        else
            Run(context, steps);
    }

    private void Run(IActorContext context, IReadOnlyList<TransactionStep> steps)
    {
        List<TransactionStep> round = _workspace.RoundOf(steps, NeedsCopy);
        if (_workspace.Refusal is { } refusal)
            Coordinator.Abort(context, refusal);
        else
            Coordinator.Run(context, round);
    }

    private void Execute(IActorContext context, IReadOnlyList<TransactionStep> steps)
    {
        Invariant.Require(!Current.Attempt.MayShare, "a transaction of one round is in no group", _id.Number);
        _stage = Stage.Committing;
        Coordinator.Execute(context, steps);
    }

    private void Lend(IActorContext context, IReadOnlyList<ReadOnlyMemory<byte>> replies)
    {
        // The wait for the first keys is no part of any turn.
        if (!_hasLent)
            _beganAt = _turnAt = context.Now;
        _hasLent = true;
        Current.Respond(context, new TransactionResponse(Error: null) { Replies = replies, Workspace = _workspace });
    }

    private void EndTurn(IActorContext context, IReadOnlyList<TransactionStep> last)
    {
        _workspace.Defer(last);
        if (Turns < _members.Count && _members[Turns].Failure is null && context.Now - _beganAt < RunTimeMax && _workspace.TryBeginPart())
        {
            BeginTurn(context);
            return;
        }

        _stage = Stage.Closing;
        if (_workspace.HasUntakenWrites)
            Run(context, []);
        else
            Commit(context);
    }

    private void Commit(IActorContext context)
    {
        if (_workspace.Refusal is { } refusal)
        {
            Coordinator.Abort(context, refusal);
            return;
        }

        List<GroupMember> forwarded = _members.FindAll(one => one.Group == this && one.Attempt.Origin is not null);
        (_stage, Consents) = (Stage.Committing, forwarded.Count == 0 ? null : new Consents(forwarded, _id, Coordinator));
        Coordinator.Commit(context, _workspace.TakeUnsent(), _workspace.Used, Consents);
    }

    private void OnResponse(IActorContext context, TransactionResponse response)
    {
        Invariant.Require(_stage != Stage.Answered, "a group has one outcome", _id.Number);
        if (response.Error is not null || _stage == Stage.Committing)
            Answer(context, response);
        else if (Current.Request!.Action is TransactionAction.Block or TransactionAction.Await)
            Current.Respond(context, response);
        else if (!_workspace.Take(response.Replies, Coordinator).TryGetValue(out ReadOnlyMemory<byte>[]? replies, out KvError? error))
            Coordinator.Abort(context, error);
        else if (_stage == Stage.Closing)
            Commit(context);
        else
            Lend(context, replies);
    }

    // Members without a turn share a failure of the keys, because each would otherwise wait for it in turn.
    private void Answer(IActorContext context, TransactionResponse response)
    {
        _stage = Stage.Answered;
        bool concernsAll = response.Error is { Outcome: KvOutcome.NotAttempted, Code: not KvErrorCode.PreconditionFailed };
        int ended = concernsAll ? _members.Count : Turns;
        for (int at = 0; at < ended; at++)
        {
            GroupMember member = _members[at];
            bool getsVersions = member.Attempt.ReportsVersions && response.Error is null;
            if (member.Failure is null)
                _queues.End(context, member, getsVersions ? response with { Result = member.ResultIn(Coordinator) } : response);

            // The host reports the changes once.
            response = at == 0 && ended > 1 ? response with { Changes = [] } : response;
        }

        _queues.OnOutcome(context, this, _members[ended..], hasFailed: response.Error is not null);
    }
}
