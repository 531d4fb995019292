using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using AkkaKv.Ids;

namespace AkkaKv.Simulation.World;

/// <summary>Passes what happens in a world to its observers, in the order in which they were added.</summary>
internal sealed class WorldObservers : IWorldObserver
{
    private readonly List<IWorldObserver> _observers = [];
    private IWorldObserver[] _ofMessages = [];

    public void Add(IWorldObserver observer)
    {
        _observers.Add(observer);
        // Messages are by far the most frequent event, and most observers ignore them.
        if (observer.GetType().GetMethod(nameof(MessageSent)) is not null)
            _ofMessages = [.. _ofMessages, observer];
    }

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        foreach (IWorldObserver observer in _ofMessages)
            observer.MessageSent(process, from, to, message, operation);
    }

    public void RequestPosted(IKeyRequest request)
    {
        foreach (IWorldObserver observer in _observers)
            observer.RequestPosted(request);
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        foreach (IWorldObserver observer in _observers)
            observer.WriteStaged(node, store, write);
    }

    public void RemovalStaged(SimNode node, NodeStore store, StoreRemoveRequest removal)
    {
        foreach (IWorldObserver observer in _observers)
            observer.RemovalStaged(node, store, removal);
    }

    public void ReadAnswered(SimNode node, StoreReadRequest read, StoreReadResponse answer)
    {
        foreach (IWorldObserver observer in _observers)
            observer.ReadAnswered(node, read, answer);
    }

    public void WriteAnswered(SimNode node, Address to, StoreWriteResponse answer)
    {
        foreach (IWorldObserver observer in _observers)
            observer.WriteAnswered(node, to, answer);
    }

    public void StoreOpened(SimNode node, NodeStore store)
    {
        foreach (IWorldObserver observer in _observers)
            observer.StoreOpened(node, store);
    }

    public void DataLost(SimNode node)
    {
        foreach (IWorldObserver observer in _observers)
            observer.DataLost(node);
    }

    public void ProcessStarted(NodeLifecycle life)
    {
        foreach (IWorldObserver observer in _observers)
            observer.ProcessStarted(life);
    }

    public void ProcessDied(SimNode node)
    {
        foreach (IWorldObserver observer in _observers)
            observer.ProcessDied(node);
    }

    public void ConfigurationSeen(ClusterConfiguration configuration)
    {
        foreach (IWorldObserver observer in _observers)
            observer.ConfigurationSeen(configuration);
    }

    public void ClusterRestarted()
    {
        foreach (IWorldObserver observer in _observers)
            observer.ClusterRestarted();
    }

    public void ValueShown(Dot dot, int operation)
    {
        foreach (IWorldObserver observer in _observers)
            observer.ValueShown(dot, operation);
    }

    public void IdsReceived(SimNode node, ulong maker, int count, IReadOnlyList<IdRange> ranges)
    {
        foreach (IWorldObserver observer in _observers)
            observer.IdsReceived(node, maker, count, ranges);
    }
}
