using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Runs;

namespace AkkaKv.Core.Transactions;

/// <summary>Sends the transactions of this node's clients to the primaries of their first keys, and learns their outcomes.</summary>
/// <remarks>
/// Invariant: a program runs again only if it has certainly not committed. Its executor has said so, its decision record says so, or it
/// needed a consent that this node has not given and never will. See ADR 103.
/// </remarks>
/// <param name="runHere">Takes a request that no other node has run.</param>
internal sealed class ProgramOrigin(KeyCalls calls, Settlements settlements, Action<IActorContext, TransactionRequest> runHere)
{
    private readonly SortedDictionary<ulong, Sent> _sent = [];

    public int Count => _sent.Count;

    // A write without a consent begins within this time, so it has ended or timed out before its client gets a timeout.
    private TimeSpan UnrecordedTime => calls.Gateway.Timeout / 8;

    public void Begin(IActorContext context, TransactionRequest request)
    {
        TransactionAttempt attempt = request.Attempt;
        if (attempt is not { Program: { } program, Keys: [var first, ..] } || KeyOf(first) is not { } key
            || calls.Routes.Find(context, key, context.Now + calls.Gateway.Timeout, isRead: false) is not { Way.Via: null } route
            || route.Way.Owner == context.Self.Node)
        {
            runHere(context, request);
            return;
        }

        _sent.Add(attempt.Number, new Sent(request, route) { HeardAt = context.Now });
        TimeSpan until = program.HasOneKey ? context.Now + route.ClockOffsetAt(context.Now) + UnrecordedTime : TimeSpan.Zero;
        var executor = new Address(route.Way.Owner, ActorRole.Transactions, (ulong)route.Loop);
        context.Send(executor, new ProgramRequest(key, route.Term, program.Body, attempt.Number, context.Self)
        {
            BeganTicks = attempt.BeganTicks,
            IsRepeated = attempt.IsRepeated,
            UnrecordedUntil = until > TimeSpan.Zero ? until : TimeSpan.Zero,
        });
    }

    /// <summary>Its executor may still commit it, but it does not run here.</summary>
    public void OnAborted(ulong number) => _sent.GetValueOrDefault(number)?.IsAborted = true;

    public void OnConsent(IActorContext context, ConsentRequest request)
    {
        bool isGiven = _sent.TryGetValue(request.Ticket, out Sent? sent) && (sent.Consent ??= request).Decision == request.Decision;
        context.Send(request.ReplyTo, new ConsentResponse(request.Ticket, request.Group, isGiven));
    }

    public void OnResponse(IActorContext context, ProgramResponse response)
    {
        if (!_sent.TryGetValue(response.Ticket, out Sent? sent))
            return;
        sent.Route.OnHeard(sent.HeardAt = context.Now, response.Now);
        if (response.State == ProgramState.Running)
            return;
        _sent.Remove(response.Ticket);
        switch (response.State)
        {
            case ProgramState.Done: sent.Succeed(context, response.Result); break;
            case ProgramState.Conflict: sent.Fail(context, TransactionErrors.Conflict); break;
            case ProgramState.Declined: TakeBack(context, sent); break;
            case ProgramState.Misrouted: calls.Routes.Forget(sent.Route); TakeBack(context, sent); break;
            default: Recover(context, sent); break;
        }
    }

    public void OnTick(IActorContext context)
    {
        foreach ((ulong ticket, Sent sent) in _sent.ToArray())
        {
            TimeSpan silence = context.Now - sent.HeardAt;

            // Each program that follows a silent one would wait as long.
            if (silence > 2 * ProgramExecutor.ReportPeriod && context.Now - sent.Route.HeardAt > ProgramExecutor.ReportPeriod)
                calls.Routes.Doubt(sent.Route, context.Now);
            if ((calls.Routes.IsCut(sent.Route) || silence > calls.Gateway.Timeout + UnrecordedTime) && _sent.Remove(ticket))
                Recover(context, sent);
        }
    }

    // Null for a key that has no route: its coordinator reports an invalid one.
    private StoreKey? KeyOf(EntryKey name) =>
        calls.Routes.IsKnown && calls.CheckKey(name, stores: true) is null
            ? StoreKey.Holding(name.Bucket, name.Name.Span)
            : null;

    private void Recover(IActorContext context, Sent sent)
    {
        Invariant.Require(!_sent.ContainsKey(sent.Request.Attempt.Number), "a program in recovery gets no consent");
        if (sent.Consent is not null)
            AskRecord(context, sent, givesUpAt: context.Now + KeyCalls.PatienceOf(calls.Gateway.Timeout));
        else if (sent.Request.Attempt.Program!.HasOneKey)
            sent.Fail(context, TransactionErrors.Undecided());
        else
            TakeBack(context, sent);
    }

    // No further request would come for an aborted attempt, so it would keep its keys.
    private void TakeBack(IActorContext context, Sent sent)
    {
        if (sent.IsAborted)
            sent.Fail(context, TransactionErrors.Conflict);
        else
            runHere(context, sent.Request);
    }

    private void AskRecord(IActorContext context, Sent sent, TimeSpan givesUpAt) =>
        settlements.Resolve(context, sent.Consent!.Decision, (then, record, error) =>
        {
            // A record is used again only after the application with the full W. A commit alone proves just a majority.
            if (record?.Sequence > sent.Consent.Decision.Sequence || (record is { IsCommitted: true } && !sent.Consent.HasWideQuorum))
                sent.Succeed(then, sent.Consent.Result);
            else if (record is { IsCommitted: false })
                sent.Fail(then, TransactionErrors.Conflict);
            else if (error is not null && then.Now < givesUpAt)
                KeyCalls.RetryLater(then, later => AskRecord(later, sent, givesUpAt));
            else
                sent.Fail(then, TransactionErrors.Undecided());
        });

    private sealed record Sent(TransactionRequest Request, PrimaryRoute Route)
    {
        public TimeSpan HeardAt { get; set; }

        public ConsentRequest? Consent { get; set; }

        public bool IsAborted { get; set; }

        public void Succeed(IActorContext context, ReadOnlyMemory<byte> result) =>
            context.Send(Request.ReplyTo, new TransactionResponse(Error: null) { Result = result });

        public void Fail(IActorContext context, KvError error) => context.Send(Request.ReplyTo, new TransactionResponse(error));
    }
}
