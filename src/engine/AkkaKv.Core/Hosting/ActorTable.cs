using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hosting;

/// <summary>
/// The actors of one event loop: adds, spawns and removes them, finds them by address, and runs their handlers. Every host
/// builds its loops on this table, so that an actor's life follows the same rules everywhere. For one thread at a time.
/// </summary>
/// <remarks>
/// Invariants: an address names at most one actor; a cell that stopped is out of the table, without timers, once its handler
/// has returned; <see cref="Current"/> is the cell whose handler runs, and null between handlers. When a handler throws,
/// <see cref="Current"/> and <see cref="CurrentMessage"/> keep their values for the failure report, and the table must not
/// be used again.
/// </remarks>
public sealed class ActorTable(NodeId node, int loop, ActorNumbers numbers, TimerHeap timers, IActorHost host)
{
    private const ulong SmallNumbers = 4096;

    private readonly Dictionary<ulong, ActorCell>?[] _cells = new Dictionary<ulong, ActorCell>?[256];

    // Most messages go to a partition or to an event loop. These cells are also here, by role and number.
    private readonly ActorCell?[]?[] _small = new ActorCell?[]?[256];

    private readonly Dictionary<Type, (int Running, long Started)> _census = [];

    /// <summary>The event loop that this table serves, from 0.</summary>
    public int Loop { get; } = loop;

    /// <summary>The timers of the actors; several tables may share one heap where they share a thread.</summary>
    public TimerHeap Timers { get; } = timers;

    /// <summary>
    /// Monotonic time since the node started, in ticks of 100 ns. The host sets it between handlers only, so it is the same
    /// throughout a handler.
    /// </summary>
    public long NowTicks { get; set; }

    /// <summary>
    /// What the current work belongs to, in numbers of the host's own; 0 for nothing. Actors that are spawned meanwhile
    /// inherit it. For traces only.
    /// </summary>
    public int Operation { get; set; }

    /// <summary>The cell whose handler runs; null between handlers.</summary>
    public ActorCell? Current { get; private set; }

    /// <summary>The message that the running handler got; null between handlers.</summary>
    public Message? CurrentMessage { get; private set; }

    /// <summary>The actors of each type, now and since the start, in no order. For operators only.</summary>
    public IReadOnlyDictionary<Type, (int Running, long Started)> Census => _census;

    internal SharedObjects Shared => field ??= new SharedObjects(Host.Store);

    internal IActorHost Host { get; } = host;

    /// <summary>The number of actors with a role.</summary>
    public int CountOf(ActorRole role) => _cells[(byte)role]?.Count ?? 0;

    /// <summary>Adds an actor under a known address. <see cref="Start"/> must follow before its first message.</summary>
    public ActorCell Add(Address address, Actor actor)
    {
        Dictionary<ulong, ActorCell> cells = _cells[(byte)address.Role] ??= [];
        var cell = new ActorCell(this, address, actor, Operation);
        Invariant.Require(cells.TryAdd(address.Number, cell), "an address names one actor at a time", address);
        ref (int Running, long Started) count = ref CollectionsMarshal.GetValueRefOrAddDefault(_census, actor.GetType(), out _);
        count = (count.Running + 1, count.Started + 1);
        if (address.Number >= SmallNumbers)
            return cell;
        ref ActorCell?[]? small = ref _small[(byte)address.Role];
        if (small is null || small.Length <= (int)address.Number)
            Array.Resize(ref small, (2 * (int)address.Number) + 1);
        small[address.Number] = cell;
        return cell;
    }

    /// <summary>
    /// Starts an actor that was added. A spawned actor starts within the handler of its spawner, which is current again
    /// afterwards.
    /// </summary>
    public void Start(ActorCell cell)
    {
        ActorCell? parent = Current;
        Current = cell;
        cell.Actor.Start(cell);
        if (cell.IsStopping)
            Remove(cell);
        Current = parent;
    }

    /// <summary>Adds an actor of this loop under a fresh number and starts it.</summary>
    public Address Spawn(ActorRole role, Actor actor)
    {
        ulong number = numbers.DrawFor(Loop);
        Invariant.Require(
            LoopRoute.Of(role, number, numbers.Loops) == Loop, "an actor spawned under a fresh number has a role that allows any", role);
        var address = new Address(node, role, number);
        Start(Add(address, actor));
        return address;
    }

    /// <returns>Null when there is no such actor.</returns>
    public ActorCell? Find(ActorRole role, ulong number) =>
        _small[(byte)role] is { } small && number < Math.Min((ulong)small.Length, SmallNumbers) ? small[number]
        : _cells[(byte)role] is { } cells && cells.TryGetValue(number, out ActorCell? cell) ? cell : null;

    /// <summary>Runs an actor's handler for one message, and removes the actor if it stopped.</summary>
    public void Handle(ActorCell cell, Message message)
    {
        Current = cell;
        CurrentMessage = message;
        cell.Actor.Receive(cell, message);
        if (cell.IsStopping)
            Remove(cell);
        Current = null;
        CurrentMessage = null;
    }

    /// <summary>Takes an actor and its timers out of the table; messages to it find nothing from now on.</summary>
    public void Remove(ActorCell cell)
    {
        Timers.CancelAllOf(cell);
        if (_cells[(byte)cell.Self.Role]!.Remove(cell.Self.Number))
            CollectionsMarshal.GetValueRefOrNullRef(_census, cell.Actor.GetType()).Running--;
        if (cell.Self.Number < SmallNumbers)
            _small[(byte)cell.Self.Role]![cell.Self.Number] = null;
    }

    internal void Deliver(Address to, Message message)
    {
        (ActorCell? sender, Message? cause, ActorCell? receiver) = (Current, CurrentMessage, Find(to.Role, to.Number));
        Invariant.Require(receiver is not null && receiver != sender, "a delivery goes to another actor of the same loop", to);
        Host.Deliver(this, receiver, message);
        (Current, CurrentMessage) = (sender, cause);
    }

    internal TimerId StartTimer(ActorCell owner, TimeSpan delay, Message message)
    {
        Invariant.Require(delay >= TimeSpan.Zero, "a timer's delay is not negative", delay);

        // Saturates: the longest delay there is must not wrap around into the past.
        long due = NowTicks + Math.Min(delay.Ticks, long.MaxValue / 2);
        TimerId timer = Timers.Start(due, owner, message);
        Host.TimerStarted(timer, due);
        return timer;
    }
}
