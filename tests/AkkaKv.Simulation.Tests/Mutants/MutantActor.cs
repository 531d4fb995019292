using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Changes the messages and the clock of an actor; by default nothing.</summary>
internal abstract class Mutation
{
    /// <summary>The actor sends a message for each key, as for a traced request.</summary>
    public virtual bool IsTraced => false;

    /// <summary>Called before a message is handled; null drops it.</summary>
    public virtual Message? In(IActorContext context, Message message) => message;

    /// <summary>Called before a message is sent; null drops it.</summary>
    public virtual Message? Out(IActorContext context, Address to, Message message) => message;

    /// <summary>The wall clock that the actor reads.</summary>
    public virtual DateTimeOffset WallNow(IActorContext context) => context.WallNow;

    public virtual ClusterClock Clock(IActorContext context) => context.Clock;
}

/// <summary>An actor of the product whose messages pass through a mutation.</summary>
internal sealed class MutantActor(Actor inner, Mutation mutation, Func<Actor, Mutation?>? ofSpawned = null) : Actor
{
    public override void Start(IActorContext context) => inner.Start(new Context(context, mutation, ofSpawned));

    public override void Receive(IActorContext context, Message message)
    {
        if (mutation.In(context, message) is { } changed)
            inner.Receive(new Context(context, mutation, ofSpawned), changed);
    }

    private sealed class Context(IActorContext host, Mutation mutation, Func<Actor, Mutation?>? ofSpawned) : IActorContext
    {
        public Address Self => host.Self;

        public TimeSpan Now => host.Now;

        public DateTimeOffset WallNow => mutation.WallNow(host);

        public ClusterClock Clock => mutation.Clock(host);

        public SharedObjects Shared => host.Shared;

        public IStoreReader Store => host.Store;

        public RandomSource Random => host.Random;

        public bool IsTraced => mutation.IsTraced;

        public void Send(Address to, Message message)
        {
            if (mutation.Out(host, to, message) is { } changed)
                host.Send(to, changed);
        }

        public void Deliver(Address to, Message message)
        {
            if (mutation.Out(host, to, message) is { } changed)
                host.Deliver(to, changed);
        }

        public TimerId StartTimer(TimeSpan delay, Message message) => host.StartTimer(delay, message);

        public void CancelTimer(TimerId timer) => host.CancelTimer(timer);

        public Address Spawn(ActorRole role, Actor actor) =>
            host.Spawn(role, ofSpawned?.Invoke(actor) is { } changed ? new MutantActor(actor, changed, ofSpawned) : actor);

        public void Stop() => host.Stop();

        public void SetClock(ClusterClock clock) => host.SetClock(clock);

        public void Count(Counter counter, long amount = 1) => host.Count(counter, amount);
    }
}
