using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Origins;

/// <summary>Has the leader of a transaction's first key make one attempt of its program.</summary>
/// <remarks>Invariant: the attempt runs on this node only after a leader has said that the program has had no effect.</remarks>
/// <param name="ended">Gets the response for the client; null when the attempt must run here.</param>
internal sealed class ProgramCall(LeaderCalls calls, TransactionRequest request, Action<IActorContext, TransactionResponse?> ended)
{
    private RequestEnded _counted = null!;

    /// <summary>Its leader may still commit it. But no further request would come, so here it would keep its keys.</summary>
    public bool IsAborted { get; set; }

    /// <summary>How the program of a call has ended.</summary>
    public static ProgramState StateOf(LeaderCall call) => call.Outcome switch
    {
        CallOutcome.Done when !call.Reply.IsEmpty => (ProgramState)call.Reply.Span[0],
        CallOutcome.Done or CallOutcome.Unknown => ProgramState.Unknown,
        _ => ProgramState.Declined,
    };

    public void Begin(IActorContext context, LogRoute route)
    {
        (TransactionAttempt attempt, TimeSpan timeout) = (request.Attempt, calls.View.Options.Timeout);
        StoreKey key = StoreKey.Holding(attempt.Keys[0].Bucket, attempt.Keys[0].Name.Span);
        var task = new ProgramTask(calls.View.Ring.Buckets.Current(key), attempt.Program, attempt.BeganTicks, attempt.IsRepeated);
        _counted = calls.View.BeginRequest();
        calls.Begin(context, route.Address, new LeaderCall(task, OnEnded)
        {
            Writes = true,
            Holders = calls.View.HoldersOf(attempt.Keys[0].Bucket, attempt.Options, calls.View.Groups.Of(key)),
            BeginBy = context.Now + timeout,
            Patience = LeaderCalls.PatienceOf(timeout),
        });
    }

    private void OnEnded(IActorContext context, LeaderCall call)
    {
        OriginView.EndRequest(context, _counted);
        ended(context, StateOf(call) switch
        {
            ProgramState.Done => new TransactionResponse(Error: null) { Result = call.Reply[1..] },
            ProgramState.Declined when !IsAborted => null,
            ProgramState.Declined or ProgramState.Conflict => new TransactionResponse(TransactionErrors.Conflict),
            _ => new TransactionResponse(TransactionErrors.Undecided()),
        });
    }
}
