using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hosting;

/// <summary>One actor's entry in an <see cref="ActorTable"/>, and the context that the actor sees.</summary>
public sealed class ActorCell : TimerOwner, IActorContext
{
    private readonly ActorTable _table;

    internal ActorCell(ActorTable table, Address self, Actor actor, int operation)
    {
        _table = table;
        Self = self;
        Actor = actor;
        Operation = operation;
    }

    public Actor Actor { get; }

    public Address Self { get; }

    /// <summary>The value of <see cref="ActorTable.Operation"/> when the actor was added.</summary>
    public int Operation { get; }

    /// <summary>Set by the actor; the table removes the cell when the current message is done.</summary>
    public bool IsStopping { get; private set; }

    public TimeSpan Now => new(_table.NowTicks);

    public DateTimeOffset WallNow => _table.Host.WallNow;

    public ClusterClock Clock => _table.Host.Clock;

    public SharedObjects Shared => _table.Shared;

    public IStoreReader Store => _table.Host.Store ?? throw new InvariantException("this host has no store");

    public RandomSource Random => _table.Host.Random;

    public void Send(Address to, Message message) => _table.Host.Send(this, to, message);

    public void Deliver(Address to, Message message) => _table.Deliver(to, message);

    public TimerId StartTimer(TimeSpan delay, Message message) => _table.StartTimer(this, delay, message);

    public void CancelTimer(TimerId timer) => _table.Timers.Cancel(timer, this);

    public Address Spawn(ActorRole role, Actor actor) => _table.Spawn(role, actor);

    public void Stop() => IsStopping = true;

    public void SetClock(ClusterClock clock) => _table.Host.Clock = clock;

    public void Count(Counter counter, long amount = 1) => _table.Host.Count(counter, amount);
}
