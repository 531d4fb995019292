using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Runs the attempts of several clients in turn, as the parts of one transaction.</summary>
/// <remarks>
/// Invariant: all have arrived before it takes a key, and none has its last response before the outcome. So they are concurrent, and the
/// order of their turns is a valid one.
/// </remarks>
/// <param name="queue">Has the later attempts that need one of its keys.</param>
internal sealed class SharedCommit(ClientTransactions all, List<QueuedAttempt> sharers, CommitQueue queue)
{
    // The results travel with the commit, and are stored.
    private const int ResultBytesMax = 256 << 10;

    // After this time no further turn begins, because the earlier attempts wait.
    private static readonly TimeSpan RunTimeMax = TimeSpan.FromMilliseconds(50);

    // An attempt with a longer turn must run alone, so that it delays only the clients of its own keys.
    private static readonly TimeSpan TurnTimeMax = TimeSpan.FromMilliseconds(500);

    private Stage _stage;
    private TransactionResponse _lending = null!;

    private TimeSpan _beganAt;
    private TimeSpan _turnAt;
    private long _resultBytes;

    private enum Stage
    {
        /// <summary>It takes the declared keys of all.</summary>
        Taking,

        /// <summary>One attempt has its turn. Between its requests it owns the workspace, possibly on another thread.</summary>
        Running,

        /// <summary>Each attempt that has had a turn has asked for its commit.</summary>
        Closing,

        Ended,
    }

    public ClientTransaction Transaction { get; private set; } = null!;

    public CommitQueue Queue => queue;

    /// <summary>The first sharers have had their turns, and the last of these may still have it.</summary>
    public int Turns { get; private set; }

    private QueuedAttempt Current => sharers[Turns - 1];

    public void Begin(IActorContext context)
    {
        TransactionAttempt attempt = sharers[0].Attempt with
        {
            Number = context.Random.NextUInt64(),
            BeganTicks = sharers.Min(static one => one.Attempt.BeganTicks),
            IsRepeated = sharers.Exists(static one => one.Attempt.IsRepeated),
            Keys = [.. sharers.SelectMany(static one => one.Attempt.Keys).Distinct()],
        };
        Transaction = all.Add(context, attempt, this);
        Transaction.OnRequest(context, new TransactionRequest(attempt, TransactionAction.Begin, [], IsFirst: true, context.Self));
    }

    /// <param name="take">Gets the last request of each attempt that has had a turn.</param>
    public void ForEachCommit(Action<TransactionRequest> take)
    {
        for (int at = 0; at < Turns; at++)
            take(sharers[at].Request!);
    }

    /// <summary>The attempt with the turn has made a request.</summary>
    public void OnRequest(IActorContext context)
    {
        Invariant.Require(_stage == Stage.Running, "an attempt asks only before the commit", _stage);
        if (Current.Request!.Action == TransactionAction.Run)
            Transaction.OnRequest(context, Current.Request);
        else
            EndTurn(context, Current.Request);
    }

    /// <summary>The changes of one attempt cannot be undone alone, so the earlier ones run again.</summary>
    public void OnAborted(IActorContext context, QueuedAttempt aborted)
    {
        if (_stage == Stage.Running && aborted == Current)
            Transaction.OnAborted(context);
    }

    public void OnTick(IActorContext context)
    {
        if (IsOverdue(context))
            Transaction.OnAborted(context);
    }

    /// <param name="response">That of the transaction to its open request, or its end without one.</param>
    public void OnResponse(IActorContext context, TransactionResponse response)
    {
        if (response.Workspace is null)
        {
            End(context, response);
        }
        else if (_stage == Stage.Running)
        {
            Current.Respond(context, response);
        }
        else if (HasNext())
        {
            (_stage, _lending, _beganAt) = (Stage.Running, response, context.Now);
            BeginTurn(context);
        }
        else
        {
            Transaction.OnAborted(context);
        }
    }

    private bool IsOverdue(IActorContext context) => _stage == Stage.Running && context.Now - _turnAt > TurnTimeMax;

    // An attempt without a request was aborted while it waited.
    private bool HasNext()
    {
        while (Turns < sharers.Count && sharers[Turns].Request is null)
            sharers.RemoveAt(Turns);
        return Turns < sharers.Count;
    }

    private void BeginTurn(IActorContext context)
    {
        (sharers[Turns++].Commit, _turnAt) = (this, context.Now);
        Current.Respond(context, _lending);
    }

    private void EndTurn(IActorContext context, TransactionRequest commit)
    {
        Invariant.Require(commit.Action == TransactionAction.Commit, "an attempt that has begun ends with a commit", commit.Action);
        _resultBytes += commit.Result.Length;
        if (commit.Steps.Count == 0 && HasNext() && context.Now - _beganAt < RunTimeMax && _resultBytes < ResultBytesMax
            && _lending.Workspace!.TryBeginPart())
        {
            BeginTurn(context);
            return;
        }

        _stage = Stage.Closing;
        Transaction.OnRequest(context, commit);
    }

    // If the keys could not be taken, all get that error. Otherwise each would wait for it in turn.
    private void End(IActorContext context, TransactionResponse outcome)
    {
        Invariant.Require(_stage != Stage.Ended, "a shared commit has one outcome", Turns);
        Invariant.Require(outcome.Error is not null || _stage == Stage.Closing, "only a commit succeeds", _stage);
        int ended = _stage == Stage.Taking ? sharers.Count : Turns;
        for (int at = 0; at < ended; at++)
        {
            // The host reports the changes once, and before any client has its reply.
            KvError? error = at == ended - 1 && IsOverdue(context) ? TransactionErrors.MustRunAlone : outcome.Error;
            if (sharers[at] is { Request: null, Commit: not null } working)
                working.Failure = error;
            else
                all.Queues.End(context, sharers[at], new TransactionResponse(error) { Changes = at == 0 ? outcome.Changes : [] });
        }

        _stage = Stage.Ended;
        queue.Waiting.InsertRange(0, sharers[ended..]);
    }
}
