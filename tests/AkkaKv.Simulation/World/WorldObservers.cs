using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.World;

/// <summary>Passes what happens in a world to its observers, in the order in which they were added.</summary>
internal sealed class WorldObservers
{
    private readonly List<IWorldObserver> _observers = [];
    private IWorldObserver[] _ofMessages = [];

    public void Add(IWorldObserver observer)
    {
        _observers.Add(observer);
        // Messages are by far the most frequent event, and most observers ignore them.
        if (observer.GetType().GetMethod(nameof(IWorldObserver.MessageSent)) is not null)
            _ofMessages = [.. _ofMessages, observer];
    }

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        foreach (IWorldObserver observer in _ofMessages)
            observer.MessageSent(process, from, to, message, operation);
    }

    public void Notify(Action<IWorldObserver> notify) => _observers.ForEach(notify);
}
