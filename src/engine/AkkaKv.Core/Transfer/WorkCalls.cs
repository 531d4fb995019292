using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transfer;

/// <summary>The requests and timers of one epoch's work. Those of work that was replaced are ignored.</summary>
/// <param name="work">Random, so that a reply to the process before a restart does not match a request of this one.</param>
internal sealed class WorkCalls(uint work)
{
    private readonly ExchangeRequests _asks = new(work);
    private readonly Dictionary<ulong, Action<IActorContext>> _timers = [];
    private ulong _nextTimer;

    /// <summary>The ticket of a new request.</summary>
    public ulong Ask(Action<IActorContext, Message> answered) => _asks.For(answered);

    /// <summary>
    /// The ticket of a request to a node that may never reply. After this time the request has failed, and a later reply is
    /// ignored.
    /// </summary>
    public ulong AskWithin(IActorContext context, TimeSpan patience, Action<IActorContext, Message?> ended)
    {
        bool isOver = false;
        ulong ticket = _asks.For((at, answer) =>
        {
            isOver = true;
            ended(at, answer);
        });
        After(context, patience, at =>
        {
            if (isOver)
                return;
            _asks.Forget(ticket);
            ended(at, null);
        });
        return ticket;
    }

    public void Answer(IActorContext context, ulong ticket, Message answer) => _asks.Answer(context, ticket, answer);

    public void After(IActorContext context, TimeSpan delay, Action<IActorContext> then)
    {
        _timers.Add(_nextTimer, then);
        context.StartTimer(delay, new WorkDue(work, _nextTimer));
        _nextTimer++;
    }

    public void OnDue(IActorContext context, WorkDue due)
    {
        if (due.Work == work && _timers.Remove(due.Number, out Action<IActorContext>? then))
            then(context);
    }
}
