namespace AkkaKv.Core.Kernel;

/// <summary>
/// Handles one message at a time and never waits. All input arrives through <see cref="Receive"/> and the context; all
/// effects leave through the context. So the same messages give the same effects.
/// </summary>
/// <remarks>Source: Hewitt, Bishop and Steiger 1973, restricted so that a simulator can replay a run.</remarks>
public abstract class Actor
{
    /// <summary>Called once, before the first message. An exception stops the node, as in <see cref="Receive"/>.</summary>
    public virtual void Start(IActorContext context)
    {
    }

    /// <summary>
    /// Handles one message. The context is valid only during the call. An exception stops the whole node before another
    /// message is handled, so that a faulty node does not spread its fault.
    /// </summary>
    public abstract void Receive(IActorContext context, Message message);
}

/// <summary>
/// Everything an actor may do besides computing. The contract suite tests these promises on every host (docs/internals/testing.md).
/// </summary>
public interface IActorContext
{
    /// <summary>The actor's own address.</summary>
    Address Self { get; }

    /// <summary>Monotonic time since the node started; the same throughout one handler.</summary>
    TimeSpan Now { get; }

    /// <summary>The wall clock, UTC. It may jump in either direction: use it for display and ids, never for ordering.</summary>
    DateTimeOffset WallNow { get; }

    /// <summary>The members' clocks, as the node last read them.</summary>
    ClusterClock Clock => ClusterClock.Own;

    /// <summary>The store of the actor's event loop. Unlike the context, it stays valid after the call.</summary>
    IStoreReader Store => throw new InvariantException("this host has no store");

    /// <summary>The caches of the actor's event loop.</summary>
    SharedObjects Shared => throw new InvariantException("this host has no caches");

    /// <summary>The time at which values are written and by which they expire. It may jump too.</summary>
    DateTimeOffset ClusterNow => Clock.At(WallNow, Now);

    /// <summary>
    /// Randomness, seeded by the host: with a new seed at each start, or with a simulator's seed so that the run can be
    /// repeated.
    /// </summary>
    RandomSource Random { get; }

    /// <summary>
    /// Sends at most once. Messages from one sender to one receiver arrive in order or are lost; a message to an unknown
    /// address is dropped and counted. Between nodes the order holds only within a message class: control, data and bulk
    /// use one connection each. A message with an object larger than 64 KiB is bulk, so it may overtake messages of other
    /// classes or be overtaken by them.
    /// </summary>
    void Send(Address to, Message message);

    /// <summary>Has another actor of this event loop handle a message within this call, before those in its inbox.</summary>
    /// <remarks>The receiver must exist, and must not deliver to an actor whose handler is running.</remarks>
    void Deliver(Address to, Message message) => throw new InvariantException("this host has one actor");

    /// <summary>
    /// Delivers <paramref name="message"/> to this actor after <paramref name="delay"/> and never earlier, unless the timer
    /// is cancelled or the actor stopped. Timers fire in the order of their due times; timers of one actor that are due at
    /// the same time fire in the order in which they were started. A zero delay fires after the current handler.
    /// </summary>
    TimerId StartTimer(TimeSpan delay, Message message);

    /// <summary>
    /// Cancels a timer. Its message does not arrive afterwards, even if it was already due. Does nothing for a timer that
    /// has fired or was cancelled.
    /// </summary>
    void CancelTimer(TimerId timer);

    /// <summary>
    /// Starts an actor on the same event loop under a new number and returns its address. Its <see cref="Actor.Start"/>
    /// runs before any message that is sent to it from now on.
    /// </summary>
    Address Spawn(ActorRole role, Actor actor);

    /// <summary>
    /// Stops this actor after the current message. Its timers are cancelled; messages to it, including those already in its
    /// inbox, are dropped and counted.
    /// </summary>
    void Stop();

    /// <summary>Replaces <see cref="Clock"/> for all actors of the node.</summary>
    void SetClock(ClusterClock clock)
    {
    }

    /// <summary>Adds to one of the node's counters. The protocol never reads a counter.</summary>
    void Count(Counter counter, long amount = 1);
}

/// <summary>Identifies one started timer of one actor.</summary>
public readonly record struct TimerId(ulong Number);
