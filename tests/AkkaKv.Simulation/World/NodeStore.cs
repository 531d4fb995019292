using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Disk;
using AkkaKv.Storage;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Simulation.World;

/// <summary>
/// The real store of one process on its simulated disk. The steps of the store's writer and of its compaction are events: between the
/// write and its sync other events happen, and the power may fail.
/// </summary>
internal sealed class NodeStore
{
    private const int PauseTicksMax = 2 * (int)TimeSpan.TicksPerMillisecond;

    private readonly NodeLifecycle _life;
    private readonly Queue<StoreCompletion> _completions = new();
    private readonly Action<Address, Message> _send;
    private readonly RandomSource _pauses;
    private readonly Dictionary<(Address ReplyTo, ulong Ticket), StoreReadRequest> _reading = [];
    private LogStore? _store;
    private IStorePort[] _ports = [];
    private int _completing;
    private bool _staged;
    private bool _committing;
    private bool _idling;

    public NodeStore(NodeLifecycle life)
    {
        _life = life;
        _pauses = life.World.Streams.Of("compaction-" + life.Node.Index, life.Node.Boots);
        _send = Answer;
    }

    /// <summary>Whether no operation waits for the disk.</summary>
    public bool IsIdle => !_staged && !_committing && _completing == 0 && _reading.Count == 0;

    public LogStore Log => _store!;

    private SimWorld World => _life.World;

    /// <exception cref="StoreOpenException">The disk cannot be opened.</exception>
    /// <exception cref="PowerCutException">The power went meanwhile.</exception>
    public void Open(StoreOptions options)
    {
        RandomSource reads = World.Streams.Of("reads-" + _life.Node.Index, _life.Node.Boots);
        options = options with { ScheduleRead = read => Fetch(read, reads.Next(PauseTicksMax)) };
        if (World.Shape.Lists)
        {
            _life.Node.Disk.MissesPageCache = () => reads.Chance(0.3);
            options = options with { CacheBytesMax = reads.Next(2) * 4096 };
        }

        _store = LogStore.OpenInline(World.Seams.Disk(_life.Node.Disk), options, _life.Loops, _life.LoopOfHash);
        _ports = new IStorePort[_life.Loops];
        for (int loop = 0; loop < _ports.Length; loop++)
            _ports[loop] = _store.OpenPort(loop, _completions.Enqueue);
        IdleWhenDue();
        Compact(TimeSpan.Zero);
    }

    public IStoreReader ReaderOf(int loop) => _ports[loop].Reader;

    /// <summary>Handles a store message of an actor on a loop.</summary>
    public void Submit(int loop, Message message)
    {
        _staged |= message is StoreWriteRequest or StoreRemoveRequest or StoreReserveDotsRequest or FactWriteRequest;
        if ((message as StoreWriteRequest)?.WithoutPatch() is { } write)
            World.Observers.Notify(observer => observer.WriteStaged(_life.Node, this, write));
        else if (message is StoreRemoveRequest removal)
            World.Observers.Notify(observer => observer.RemovalStaged(_life.Node, this, removal));
        else if (message is StoreReadRequest read)
            _reading.Add((read.ReplyTo, read.Ticket), read);
        _ports[loop].Submit(message, _send);
    }

    /// <summary>Reads an object without a message, for checkers.</summary>
    public StoreReadResponse Look(StoreKey key, StoreSpace space = StoreSpace.Objects)
    {
        StoreOutcome outcome = ReaderOf(_life.LoopOfHash(key.Hash)).Read(key, space, out ReadOnlyMemory<byte> stored);
        return new StoreReadResponse(0, outcome, stored);
    }

    /// <summary>Reads an object with all its pages, for checkers; null when one cannot be read.</summary>
    public SiblingSet? WholeSetOf(StoreKey key)
    {
        try
        {
            var pages = new PageStore(ReaderOf(_life.LoopOfHash(key.Hash)), new PageOptions());
            SiblingSet? set = pages.Read(key);
            return set is not null && SiblingSetCodec.TryDecode(SiblingSetCodec.EncodeWhole(set), out SiblingSet whole) ? whole : null;
        }
        catch (PageUnavailableException)
        {
            return null;
        }
    }

    /// <summary>Lists all keys of a space, for checkers. Unordered.</summary>
    public List<StoreKey> KeysOf(StoreSpace space)
    {
        var keys = new List<StoreKey>();
        foreach (IStorePort port in _ports)
        {
            long cursor = 0;
            while (cursor >= 0)
                cursor = Scan(port, space, cursor, keys);
        }

        return keys;
    }

    /// <param name="made">Receives the checkpoint, and the objects that the store serves then, unless the disk has failed.</param>
    public void BeginCheckpoint(Action<StoreCheckpoint, IReadOnlyList<(StoreKey Key, ReadOnlyMemory<byte> Object)>> made)
    {
        _staged |= _store!.TryBeginCheckpoint(checkpoint =>
        {
            if (_store.Status.Writable)
                made(checkpoint, [.. KeysOf(StoreSpace.Objects).Select(key => (key, Look(key).Object))]);
        });
        EndTurn(0);
    }

    /// <summary>Lets the writer look at its queue, as the end of a pause does.</summary>
    public void WakeWriter()
    {
        _staged = true;
        EndTurn(0);
    }

    public void EndTurn(int loop)
    {
        if (!_staged)
            return;
        _ports[loop].EndTurn();
        if (_committing)
            return;
        _staged = false;
        _committing = true;
        World.After(World.Disks.DelayOf(_life.Node, write: true), () => _life.When(Write));
    }

    private static long Scan(IStorePort port, StoreSpace space, long cursor, List<StoreKey> keys)
    {
        StoreScanResponse? found = null;
        port.Submit(new StoreScanRequest(0, ulong.MaxValue, cursor, 0, default, space), (_, message) => found = (StoreScanResponse)message);
        keys.AddRange(found!.Keys);
        return found.NextCursor;
    }

    private void Fetch(Action read, int ticks) => World.After(1 + ticks, () => _life.When(() =>
    {
        read();
        CompleteAll();
    }));

    private void Write()
    {
        if (_store!.WriteQueued())
        {
            World.After(World.Disks.DelayOf(_life.Node, write: false), () => _life.When(Finish));
            return;
        }

        // The store has refused all that was staged.
        _committing = false;
        IdleWhenDue();
    }

    private void Finish()
    {
        _store!.FinishWritten();
        World.Trace.Mark(World.Now, _life.Node.Index, 1, (ulong)_store.Progress.BytesWritten);
        _committing = false;
        CompleteAll();

        // Operations staged meanwhile, and large ones that this commit left, are the next one.
        _staged |= _store.Progress.PendingBytes > 0;
        EndTurn(0);
        IdleWhenDue();
    }

    private void CompleteAll()
    {
        while (_completions.TryDequeue(out StoreCompletion? completion))
            Complete(completion);
    }

    private void Complete(StoreCompletion completion)
    {
        _completing++;
        _life.TellLoop(completion.Loop, () =>
        {
            _completing--;
            _ports[completion.Loop].Complete(completion, _send);
            _staged |= _ports[completion.Loop].HasStaged;
        });
    }

    private void IdleWhenDue()
    {
        if (!_idling && _store!.IdleDelay is { } delay)
            Idle(delay);
    }

    private void Idle(TimeSpan delay)
    {
        _idling = true;
        World.After(delay.Ticks + 1, () => _life.When(() =>
        {
            _idling = false;
            if (_committing)
                return; // The end of the commit checks again.
            _store!.RunIdle();
            if (_store.IdleDelay is { } next)
                Idle(next);
        }));
    }

    private void Compact(TimeSpan pause) => World.After(pause.Ticks + 1 + _pauses.Next(PauseTicksMax), () => _life.When(() =>
    {
        long runs = _store!.Progress.Compactions;
        TimeSpan? next = _store.RunCompaction();
        World.Counts.Add(RunCount.Compactions, _store.Progress.Compactions - runs);
        CompleteAll();
        // It may wait for the writer.
        _staged |= next is null;
        EndTurn(0);
        Compact(next ?? TimeSpan.Zero);
    }));

    private void Answer(Address to, Message message)
    {
        if (message is StoreReadResponse found && _reading.Remove((to, found.Ticket), out StoreReadRequest? read))
            World.Observers.Notify(observer => observer.ReadAnswered(_life.Node, read, found));
        else if (message is StoreWriteResponse done)
            World.Observers.Notify(observer => observer.WriteAnswered(_life.Node, to, done));
        else if (message is StoreSyncEnded { IsDone: true } sync)
            World.Observers.Notify(observer => observer.SequenceSynced(_life.Node, sync.Number));
        _life.SendFromStore(to, message);
    }
}
