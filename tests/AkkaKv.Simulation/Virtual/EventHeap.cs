namespace AkkaKv.Simulation.Virtual;

/// <summary>Scheduled events, by virtual time; events of the same moment in the order in which they were scheduled.</summary>
internal sealed class EventHeap
{
    private readonly PriorityQueue<Action, (long Due, long Order)> _events = new();
    private long _nextOrder;

    public void Add(long due, Action run) => _events.Enqueue(run, (due, _nextOrder++));

    /// <summary>Removes the next event, unless there is none until <paramref name="latest"/>.</summary>
    public (long Due, Action Run)? TakeDue(long latest) =>
        _events.TryPeek(out _, out (long Due, long Order) next) && next.Due <= latest ? (next.Due, _events.Dequeue()) : null;
}
