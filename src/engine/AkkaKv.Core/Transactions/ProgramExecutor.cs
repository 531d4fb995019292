using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ordering;

namespace AkkaKv.Core.Transactions;

/// <summary>Hands the programs of other nodes to the host, and tells their origins that they still run. See ADR 103.</summary>
internal sealed class ProgramExecutor(LoopPartitions partitions, int runningMax)
{
    public static readonly TimeSpan ReportPeriod = TimeSpan.FromMilliseconds(250);

    private readonly SortedDictionary<ulong, (Address Origin, TimeSpan Since)> _running = [];
    private readonly List<ProgramRequest> _arrived = [];
    private Address? _waitingHost;
    private bool _hasHost;
    private TimeSpan _reportedAt;

    public int Count => _running.Count;

    public void OnRequest(IActorContext context, ProgramRequest request)
    {
        // The term also proves that the request's time is one of this process.
        if (!partitions.Leads(request.Key, request.Term))
            Respond(context, request.ReplyTo, request.Ticket, ProgramState.Misrouted);
        else if (!_hasHost || _running.Count >= runningMax)
            Respond(context, request.ReplyTo, request.Ticket, ProgramState.Declined);
        else if (_running.TryAdd(request.Ticket, (request.ReplyTo, context.Now)))
            _arrived.Add(request);

        // The host gets the programs of a turn together.
        if (_arrived.Count == 1)
            context.Send(context.Self, OutboxDue.Instance);
    }

    public void OnHost(IActorContext context, NextProgramsRequest next)
    {
        (_waitingHost, _hasHost) = (next.ReplyTo, true);
        Flush(context);
    }

    public void Flush(IActorContext context)
    {
        if (_arrived.Count == 0 || _waitingHost is not { } host)
            return;
        context.Send(host, new NextProgramsResponse([.. _arrived]));
        _arrived.Clear();
        _waitingHost = null;
    }

    public void OnEnded(IActorContext context, ProgramEnded ended)
    {
        if (_running.Remove(ended.Ticket, out var program))
            context.Send(program.Origin, new ProgramResponse(ended.Ticket, ended.State, ended.Result, context.Now));
    }

    public void OnTick(IActorContext context)
    {
        if (context.Now - _reportedAt < ReportPeriod)
            return;
        _reportedAt = context.Now;
        foreach ((ulong ticket, (Address origin, TimeSpan since)) in _running)
        {
            if (context.Now - since >= ReportPeriod / 2)
                Respond(context, origin, ticket, ProgramState.Running);
        }
    }

    private static void Respond(IActorContext context, Address origin, ulong ticket, ProgramState state) =>
        context.Send(origin, new ProgramResponse(ticket, state, Result: default, context.Now));
}
