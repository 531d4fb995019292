using AkkaKv.Core.Kernel;
using AkkaKv.Ids;

namespace AkkaKv.Core.Ids;

/// <summary>The rules of one kind of ids that <see cref="IdQueue"/> serves.</summary>
internal interface IIdRules
{
    /// <summary>The name of the durable fact, for error texts.</summary>
    string FactText { get; }

    /// <summary>False while requests wait for something other than the store.</summary>
    bool IsReady { get; }

    /// <summary>The reason to refuse every request now; null for none.</summary>
    IdRefusal? RefusalAt(IActorContext context);

    /// <summary>Continues beyond what the fact says that earlier processes may have issued.</summary>
    /// <returns>The reason to refuse every request; null when the fact is understood and fits the settings.</returns>
    IdRefusal? StartBeyond(ReadOnlyMemory<byte> fact);

    /// <summary>The fact is durable, so ids below its bound may be issued.</summary>
    void Raise(long bound);

    /// <summary>Issues ids for the oldest request, or starts what it waits for.</summary>
    /// <returns>False when it waits.</returns>
    bool TryServe(IActorContext context, PendingRequest oldest);

    /// <summary>The reason why the oldest request has waited too long.</summary>
    IdRefusal WhyLate();
}

/// <summary>
/// Serves requests for ids in the order of their arrival. Every id lies below a bound in a durable fact, so a node that
/// restarts never issues an id twice.
/// </summary>
internal sealed class IdQueue(IIdRules rules, IdOptions options, string factName)
{
    private readonly PendingRequests _requests = new(options);
    private readonly DurableFact _fact = new(factName);
    private IdRefusal? _unusable;
    private long _raisingTo;

    /// <summary>True while the fact is being read or written.</summary>
    public bool IsWaitingForStore => !_fact.IsLoaded || _fact.IsWriting;

    public void Start(IActorContext context) => _fact.Read(context);

    /// <returns>False for a message that does not concern the queue.</returns>
    public bool TryReceive(IActorContext context, Message message)
    {
        switch (message)
        {
            case IdsRequest request: OnRequest(context, request); return true;
            case FactReadResponse done: OnRead(context, done); return true;
            case FactWriteResponse done: OnWritten(context, done); return true;
            case IdPatienceDue: _requests.OnPatience(context, rules.WhyLate); return true;
            case IdsResponse: return true; // A reply to a request that this actor never sends; ignore.
            default: return false;
        }
    }

    /// <summary>Issues ids for as many requests as possible; those that are left get another turn or are refused in time.</summary>
    public void Serve(IActorContext context)
    {
        while (_fact.IsLoaded && rules.IsReady && _requests.TryPeek(out PendingRequest? oldest))
        {
            if ((_unusable ?? rules.RefusalAt(context)) is { } refusal)
            {
                RefuseAll(context, refusal);
                return;
            }

            if (!rules.TryServe(context, oldest!))
                break;
        }

        _requests.KeepTime(context);
    }

    /// <summary>Adds ids to the oldest request, and answers it when it has all.</summary>
    public void Issue(IActorContext context, PendingRequest oldest, IdRange range)
    {
        oldest.Add(range);
        if (oldest.Left > 0)
            return;
        _requests.Dequeue();
        oldest.Answer(context);
    }

    public void RefuseAll(IActorContext context, IdRefusal refusal) => _requests.RefuseAll(context, refusal);

    /// <summary>Writes the fact with a higher bound. Only when none is being written: <see cref="IsWaitingForStore"/>.</summary>
    public void Write(IActorContext context, ReadOnlyMemory<byte> fact, long bound)
    {
        _raisingTo = bound;
        _fact.Write(context, fact);
    }

    private void OnRequest(IActorContext context, IdsRequest request)
    {
        if (_requests.TryAdd(context, request))
            Serve(context);
    }

    private void OnRead(IActorContext context, FactReadResponse done)
    {
        _fact.OnRead(done);
        if (!done.Value.IsEmpty)
            _unusable = rules.StartBeyond(done.Value);
        Serve(context);
    }

    private void OnWritten(IActorContext context, FactWriteResponse done)
    {
        if (_fact.OnWritten(done))
            rules.Raise(_raisingTo);
        else
            RefuseAll(context, IdErrors.StoreFailed(rules.FactText));
        Serve(context);
    }
}
