using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>A request for ids that is being served.</summary>
internal sealed class PendingRequest(IdsRequest ask, TimeSpan since)
{
    private readonly List<IdRange> _ranges = [];

    /// <summary>When it came.</summary>
    public TimeSpan Since { get; } = since;

    /// <summary>How many ids are missing.</summary>
    public int Left { get; private set; } = ask.Count;

    public void Add(IdRange range)
    {
        Invariant.Require(range.Count <= Left, "a response has no more ids than requested", range.Count);
        _ranges.Add(range);
        Left -= range.Count;
    }

    public void Answer(IActorContext context)
    {
        context.Count(Counter.IdsIssued, ask.Count);
        context.Send(ask.ReplyTo, new IdsResponse(ask.Ticket, _ranges, null));
    }

    public void Refuse(IActorContext context, IdRefusal refusal)
    {
        context.Count(Counter.IdsRefused);
        context.Send(ask.ReplyTo, new IdsResponse(ask.Ticket, [], refusal));
    }
}

/// <summary>The requests of one id actor in the order of arrival; bounded in number and in time.</summary>
internal sealed class PendingRequests(IdOptions options)
{
    private readonly Queue<PendingRequest> _asks = new();
    private bool _timing;

    /// <summary>Queues a request, or refuses it.</summary>
    /// <returns>False when it was refused.</returns>
    public bool TryAdd(IActorContext context, IdsRequest ask)
    {
        var waiting = new PendingRequest(ask, context.Now);
        if (ask.Count is < 1 or > IdOptions.CountMax)
            waiting.Refuse(context, IdErrors.Count(ask.Count, IdOptions.CountMax));
        else if (_asks.Count >= options.WaitingMax)
            waiting.Refuse(context, IdErrors.Busy(context.Self.Node.ToString(), options.WaitingMax));
        else
            return Enqueue(waiting);
        return false;
    }

    public bool TryPeek(out PendingRequest? ask) => _asks.TryPeek(out ask);

    public void Dequeue() => _asks.Dequeue();

    public void RefuseAll(IActorContext context, IdRefusal refusal)
    {
        while (_asks.TryDequeue(out PendingRequest? ask))
            ask.Refuse(context, refusal);
    }

    /// <summary>Starts the timer that ends the oldest request's wait.</summary>
    public void KeepTime(IActorContext context)
    {
        if (_timing || !_asks.TryPeek(out PendingRequest? oldest))
            return;
        _timing = true;
        TimeSpan left = oldest.Since + options.Patience - context.Now;
        context.StartTimer(left > TimeSpan.Zero ? left : TimeSpan.Zero, new IdPatienceDue());
    }

    /// <summary>Refuses the requests whose time is over.</summary>
    public void OnPatience(IActorContext context, Func<IdRefusal> refusal)
    {
        _timing = false;
        while (_asks.TryPeek(out PendingRequest? oldest) && oldest.Since + options.Patience <= context.Now)
        {
            _asks.Dequeue();
            oldest.Refuse(context, refusal());
        }

        KeepTime(context);
    }

    private bool Enqueue(PendingRequest ask)
    {
        _asks.Enqueue(ask);
        return true;
    }
}

/// <summary>The oldest request's time may be over.</summary>
internal sealed record IdPatienceDue : Message;
