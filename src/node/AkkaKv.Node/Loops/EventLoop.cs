using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Akka.Dispatch;
using AkkaKv.Core.Hosting;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Events;
using AkkaKv.Node.Inboxes;
using AkkaKv.Node.Options;
using AkkaKv.Node.Peers;
using AkkaKv.Node.Polling;
using AkkaKv.Node.Tracing;
using AkkaKv.Storage;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Loops;

/// <summary>
/// One thread that owns a set of actors and sockets, and runs them to completion. A turn: read the sockets, take the inbox, run its
/// handlers, fire due timers, run what the actors of this loop sent each other, hand each peer connection its messages, the store its
/// writes and each other loop its messages as one batch, then give the callers outside their replies.
/// </summary>
internal sealed class EventLoop : IActorHost
{
    // A busy loop looks for further input this often in a turn, unless the turn is long already.
    private const int GatheringsMax = 2;
    private const int GatheredMessagesMax = 256;
    private const int YieldsMax = 2;

    private readonly int _index;
    private readonly RuntimeOptions _options;
    private readonly LoopWorld _world;
    private readonly ActorTable _actors;
    private readonly LoopTracer _tracer;
    private readonly Queue<Delivery> _local = new();
    private readonly List<Delivery>[] _toLoops;
    private readonly PeerTurn _peers;
    private readonly RequestBatcher _requests;
    private readonly LoopPace _pace = new();
    private readonly List<ActorCell> _unstarted = [];
    private readonly ILoopService? _store;
    private readonly Thread _thread;
    private readonly TaskCompletionSource _ended = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private List<Delivery>? _taken;
    private int _takenAt;
    private volatile bool _stopping;

    public EventLoop(int index, RuntimeOptions options, LoopWorld world, ulong seed)
    {
        _index = index;
        _options = options;
        _world = world;
        Random = new RandomSource(seed);
        Poller = new LoopPoller(options.LoopsPollSockets ? Epoll.TryOpen() : null);
        Inbox = new Inbox(options.InboxMessagesMax, Poller.Wake);
        _toLoops = [.. Enumerable.Range(0, options.Loops).Select(static _ => new List<Delivery>())];
        _peers = new PeerTurn(world.Peers);
        _requests = new RequestBatcher(batch => Dispatch(new Delivery(ActorRole.Gateway, (ulong)index, batch)));
        _actors = new ActorTable(options.Self, index, ActorNumbers.From(Random, options.Loops), Timers, this);
        Callers = new LoopCallers(world, _actors, Handle);
        _tracer = new LoopTracer(options.Self, _actors, world.Clock);
        _store = world.Hooks.MakeStore?.Invoke(new LoopPort(index, Send, Inbox.PostCompletion));
        _thread = new Thread(Run) { Name = $"{options.Self.Name}-loop-{index}", IsBackground = true };
    }

    public Inbox Inbox { get; }

    public LoopCallers Callers { get; }

    public LoopPoller Poller { get; }

    public TimerHeap Timers { get; } = new();

    public LoopCounters Counters { get; } = new();

    public RandomSource Random { get; }

    public DateTimeOffset WallNow => _world.Clock.GetUtcNow();

    IStoreReader? IActorHost.Store => (_store as StoreService)?.Reader;

    ClusterClock IActorHost.Clock { get => _world.ClusterClock; set => _world.ClusterClock = value; }

    /// <summary>The cluster's time minus this machine's. Safe to read from any thread.</summary>
    public TimeSpan ClockCorrection
    {
        get
        {
            DateTimeOffset wall = WallNow;
            return _world.ClusterClock.At(wall, new TimeSpan(_world.NowTicks())) - wall;
        }
    }

    /// <summary>Completes when the thread has ended.</summary>
    public Task Ended => _ended.Task;

    /// <summary>Adds an actor before the loop runs; its Start is called on the loop.</summary>
    public void Add(Address address, Actor actor) => _unstarted.Add(_actors.Add(address, actor));

    public void StartThread() => _thread.Start();

    public void Stop()
    {
        _stopping = true;
        Inbox.Close();
        if (!_thread.ThreadState.HasFlag(ThreadState.Unstarted))
            return;
        Poller.Dispose();
        _ended.TrySetResult();
    }

    /// <summary>Runs an Akka mailbox on this loop; from any thread.</summary>
    /// <returns>False when the loop has ended or is about to: run it elsewhere.</returns>
    public bool TryExecute(IRunnable mailbox) => Inbox.PostPastBound(new Delivery(mailbox));

    /// <summary>A copy of <see cref="ActorTable.Census"/>; from any thread. Never completes once the loop has ended.</summary>
    public Task<Dictionary<Type, (int Running, long Started)>> CensusAsync()
    {
        var census = new TaskCompletionSource<Dictionary<Type, (int, long)>>(TaskCreationOptions.RunContinuationsAsynchronously);
        TryExecute(new ActionRunnable(() => census.SetResult(new(_actors.Census))));
        return census.Task;
    }

    public void Send(Address to, Message message)
    {
        if (_tracer.IsActive)
            message = _tracer.OnSend(to, message);
        if (to.Node != _options.Self)
            SendToPeer(to, message);
        else if (to.Role == ActorRole.Store)
            SendToStore(message);
        else if (to.Role == ActorRole.Caller)
            Callers.Add(to.Number, message);
        else if (to.Role == ActorRole.Network)
            SendToNetwork(message);
        else
            SendWithinNode(to, message);
    }

    // Nothing to do, because each turn polls the heap.
    void IActorHost.TimerStarted(TimerId timer, long dueTicks)
    {
    }

    void IActorHost.Send(ActorCell from, Address to, Message message) => Send(to, message);

    void IActorHost.Deliver(ActorTable table, ActorCell to, Message message) =>
        Handle(to, _tracer.IsActive ? _tracer.OnSend(to.Self, message) : message);

    void IActorHost.Count(Counter counter, long amount) => Counters.OfActors[(int)counter] += amount;

    private void SendToPeer(Address to, Message message)
    {
        if (_options.Transport is { } transport)
            transport(to, message);
        else if (!_peers.TrySend(to, message))
            Counters.DroppedUnknownAddress++;
    }

    private void SendToStore(Message message)
    {
        if (_store is null)
            Counters.DroppedUnknownAddress++;
        else
            _store.Deliver(message);
    }

    // Only the first loop passes on changes of the members, so that they arrive in order.
    private void SendToNetwork(Message message)
    {
        if (_index != 0 || !_world.Network(message))
            Counters.DroppedUnknownAddress++;
    }

    // Without a sender it is the store's response to a read of another loop, which nothing would repeat.
    private void SendWithinNode(Address to, Message message)
    {
        int loop = LoopRoute.Of(to.Role, to.Number, _options.Loops);
        if (loop == _index)
            _local.Enqueue(new Delivery(to.Role, to.Number, message));
        else if (loop == LoopRoute.Nowhere)
            Counters.DroppedUnknownAddress++;
        else if (LoopRoute.IsControl(to.Role) || _actors.Current is not { } sender || LoopRoute.IsControl(sender.Self.Role))
            _world.Loops[loop].Inbox.PostPastBound(new Delivery(to.Role, to.Number, message));
        else
            _toLoops[loop].Add(new Delivery(to.Role, to.Number, message));
    }

    private void Run()
    {
        try
        {
            _actors.NowTicks = _world.NowTicks();
            foreach (ActorCell cell in _unstarted)
                _actors.Start(cell);
            _unstarted.Clear();
            if (!_options.RunCallersAsynchronously)
                Callers.OpenPermanently();
            while (!_stopping)
            {
                RunTurn();
                Poll();
            }
        }
        catch (Exception cause)
        {
            // Nothing is swallowed: after any exception of a handler the node stops and logs it.
            _world.Failed(new NodeFailure(cause, _actors.Current?.Self, _actors.CurrentMessage));
        }
        finally
        {
            Inbox.Close();
            Poller.Dispose();
            RunMailboxesElsewhere();
            _ended.TrySetResult();
        }
    }

    // Sleeps only without work. The readers post to the inbox, so the next turn handles the input of all sockets together.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void Poll()
    {
        bool isIdle = _taken is null && _local.Count == 0 && !Callers.NeedsTurn;
        if (isIdle && YieldForInput())
            return;
        int millis = isIdle ? MillisUntil(Timers.NextDue) : 0;
        bool parks = millis != 0 && Inbox.TryPark();
        Poller.Wait(parks ? millis : 0);
        if (parks)
            Inbox.Unpark();
        Poller.RunReaders();
    }

    // Threads that share the core then finish their batches. Otherwise their first message would wake this loop, and interrupt them.
    private bool YieldForInput()
    {
        for (int yields = 0; yields < YieldsMax && _pace.MayYield(_actors.NowTicks) && MillisUntil(Timers.NextDue) != 0; yields++)
        {
            if (FindsInput())
                return true;
            long before = _world.NowTicks();
            Thread.Yield();
            _pace.OnYielded(before, _world.NowTicks());
        }

        return false;
    }

    private bool FindsInput()
    {
        Poller.Wait(0);
        Poller.RunReaders();
        return Inbox.HasMail || Callers.NeedsTurn;
    }

    private int MillisUntil(long dueTicks)
    {
        if (dueTicks == long.MaxValue)
            return Timeout.Infinite;
        long millis = (dueTicks - _world.NowTicks() + TimeSpan.TicksPerMillisecond - 1) / TimeSpan.TicksPerMillisecond;
        return (int)Math.Clamp(millis, 0, int.MaxValue);
    }

    // The actor system outlives the loop and waits for its actors to stop: a mailbox that is scheduled here must still run.
    private void RunMailboxesElsewhere()
    {
        for (List<Delivery>? left = _taken ?? Inbox.Take(); left is not null; left = Inbox.HasMail ? Inbox.Take() : null)
        {
            foreach (Delivery delivery in left.Skip(left == _taken ? _takenAt : 0))
            {
                if (delivery is { IsCompletion: true, Completion: IRunnable mailbox })
                    ThreadPool.UnsafeQueueUserWorkItem(static run => run.Run(), mailbox, preferLocal: false);
            }
        }
    }

    // Inlined into the endless loop, it would be compiled once, before the runtime has seen any request.
    [MethodImpl(MethodImplOptions.NoInlining)]
    private void RunTurn()
    {
        _actors.NowTicks = _world.NowTicks();
        long handledBefore = Counters.Handled;
        int inputs = RunInbox();
        _pace.OnTurn(inputs);
        BatchScheduling.IsOn = _pace.MayYield(_actors.NowTicks);
        RunTimers();
        RunLocal();
        for (int times = 0; times < GatheringsMax && _pace.IsBusy && IsShort() && FindsInput(); times++)
        {
            _actors.NowTicks = _world.NowTicks();
            inputs += RunInbox();
            RunLocal();
        }

        // The peers first, because the store's writer may take this core when it wakes.
        _peers.Flush();
        _store?.EndTurn();
        PostToLoops();
        _tracer.EndOverdue();
        Callers.Complete();

        // A batch of requests is one message, and a pipeline is one input.
        bool IsShort() => Math.Max(inputs, Counters.Handled - handledBefore) < Math.Min(GatheredMessagesMax, _options.TurnMessagesMax);
    }

    // At most one turn's share. The next turn begins with the rest of the batch.
    private int RunInbox()
    {
        _taken ??= Inbox.HasMail ? Inbox.Take() : null;
        if (_taken is null)
            return 0;
        (int start, int end) = (_takenAt, Math.Min(_taken.Count, _takenAt + _options.TurnMessagesMax));
        ReadOnlySpan<Delivery> batch = CollectionsMarshal.AsSpan(_taken);
        (_store as StoreService)?.Reader.Prefetch(batch[start..end], static one => one.Key, withObjects: true);
        for (; _takenAt < end; _takenAt++)
        {
            if (!_requests.TryAdd(batch[_takenAt]))
                Dispatch(batch[_takenAt]);
        }

        _requests.Flush();
        if (_takenAt == _taken.Count)
        {
            Inbox.GiveBack(_taken);
            (_taken, _takenAt) = (null, 0);
        }

        return end - start;
    }

    // One at a time, because a handler may cancel another timer that is due, which then must not fire.
    private void RunTimers()
    {
        for (int fired = 0; fired < _options.TurnMessagesMax; fired++)
        {
            if (!Timers.TryTakeDue(_actors.NowTicks, out TimerOwner owner, out Message message))
                return;
            Handle((ActorCell)owner, message);
        }
    }

    private void RunLocal()
    {
        Callers.NeedsTurn = false;
        for (int run = 0; run < _options.TurnMessagesMax && _local.Count > 0; run++)
            Dispatch(_local.Dequeue());
    }

    private void Dispatch(in Delivery delivery)
    {
        if (delivery.IsCompletion)
            Complete(delivery.Completion);
        else if (_actors.Find(delivery.Role, delivery.Number) is { } cell)
            Handle(cell, delivery.Message);
        else
            Counters.DroppedUnknownAddress++;
    }

    private void Complete(object completion)
    {
        if (completion is IRunnable mailbox)
        {
            mailbox.Run();
            return;
        }

        _tracer.Sync = (completion as StoreCompletion)?.Sync;
        _store?.Complete(completion);
        _tracer.Sync = null;
    }

    private void Handle(ActorCell cell, Message message)
    {
        Counters.Handled++;
        if (cell.Operation != 0 || message is TracedRequest)
            _tracer.Handle(cell, message);
        else
            _actors.Handle(cell, message);
    }

    private void PostToLoops()
    {
        for (int loop = 0; loop < _toLoops.Length; loop++)
        {
            if (_toLoops[loop].Count > 0)
                Counters.DroppedInboxFull += _world.Loops[loop].Inbox.Post(_toLoops[loop]);
        }
    }
}
