using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Simulation.Virtual;

/// <summary>One process of a node in a <see cref="VirtualRuntime"/>: its event loops with their actors.</summary>
internal sealed class VirtualProcess : IActorHost
{
    private readonly VirtualRuntime _runtime;
    private readonly TimerHeap _timers = new(capacity: 4);
    private readonly ActorTable[] _loops;

    // The loop that runs, or that ran last.
    private ActorTable _actors;
    private bool _holdsTimers;

    public VirtualProcess(VirtualRuntime runtime, NodeId node, int loops = 1)
    {
        _runtime = runtime;
        Node = node;
        ActorNumbers numbers = loops == 1 ? runtime.Numbers : new ActorNumbers(runtime.Numbers.Draw() << 32, loops);
        _loops = [.. Enumerable.Range(0, loops).Select(loop => new ActorTable(node, loop, numbers, _timers, this))];
        _actors = _loops[0];
    }

    public NodeId Node { get; }

    /// <summary>The process has ended: nothing reaches its actors any more.</summary>
    public bool IsOver { get; private set; }


    public IStoreReader? Store { get; set; }

    DateTimeOffset IActorHost.WallNow => _runtime.World.WallOf(Node);

    public ClusterClock Clock { get; set; } = ClusterClock.Own;

    RandomSource IActorHost.Random => _runtime.World.RandomOf(_actors.Current!.Self);

    /// <summary>The number of actors with a role.</summary>
    public int CountOf(ActorRole role) => _loops.Sum(loop => loop.CountOf(role));

    /// <summary>What the actors of each loop share.</summary>
    public IEnumerable<T> Shared<T>()
        where T : class => _loops.Select(static loop => loop.Shared.Find<T>()).OfType<T>();

    /// <summary>The number of timers that the actors of a role have started.</summary>
    public int TimersOf(ActorRole role) => _actors.Timers.CountOf(owner => ((ActorCell)owner).Self.Role == role);

    /// <summary>Adds an actor under a known address and starts it.</summary>
    public Address Start(ActorRole role, ulong number, Actor actor)
    {
        var address = new Address(Node, role, number);
        _actors = LoopOf(address);
        _actors.NowTicks = _runtime.NowTicks;
        _actors.Start(_actors.Add(address, actor));
        return address;
    }

    /// <summary>Adds an actor under a fresh number and starts it.</summary>
    public Address Spawn(ActorRole role, Actor actor)
    {
        _actors.NowTicks = _runtime.NowTicks;
        return _actors.Spawn(role, actor);
    }

    /// <summary>Removes an actor between two messages, as if it had stopped.</summary>
    public void Stop(Address address) => LoopOf(address).Remove(LoopOf(address).Find(address.Role, address.Number)!);

    /// <summary>Has an actor handle a message now.</summary>
    /// <returns>False when there is no such actor, or the process is over.</returns>
    public bool TryDeliver(Address to, Message message)
    {
        if (IsOver || LoopOf(to).Find(to.Role, to.Number) is not { } cell)
            return false;
        Handle(cell, message);
        return true;
    }

    /// <summary>Runs work of this process later, unless it is over by then.</summary>
    public void After(TimeSpan delay, Action work) => _runtime.After(delay, () =>
    {
        if (!IsOver)
            work();
    });

    /// <summary>Fires the next timer so many times at once, as in a process that has run for long.</summary>
    public void FireAtOnce(int times)
    {
        for (; times > 0; times--)
        {
            _holdsTimers = times > 1;
            Invariant.Require(_actors.Timers.Count == 1, "only actors with one timer can be aged", _actors.Timers.Count);
            _actors.Timers.TryTakeDue(long.MaxValue, out TimerOwner owner, out Message message);
            Handle((ActorCell)owner, message);
        }
    }

    public void End() => IsOver = true;

    void IActorHost.Send(ActorCell from, Address to, Message message) => _runtime.World.Send(this, from.Self, to, message);

    void IActorHost.TimerStarted(TimerId timer, long dueTicks)
    {
        if (!_holdsTimers)
            _runtime.At(dueTicks, () => Fire(timer));
    }

    void IActorHost.Count(Counter counter, long amount) => _runtime.World.Count(counter, amount);

    // The first loop finds no actor for an address that belongs to none.
    private ActorTable LoopOf(Address address) => _loops[Math.Max(0, LoopRoute.Of(address.Role, address.Number, _loops.Length))];

    private void Fire(TimerId timer)
    {
        if (!IsOver && _actors.Timers.TryTake(timer, out TimerOwner owner, out Message message))
            Handle((ActorCell)owner, message);
    }

    private void Handle(ActorCell cell, Message message)
    {
        Invariant.Require(_actors.Current is null, "a message is handled after the one before, not within it", message);
        _actors = LoopOf(cell.Self);
        _actors.NowTicks = _runtime.NowTicks;
        _actors.Handle(cell, message);
    }
}
