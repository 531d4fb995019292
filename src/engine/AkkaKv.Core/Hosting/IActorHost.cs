using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hosting;

/// <summary>The services that an <see cref="ActorTable"/> needs from the runtime that owns it.</summary>
public interface IActorHost
{
    /// <summary>The node's wall clock, UTC.</summary>
    DateTimeOffset WallNow { get; }

    /// <summary>One for all loops of the node. A host that does not keep it runs by its own wall clock.</summary>
    ClusterClock Clock
    {
        get => ClusterClock.Own;
        set { }
    }

    /// <summary>The store of the running loop; null without one.</summary>
    IStoreReader? Store => null;

    /// <summary>Randomness for the actors; see <see cref="IActorContext.Random"/>.</summary>
    RandomSource Random { get; }

    /// <summary>Delivers a message of an actor, later: never within this call.</summary>
    void Send(ActorCell from, Address to, Message message);

    /// <summary>Runs a handler within that of <see cref="ActorTable.Current"/>. A host that records messages does it here too.</summary>
    void Deliver(ActorTable table, ActorCell to, Message message) => table.Handle(to, message);

    /// <summary>
    /// An actor started a timer that is due at <paramref name="dueTicks"/> of <see cref="ActorTable.NowTicks"/>. A host that
    /// polls the heap of timers ignores this; a host with its own queue of events schedules
    /// <see cref="TimerHeap.TryTake"/> for that time.
    /// </summary>
    void TimerStarted(TimerId timer, long dueTicks);

    /// <summary>Adds to one of the node's counters.</summary>
    void Count(Counter counter, long amount);
}
