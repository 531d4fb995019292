using AkkaKv.Commands.Values;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Holds;

/// <summary>The requests that wait at a <see cref="KeyGate"/>: in the order of their arrival, but holds in that of their ages.</summary>
internal sealed class GateQueue
{
    private readonly List<KeyRequest> _requests = [];

    // The requests that have met an intent since the last one began. They keep their order at the front.
    private int _takenBack;

    public int Count => _requests.Count;

    /// <summary>The next request is a hold that may begin from a value that is not stored yet. A WATCH needs a stored version.</summary>
    public bool HasSuccessor => _requests is [{ Step.Verb: TransactionVerb.Hold }, ..] && !_requests.Exists(static other =>
        other.Step is { ReadsMajority: true } or { Commands: [{ Request.Name: TransactionSteps.VersionName }, ..] });

    public void Add(KeyRequest request) => _requests.Add(request);

    public void TakeBack(KeyRequest request) => _requests.Insert(Math.Min(_takenBack++, _requests.Count), request);

    public bool HasOlderThan(TransactionId id)
    {
        foreach (KeyRequest request in _requests)
        {
            if (IsOlderHold(request, id))
                return true;
        }

        return false;
    }

    /// <remarks>Transactions take all their keys in the order of their ages, so they rarely wait for each other in a cycle.</remarks>
    public KeyRequest TakeNext()
    {
        int next = 0;
        for (int at = 1; at < _requests.Count && _requests[0].Step?.Verb == TransactionVerb.Hold; at++)
            next = IsOlderHold(_requests[at], _requests[next].Step!.Id) ? at : next;
        KeyRequest request = _requests[next];
        _requests[next] = _requests[0];
        _requests.RemoveAt(0);
        _takenBack = 0;
        return request;
    }

    /// <summary>The hold of a woken client that moves its element to this key; null for none.</summary>
    public KeyRequest? TakeWoken() =>
        _requests.Find(static one => one.Step is { IsWoken: true }) is { } move && _requests.Remove(move) ? move : null;

    public void TimeOutLate(IActorContext context) =>
        TakeAll(request => context.Now >= request.Deadline).ForEach(late => late.TimeOut(context));

    public List<KeyRequest> TakeAll(Predicate<KeyRequest> isMeant)
    {
        List<KeyRequest> removed = _requests.FindAll(isMeant);
        _requests.RemoveAll(isMeant);
        return removed;
    }

    private static bool IsOlderHold(KeyRequest request, TransactionId id) =>
        request.Step is { Verb: TransactionVerb.Hold } step && step.Id.IsOlderThan(id);
}
