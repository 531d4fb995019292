using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Storage.Tests.Faults;

/// <summary>A host on one thread: two loops and an inline store. Records all responses.</summary>
public sealed class StoreDriver : IDisposable
{
    private static readonly Address Asker = new(new NodeId("node-1"), ActorRole.Replica, 7);

    private readonly StoreOptions _options;
    private readonly IStorePort[] _ports;
    private readonly Queue<StoreCompletion> _completions = new();
    private StoreReadResponse? _read;
    private StoreScanResponse? _scan;
    private FactReadResponse? _fact;
    private LogPart? _part;
    private ulong _ticket;

    public StoreDriver(FakeDisk disk, StoreOptions? options = null, int loops = 2)
    {
        Disk = disk;
        Loops = loops;
        _options = options ?? Options();
        Store = LogStore.OpenInline(disk, _options, loops, LoopOf);
        _ports = Enumerable.Range(0, loops).Select(loop => Store.OpenPort(loop, _completions.Enqueue)).ToArray();
    }

    public int Loops { get; }

    public StoreReadResponse? LastRead => _read;

    public FakeDisk Disk { get; }

    public ManualTime Time => (ManualTime)_options.Time;

    public LogStore Store { get; }

    /// <summary>Whether the work of the compaction's thread is running, rather than that of the writer or a loop.</summary>
    public bool IsInCompaction { get; private set; }

    /// <summary>The outcome of every completed write, by ticket.</summary>
    public IDictionary<ulong, StoreOutcome> Answers { get; } = new Dictionary<ulong, StoreOutcome>();

    /// <summary>Whether each completed fact write succeeded, by ticket.</summary>
    public IDictionary<ulong, bool> FactAnswers { get; } = new Dictionary<ulong, bool>();

    public IList<StoreReserveDotsResponse> Dots { get; } = [];

    /// <summary>The keys that the store has asked the node to heal.</summary>
    public ISet<(string Key, StoreSpace Space)> Damaged { get; } = new HashSet<(string, StoreSpace)>();

    public static StoreOptions Options(ulong seed = 1) => new()
    {
        Node = "node-1",
        Cluster = "test",
        Time = new ManualTime(),
        DrawId = new RandomSource(seed).NextUInt64,
        SegmentBytes = 4096,
        DotsPerBlock = 10,
        DotsPerReservation = 30,
        CompactionPieceBytes = 1000,
    };

    public static StoreKey Key(string name) => StoreKey.Of(name == "register" ? "strong:bucket" : "bucket", Encoding.ASCII.GetBytes(name));

    /// <summary>Stages a write and returns its ticket.</summary>
    public ulong Stage(string key, byte[] value, StoreSpace space = StoreSpace.Objects, bool freesSpace = false)
    {
        StoreKey storeKey = Key(key);
        var write = new StoreWriteRequest(storeKey, value, ++_ticket, Asker, space) { FreesSpace = freesSpace };
        _ports[LoopOf(storeKey.Hash)].Submit(write, Receive);
        return _ticket;
    }

    /// <summary>Stages a value with pages, which hold their numbers.</summary>
    public void StagePaged(string key, int pages, bool isDead = true)
    {
        IStorePort port = _ports[LoopOf(Key(key).Hash)];
        for (int page = 1; page <= pages; page++)
            port.Submit(new StoreWriteRequest(PageKeys.Of(Key(key), (ulong)page), new[] { (byte)page }, ++_ticket, Asker, StoreSpace.Pages), Receive);
        var life = new RecordLife(0, isDead) { State = new IndexState(Presence.Structured, Version: 77, 1) { PageBytes = 4096 } };
        port.Submit(new StoreWriteRequest(Key(key), "head"u8.ToArray(), ++_ticket, Asker) { Life = life }, Receive);
    }

    public byte[] Page(string key, int page)
    {
        _ports[LoopOf(Key(key).Hash)].Submit(new StoreReadRequest(PageKeys.Of(Key(key), (ulong)page), 0, Asker, StoreSpace.Pages), Receive);
        return _read!.Object.ToArray();
    }

    /// <summary>Stages a set as a replica does.</summary>
    /// <param name="kept">The payload that the stored object has; empty for none.</param>
    public ulong Stage(string key, SiblingSet set, ReadOnlyMemory<byte> kept = default, long nowMillis = 0)
    {
        var write = new StoreWriteRequest(Key(key), kept.IsEmpty ? SiblingSetCodec.Encode(set) : KeptPayload.Encode(set, kept), ++_ticket, Asker)
        {
            Life = new(0, IsDead: set.VisibleAt(nowMillis) == 0) { State = IndexStates.Of(Key(key), set) },
            Whole = kept.IsEmpty ? null : () => SiblingSetCodec.Encode(set),
        };
        _ports[LoopOf(write.Key.Hash)].Submit(write, Receive);
        return _ticket;
    }

    /// <summary>Looks for expired keys, as each partition does every few seconds.</summary>
    public void AskForDueKeys(long passedMillis = 0) =>
        Array.ForEach(_ports, port => port.Submit(new StoreDueRequest(0, ulong.MaxValue, 0, Asker) { PassedMillis = passedMillis }, Receive));

    public IStoreReader ReaderOf(string key) => _ports[LoopOf(Key(key).Hash)].Reader;

    /// <summary>Stages a removal and returns its ticket.</summary>
    public ulong StageRemoval(string key, StoreSpace space = StoreSpace.Objects)
    {
        StoreKey storeKey = Key(key);
        _ports[LoopOf(storeKey.Hash)].Submit(new StoreRemoveRequest(storeKey, ++_ticket, Asker, space), Receive);
        return _ticket;
    }

    /// <summary>Stages a fact's write and returns its ticket.</summary>
    public ulong StageFact(string name, byte[] value, int loop = 0)
    {
        _ports[loop].Submit(new FactWriteRequest(name, value, ++_ticket, Asker), Receive);
        return _ticket;
    }

    public bool WriteFact(string name, params byte[] value)
    {
        ulong ticket = StageFact(name, value);
        Commit();
        return FactAnswers[ticket];
    }

    /// <summary>
    /// Reads a fact by message and checks that <see cref="INodeStore.TryReadFact"/> returns the same; empty when the
    /// fact does not exist.
    /// </summary>
    public byte[] Fact(string name, int loop = 0)
    {
        _ports[loop].Submit(new FactReadRequest(name, ++_ticket, Asker), Receive);
        _fact!.Ticket.ShouldBe(_ticket);
        Store.TryReadFact(name, out ReadOnlyMemory<byte> value).ShouldBe(!_fact.Value.IsEmpty);
        value.ToArray().ShouldBe(_fact.Value.ToArray());
        return value.ToArray();
    }

    public void StageDots(int loop = 0) => _ports[loop].Submit(new StoreReserveDotsRequest(Asker), Receive);

    public void EndTurn()
    {
        foreach (IStorePort port in _ports)
            port.EndTurn();
    }

    /// <summary>Ends the turn and runs the writer and the loops until nothing is pending.</summary>
    public void Commit()
    {
        EndTurn();
        while (Store.WriteQueued())
            Store.FinishWritten();
        Complete();
    }

    /// <summary>Runs one step of the compaction, with what it needs from the writer and the loops.</summary>
    /// <returns>False when it rests.</returns>
    public bool CompactionStep()
    {
        IsInCompaction = true;
        TimeSpan? next = Store.RunCompaction();
        IsInCompaction = false;
        while (Store.WriteQueued())
            Store.FinishWritten();
        Complete();
        return next is null || next < _options.CompactionInterval;
    }

    /// <summary>Compacts until nothing is left to gain, as a store does that is idle for a while.</summary>
    public void Compact()
    {
        for (int looks = 0; looks < 3; looks++)
        {
            Time.Advance(_options.CompactionInterval);
            while (CompactionStep())
            {
            }
        }
    }

    /// <summary>Lets some time pass without requests.</summary>
    public void Rest()
    {
        Time.Advance(_options.SpaceInterval);
        while (Store.IdleDelay == TimeSpan.Zero)
            Store.RunIdle();
    }

    /// <summary>Gives the loops the batches that were committed.</summary>
    public void Complete()
    {
        while (_completions.TryDequeue(out StoreCompletion? completion))
            _ports[completion.Loop].Complete(completion, Receive);
    }

    public StoreOutcome Write(string key, byte[] value, StoreSpace space = StoreSpace.Objects)
    {
        ulong ticket = Stage(key, value, space);
        Commit();
        return Answers[ticket];
    }

    /// <summary>Writes new keys, <c>key-0</c> and so on, until one is refused for lack of space.</summary>
    /// <returns>The number of keys.</returns>
    public int Fill(int valueBytes = 100)
    {
        int written = 0;
        StoreOutcome outcome;
        while ((outcome = Write("key-" + written, new byte[valueBytes])) == StoreOutcome.Done)
            written++;
        outcome.ShouldBe(StoreOutcome.InsufficientStorage);
        return written;
    }

    /// <summary>Writes a small object that replaces a larger one, as a delete does.</summary>
    public StoreOutcome Shrink(string key, byte[] value)
    {
        ulong ticket = Stage(key, value, freesSpace: true);
        Commit();
        return Answers[ticket];
    }

    public StoreOutcome Remove(string key, StoreSpace space = StoreSpace.Objects)
    {
        ulong ticket = StageRemoval(key, space);
        Commit();
        return Answers[ticket];
    }

    public StoreReserveDotsResponse ReserveDots()
    {
        StageDots();
        Commit();
        return Dots[^1];
    }

    public StoreReadResponse Read(string key, StoreSpace space = StoreSpace.Objects)
    {
        StoreKey storeKey = Key(key);
        _read = null;
        _ports[LoopOf(storeKey.Hash)].Submit(new StoreReadRequest(storeKey, ++_ticket, Asker, space), Receive);

        // A large read may be postponed.
        if (_read is null)
            Complete();
        return _read!;
    }

    /// <summary>The value of a key, which must be readable; null when the key does not exist.</summary>
    public byte[]? Value(string key, StoreSpace space = StoreSpace.Objects)
    {
        StoreReadResponse done = Read(key, space);
        done.Outcome.ShouldBe(StoreOutcome.Done);
        return done.Object.IsEmpty ? null : done.Object.ToArray();
    }

    public IReadOnlyList<string> Keys(int loop, StoreSpace space = StoreSpace.Objects)
    {
        var found = new List<StoreKey>();
        for (long cursor = 0; cursor >= 0; cursor = _scan!.NextCursor)
        {
            _ports[loop].Submit(new StoreScanRequest(0, ulong.MaxValue, cursor, ++_ticket, Asker, space), Receive);
            found.AddRange(_scan!.Keys);
        }

        return found.Select(key => Encoding.ASCII.GetString(key.Name.Span)).ToList();
    }

    public LogPart LogAfter(LogMark mark, int keysMax = 1000)
    {
        _part = null;
        _ports[0].Submit(new StoreLogRequest(mark, static _ => true, keysMax, ++_ticket, Asker), Receive);
        Complete();
        return _part.ShouldNotBeNull();
    }

    public void Dispose() => Store.Dispose();

    private int LoopOf(ulong hash) => (int)Math.BigMul(hash, (ulong)Loops, out _);

    private void Receive(Address to, Message message)
    {
        switch (message)
        {
            case StoreReadResponse read:
                _read = read;
                break;
            case StoreLogResponse log:
                _part = log.Part;
                break;
            case StoreScanResponse scan:
                _scan = scan;
                break;
            case StoreWriteResponse write:
                Answers.Add(write.Ticket, write.Outcome);
                break;
            case FactReadResponse fact:
                _fact = fact;
                break;
            case FactWriteResponse fact:
                FactAnswers.Add(fact.Ticket, fact.IsDone);
                break;
            case StoreRecordDamaged damaged:
                Damaged.Add((Encoding.ASCII.GetString(damaged.Key.Name.Span), damaged.Space));
                break;
            case StoreReserveDotsResponse dots:
                Dots.Add(dots);
                break;
        }
    }
}
