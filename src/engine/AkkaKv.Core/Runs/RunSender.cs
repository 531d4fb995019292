using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ordering;

namespace AkkaKv.Core.Runs;

/// <summary>Brings the waiting steps of a run into the queues of their primaries, and collects their results. See ADR 98.</summary>
/// <remarks>
/// Invariants: an operation is sent again only when it has certainly not run. No step runs before the primaries of all earlier steps of its
/// attempt have queued or reserved theirs. A ticket has the attempt, the index of the step, and the number of this event loop.
/// </remarks>
internal sealed class RunSender(RouteTable routes)
{
    private const ulong TicketsOfAttempt = OrderRequest.LoopsMax * GatewayRunRequest.CommandsMax;

    private readonly Dictionary<ulong, Run> _byAttempt = [];
    private readonly List<int> _chosen = [];
    private readonly List<OrderRequest> _batch = [];
    private ulong _lastAttempt;

    /// <summary>Begins an attempt, unless the first waiting step has no route yet.</summary>
    public void Send(IActorContext context, Run run)
    {
        Span<Step> steps = run.Steps;
        Choose(context, run);
        if (_chosen.Count == 0)
            return;

        // Attempts start at random, so that no response to an earlier process counts, and tickets of different nodes differ.
        _lastAttempt = (_lastAttempt == 0 ? (context.Random.NextUInt64() >> 1) / TicketsOfAttempt : _lastAttempt) + 1;
        (run.Attempt, run.SentAt, run.Awaited) = (_lastAttempt, context.Now, _chosen.Count);
        run.Window = Math.Min(2 * run.Window, steps.Length);
        _byAttempt.Add(run.Attempt, run);
        foreach (int first in _chosen)
        {
            if (steps[first].State == StepState.Waiting)
                SendBatch(context, run, first);
        }
    }

    /// <returns>The run, if its attempt has ended.</returns>
    public Run? OnResponse(IActorContext context, ulong ticket, KvResult<OperationResult>? response, TimeSpan primaryNow)
    {
        if (Find(ticket, out int index) is not { } run)
            return null;
        ref Step step = ref run.Steps[index];
        if (step.State != StepState.Sent && (step.State != StepState.Reserved || response is not null))
            return null;
        if (response is not { } result)
        {
            routes.Forget(step.Route!);
            step.State = StepState.Waiting;
            return --run.Awaited == 0 ? run : null;
        }

        step.Route!.OnHeard(context.Now, primaryNow);
        if (result.Error is not { } error)
        {
            run.Finish(index, result);
            run.Deadline = context.Now + run.Quorum.Timeout;
        }
        else if (error.Outcome == KvOutcome.NotAttempted
            && (error.Code == KvErrorCode.NotEnoughReplicas || (error.Code == KvErrorCode.Busy && run.Steps.Length > 1)))
        {
            step.State = StepState.Declined;
        }
        else
        {
            run.Fail(context, index, error);
        }

        return --run.Awaited == 0 ? run : null;
    }

    /// <inheritdoc cref="OnResponse"/>
    public Run? OnBatch(IActorContext context, BatchResponse response)
    {
        if (Find(response.Ticket, out int first) is not { } run)
            return null;
        (int position, bool reserves, bool awaitsOthers) = (0, run.Steps[first].State == StepState.Reserving, false);
        foreach (ref Step step in run.Steps)
        {
            if (step.Batch != first)
                awaitsOthers |= step.State == StepState.Reserving;
            else if (position++ < response.Taken)
                step.State = reserves ? StepState.Reserved : step.State;
            else if (step.State is StepState.Reserving or StepState.Sent)
                TakeBack(run, ref step, window: 2 * response.Taken);
        }

        if (reserves && !awaitsOthers)
            Decide(context, run);
        return run.Awaited == 0 ? run : null;
    }

    /// <summary>Gives up the steps whose primary is unreachable or too late.</summary>
    public void Review(IActorContext context, Run run)
    {
        (TimeSpan now, bool decides) = (context.Now, false);
        TimeSpan deadline = run.SentAt + run.Quorum.Timeout < run.Deadline ? run.SentAt + run.Quorum.Timeout : run.Deadline;
        for (int at = 0; at < run.Steps.Length; at++)
        {
            if (run.Steps[at] is not { State: StepState.Reserving or StepState.Sent, Route: { } route } step)
                continue;
            (bool isLate, bool isLost) = routes.Review(route, run.SentAt, deadline, now);
            decides |= step.State == StepState.Reserving && (isLost || isLate);
            if (step.State == StepState.Reserving || !isLost)
                continue;
            run.Fail(context, at, OrderErrors.NotConfirmed(route.Way.Owner.Name));
            run.Awaited--;

            // The later steps have only waited for this one.
            run.Deadline = now + run.Quorum.Timeout;
        }

        if (decides)
            Decide(context, run);
    }

    /// <summary>Ignores further responses to the run's attempt.</summary>
    public void End(Run run)
    {
        if (run.Attempt != 0)
            _byAttempt.Remove(run.Attempt);
        run.Attempt = 0;
    }

    private static ulong TicketOf(IActorContext context, Run run, int index) =>
        (run.Attempt * TicketsOfAttempt) + ((ulong)index * OrderRequest.LoopsMax) + context.Self.Number;

    // A single step needs no reservation, so a run always advances.
    private static void TakeBack(Run run, ref Step step, int window) =>
        (step.State, run.Awaited, run.Window) = (StepState.Waiting, run.Awaited - 1, Math.Max(1, window));

    // The steps up to the first one without a reservation run.
    private static void Decide(IActorContext context, Run run)
    {
        Span<int> counts = stackalloc int[run.Steps.Length];
        (int running, bool isCut) = (0, false);
        foreach (ref Step step in run.Steps)
        {
            isCut |= step.State is StepState.Waiting or StepState.Reserving;
            if (!isCut && step.State == StepState.Reserved)
                (step.State, counts[step.Batch], running) = (StepState.Sent, counts[step.Batch] + 1, running + 1);
            else if (step.State is StepState.Reserving or StepState.Reserved)
                TakeBack(run, ref step, window: 1);
        }

        run.Window = Math.Max(1, 2 * running);
        for (int at = 0; at < counts.Length; at++)
        {
            if (run.Steps[at].Batch == at)
                context.Send(run.Steps[at].Route!.Batches, new BatchDecided(TicketOf(context, run, at), counts[at]));
        }
    }

    // The searches for later steps begin now too. A third node passes on only single operations.
    private void Choose(IActorContext context, Run run)
    {
        _chosen.Clear();
        bool isCut = false;
        for (int at = 0; at < run.Steps.Length; at++)
        {
            ref Step step = ref run.Steps[at];
            step.Batch = -1;
            if (step.State != StepState.Waiting)
                continue;
            step.Route = routes.Find(context, step.Key, run.Deadline, isRead: false);
            bool isDirect = step.Route is { Way.Via: null };
            if (!isCut && (isDirect || (step.Route is not null && _chosen.Count == 0)))
                _chosen.Add(at);
            isCut |= !isDirect || _chosen.Count == run.Window;
        }
    }

    private void SendBatch(IActorContext context, Run run, int first)
    {
        Span<Step> steps = run.Steps;
        PrimaryRoute target = steps[first].Route!;

        foreach (int at in _chosen)
        {
            (StoreKey key, OrderedOperation operation, PrimaryRoute route) = (steps[at].Key, steps[at].Operation, steps[at].Route!);
            if (!route.SharesLoopWith(target))
                continue;
            steps[at].Batch = first;
            (int votes, bool needsEach) = routes.VotesOf(context, run.Quorum, operation, route.Partition);
            TimeSpan deadline = run.Deadline + route.ClockOffsetAt(context.Now);
            _batch.Add(new(route.Way, key, operation, votes, route.Term, deadline, TicketOf(context, run, at))
            {
                WithoutContext = run.Request is OrderedRun { Request.Options.WithoutContext: true },
                NeedsEachDatacenter = needsEach,
            });
        }

        bool reserves = _batch.Count < _chosen.Count;
        foreach (OrderRequest request in _batch)
            steps[IndexOf(request.Ticket)].State = reserves ? StepState.Reserving : StepState.Sent;
        if (_chosen.Count == 1)
            context.Send(target.Way.Ahead(new Address(context.Self.Node, ActorRole.Order, (ulong)target.Partition)), _batch[0]);
        else
            context.Send(target.Batches, new BatchRequest([.. _batch], reserves));
        _batch.Clear();
    }

    private static int IndexOf(ulong ticket) => (int)(ticket % TicketsOfAttempt / OrderRequest.LoopsMax);

    private Run? Find(ulong ticket, out int index)
    {
        index = IndexOf(ticket);
        return _byAttempt.TryGetValue(ticket / TicketsOfAttempt, out Run? run) && index < run.Steps.Length ? run : null;
    }
}
