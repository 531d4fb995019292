using AkkaKv.Core.Directories;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.World;

/// <summary>
/// One process of a node from start to end: its actors, its event loops, its store. A turn of a loop handles one
/// message from outside and the messages that it causes within the loop, and ends by handing the turn's writes to the
/// store.
/// </summary>
internal sealed class NodeLifecycle : IActorHost
{
    private const int TurnMessagesMax = 500_000;

    private readonly ActorTable[] _actors;
    private readonly ActorNumbers _numbers;
    private readonly TimerHeap _timers = new();
    private readonly Queue<Delivery>[] _local;
    private readonly Queue<Action> _asleep = new();
    private readonly bool _hops;

    // Arrival time of the newest message between two loops, by sender and receiver; the last sender is the store's
    // writer.
    private readonly long[,] _lastHops;
    private IReadOnlyList<NodeId> _admitted = [];
    private int _loop;

    public NodeLifecycle(SimWorld world, SimNode node)
    {
        World = world;
        Node = node;
        Random = world.Streams.Of("node-" + node.Index, node.Boots);
        StartedAt = world.Now;
        _hops = world.Shape.LocalHops;
        Loops = world.Shape.LoopsMax == 1 ? 1 : world.Streams.Of("loops-" + node.Index, node.Boots).Between(1, world.Shape.LoopsMax);
        _lastHops = new long[Loops + 1, Loops];
        _numbers = ActorNumbers.From(Random, Loops);
        _local = new Queue<Delivery>[Loops];
        _actors = new ActorTable[Loops];
        for (int loop = 0; loop < Loops; loop++)
        {
            _local[loop] = new Queue<Delivery>();
            _actors[loop] = new ActorTable(node.Id, loop, _numbers, _timers, this);
        }

        Store = new NodeStore(this);
    }

    public SimWorld World { get; }

    public SimNode Node { get; }

    public RandomSource Random { get; }

    public long StartedAt { get; }

    public NodeStore Store { get; }

    /// <summary>False while it holds its ring back. It does not vote until then.</summary>
    public bool HasRing { get; private set; }

    /// <summary>
    /// The number of event loops: a partition belongs to one, an actor stays on one, messages between two take time.
    /// </summary>
    public int Loops { get; }

    /// <summary>False once the process has ended; events scheduled for it then have no effect.</summary>
    public bool IsAlive => Node.Life == this;

    /// <summary>The number of pending requests.</summary>
    public int Requests => _actors.Sum(static table => table.CountOf(ActorRole.Request));

    IStoreReader IActorHost.Store => Store.ReaderOf(_loop);

    DateTimeOffset IActorHost.WallNow => Node.Clock.GetUtcNow();

    public ClusterClock Clock { get; set; } = ClusterClock.Own;

    /// <summary>The time by which values expire on this node.</summary>
    public DateTimeOffset ClusterNow => Clock.At(Node.Clock.GetUtcNow(), new TimeSpan(World.Now - StartedAt));

    public void Start(NodeOptions options)
    {
        foreach (ActorPlan plan in World.Seams.ActorPlans(options))
        {
            _loop = LoopOf(plan.Role, plan.Number);
            ActorTable table = _actors[_loop];
            table.NowTicks = World.Now - StartedAt;
            table.Start(table.Add(new Address(Node.Id, plan.Role, plan.Number), plan.Make()));
        }

        for (int loop = 0; loop < Loops; loop++)
            EndTurn(loop);
    }

    /// <summary>The loop that owns the keys of a hash.</summary>
    public int LoopOfHash(ulong hash) => new Token(hash).PartitionIn(World.Shape.Partitions) % Loops;

    /// <summary>The gateway for a key: the one on the loop of its partition.</summary>
    public Address GatewayOf(StoreKey key) => new(Node.Id, ActorRole.Gateway, (ulong)LoopOfHash(key.Hash));

    /// <summary>A message from outside: from a peer, a client or the host.</summary>
    public void Post(Address to, Message message, int operation, ulong content = 0)
    {
        foreach (IKeyRequest request in ((message as GatewayBatchRequest)?.Requests ?? [message]).OfType<IKeyRequest>())
            World.Observers.Notify(observer => observer.RequestPosted(request));
        When(() => Receive(new Delivery(to, message, operation, content)));
    }

    /// <summary>Runs work of this process now, or, in order, when it resumes.</summary>
    public void When(Action work)
    {
        if (!IsAlive)
            return;
        if (World.Now >= Node.PausedUntil)
        {
            Wake();
            if (IsAlive)
                World.Guard(Node, work);
            return;
        }

        _asleep.Enqueue(work);
        if (_asleep.Count == 1)
            World.At(Node.PausedUntil, Wake);
    }

    /// <summary>Runs the work that waited during a pause, unless the pause continues.</summary>
    public void Wake()
    {
        if (_asleep.Count > 0 && World.Now < Node.PausedUntil)
            World.At(Node.PausedUntil, Wake);
        while (World.Now >= Node.PausedUntil && IsAlive && _asleep.TryDequeue(out Action? work))
            World.Guard(Node, work);
    }

    void IActorHost.TimerStarted(TimerId timer, long dueTicks)
    {
        // The numbers of actors are part of recorded traces, and there every timer takes one.
        _numbers.Draw();
        World.At(StartedAt + dueTicks, () => When(() => Fire(timer)));
    }

    void IActorHost.Count(Counter counter, long amount) => World.Counted[(int)counter] += amount;

    void IActorHost.Deliver(ActorTable table, ActorCell to, Message message)
    {
        World.Observers.MessageSent(this, table.Current!.Self, to.Self, message, table.Operation);
        World.Trace.Message(World.Now, Node.Index, to.Self, message, 0, table.Operation);
        table.Handle(to, message);
    }

    void IActorHost.Send(ActorCell from, Address to, Message message)
    {
        int operation = from.Operation != 0 ? from.Operation : _actors[_loop].Operation;
        HasRing |= message is RingChanged;
        World.Line.Sent(this, message);
        World.Observers.MessageSent(this, from.Self, to, message, operation);
        if (Node.SendsUntilDeath > 0 && --Node.SendsUntilDeath == 0)
            throw new ProcessDiedException();
        if (to.Node != Node.Id)
            SendToPeer(to, message, operation);
        else if (to.Role == ActorRole.Store)
            Store.Submit(_loop, message);
        else if (to.Role == ActorRole.Caller)
            World.Reply(unchecked((int)to.Number), message);
        else if (to.Role == ActorRole.Network)
            SendToHost(message);
        else
            Enqueue(new Delivery(to, message, operation, 0));
    }

    /// <summary>A message from the store; it never passes through the store again.</summary>
    public void SendFromStore(Address to, Message message) => Enqueue(new Delivery(to, message, 0, 0));

    /// <summary>Handles all queued messages of a loop, then hands the turn's writes to the store.</summary>
    public void EndTurn(int loop)
    {
        _loop = loop;
        for (int messages = 0; messages < TurnMessagesMax && _local[loop].TryDequeue(out Delivery next); messages++)
            Dispatch(next);
        if (_local[loop].Count > 0)
            World.Fail("every turn of an event loop ends", $"the actors of {Node.Id} keep sending each other messages");
        Store.EndTurn(loop);
    }

    /// <summary>
    /// The store's writer notifies a loop: immediately where there is one loop, otherwise slightly later.
    /// </summary>
    public void TellLoop(int loop, Action work)
    {
        void Run()
        {
            _loop = loop;
            work();
            EndTurn(loop);
        }

        if (Loops == 1)
            Run();
        else
            World.At(NextHop(Loops, loop), () => When(Run));
    }

    private void SendToPeer(Address to, Message message, int operation)
    {
        if (!World.Shape.ChecksDirectories || _admitted.Contains(to.Node) || PeersAdmitted.IsExempt(message))
            World.Network.Send(this, to, message, operation);
    }

    private void SendToHost(Message message)
    {
        switch (message)
        {
            case PeersWanted wanted: World.Network.Want(Node, wanted); break;
            case PeersAdmitted admitted: _admitted = admitted.Peers; break;
            case DirectoryJudged { Stage: not DirectoryStage.Outdated }: World.After(1, () => When(() => World.Restart(Node))); break;
            default: break;
        }
    }

    private int LoopOf(ActorRole role, ulong number) => LoopRoute.Of(role, number, Loops);

    private void Fire(TimerId timer)
    {
        if (_timers.TryTake(timer, out TimerOwner owner, out Message message))
            Receive(new Delivery(((ActorCell)owner).Self, message, ((ActorCell)owner).Operation, 0));
    }

    private void Receive(in Delivery delivery)
    {
        int loop = LoopOf(delivery.To.Role, delivery.To.Number);
        if (loop < 0)
            return;
        _local[loop].Enqueue(delivery);
        EndTurn(loop);
    }

    // Between two loops every message is a separate event; with hops also within one, which gives more orders.
    private void Enqueue(Delivery delivery)
    {
        int loop = LoopOf(delivery.To.Role, delivery.To.Number);
        if (loop == _loop && !_hops)
            _local[loop].Enqueue(delivery);
        else if (loop >= 0)
            World.At(NextHop(_loop, loop), () => When(() => Receive(delivery)));
    }

    private long NextHop(int from, int to) => _lastHops[from, to] = Math.Max(_lastHops[from, to], World.Now + World.HopDelay());

    private void Dispatch(in Delivery next)
    {
        ActorTable table = _actors[_loop];
        if (table.Find(next.To.Role, next.To.Number) is not { } cell)
        {
            World.DroppedUnknownAddress++;
            return;
        }

        table.NowTicks = World.Now - StartedAt;
        table.Operation = next.Operation != 0 ? next.Operation : cell.Operation;
        World.Trace.Message(World.Now, Node.Index, next.To, next.Message, next.Content, table.Operation);
        table.Handle(cell, next.Message);
        table.Operation = 0;
    }

    private readonly record struct Delivery(Address To, Message Message, int Operation, ulong Content);
}
