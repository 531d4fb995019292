using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;

namespace AkkaKv.Core.Origins;

/// <summary>Brings the outcome of a transaction to the groups that may have prepared it. Any node may do so, and several at once.</summary>
/// <remarks>
/// A transaction has committed if all its groups have prepared. A group without a prepare either never gets one, or has forgotten the
/// commit. It forgets only after all groups have applied it, and then an abort finds no prepare to drop. So both cases may abort.
/// After a failure the settlement stops: each leader with a prepare or a remembered commit begins another.
/// </remarks>
internal sealed class Settlement(LeaderCalls calls, ulong transaction, LogAddress[] participants)
{
    private Stage _stage;

    // The groups that have not answered the task of the stage.
    private int _missing;

    // The calls of the stage that have not ended. At most the number above.
    private int _open;

    // A group may remember a commit, whatever this settlement has decided.
    private bool _mayBeRemembered;

    private enum Stage
    {
        /// <summary>It has sent nothing.</summary>
        New,

        /// <summary>All answers so far are <see cref="PrepareState.Prepared"/>.</summary>
        Inquiring,

        /// <summary>The outcome is known, and on its way to all groups.</summary>
        Deciding,

        Ended,
    }

    /// <summary>The voters of a further group are all dead. So the transaction aborts, unless a living group has applied it.</summary>
    public bool HasLostGroup { get; init; }

    /// <summary>Ends an inquiry, with true for a commit. False proves no abort.</summary>
    public Action<IActorContext, bool>? Inquired { get; init; }

    /// <summary>Is called once, when it sends no further task.</summary>
    public required Action Ended { get; init; }

    /// <summary>Finds out the outcome first. That aborts a transaction which has not prepared everywhere.</summary>
    public void Inquire(IActorContext context)
    {
        Invariant.Require(_stage == Stage.New, "a settlement begins once", _stage);
        _mayBeRemembered = true;
        SendToAll(context, Stage.Inquiring, new InquireTask(transaction), OnInquired);
    }

    /// <param name="mayWait">See <see cref="DecideTask.MayWait"/>.</param>
    public void Decide(IActorContext context, bool commits, bool mayWait = false)
    {
        Invariant.Require(_stage < Stage.Deciding, "a settlement decides once", _stage);
        _mayBeRemembered |= commits;
        SendToAll(context, Stage.Deciding, new DecideTask(transaction, commits, mayWait), OnDecided);
    }

    private void OnInquired(IActorContext context, LeaderCall call)
    {
        if (_stage != Stage.Inquiring)
            return;
        PrepareState? state = call.Outcome == CallOutcome.Sealed ? PrepareState.None
            : call is { Outcome: CallOutcome.Done, Reply.Span: [<= (byte)PrepareState.Committed and var stored] } ? (PrepareState)stored
            : null;
        _missing -= state is null ? 0 : 1;
        bool arePrepared = state == PrepareState.Prepared && _missing == 0;
        bool commits = state == PrepareState.Committed || (arePrepared && !HasLostGroup);
        if (commits || arePrepared || state == PrepareState.None)
            Decide(context, commits);
        else if (!EndIfLast())
            return;
        Inquired?.Invoke(context, commits);
    }

    private void OnDecided(IActorContext context, LeaderCall call)
    {
        _missing -= call.Outcome is CallOutcome.Done or CallOutcome.Sealed ? 1 : 0;
        if (!EndIfLast() || _missing > 0 || !_mayBeRemembered)
            return;
        var forget = new ForgetTask(transaction);
        foreach (LogAddress log in participants)
            calls.Tell(context, log.Name, forget);
    }

    private bool EndIfLast()
    {
        if (--_open > 0)
            return false;
        _stage = Stage.Ended;
        Ended();
        return true;
    }

    private void SendToAll(IActorContext context, Stage stage, LeaderTask task, Action<IActorContext, LeaderCall> ended)
    {
        (_stage, _missing, _open) = (stage, participants.Length, participants.Length);
        foreach (LogAddress log in participants)
            calls.Begin(context, log, new LeaderCall(task, ended) { BeginBy = context.Now + calls.View.Options.Timeout });
    }
}
