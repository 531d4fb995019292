using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Groups;

/// <summary>One process with a <see cref="GroupStore"/> on a real store with one loop. The test runs each step of the writer.</summary>
internal sealed class LogRig
{
    public static readonly Address Self = new(new NodeId("node-1"), ActorRole.Replica, 7);
    public static readonly LogName Name = new(Epoch: 3, FirstPartition: 0x4000);

    private readonly Queue<StoreCompletion> _completions = new();
    private readonly Queue<Message> _inbox = new();
    private readonly INodeStore _store;

    /// <param name="disk">Null for a memory store.</param>
    public LogRig(FakeDisk? disk, StoreOptions? options = null, long keptBytesMax = long.MaxValue, DiskLoss loss = default)
    {
        (Disk, Options) = (disk ?? new FakeDisk(), options ?? StoreDriver.Options());
        _store = disk is null ? new MemoryStore(Options, 1, static _ => 0) : LogStore.OpenInline(disk, Options, 1, static _ => 0);
        Port = _store.OpenPort(0, _completions.Enqueue);
        Groups = new GroupStore(Self, keptBytesMax, loss);
        while (Groups.State == LoadState.Loading)
            Pass();
    }

    public FakeDisk Disk { get; }

    public StoreOptions Options { get; }

    public LogStore Store => (LogStore)_store;

    public IStorePort Port { get; }

    public GroupStore Groups { get; }

    public ManualTime Time => (ManualTime)Options.Time;

    public static LogEntry Entry(ulong term, long index, int bytes = 8, bool needsSync = true) =>
        new(new EntryId(term, index), EntryKind.Data, Enumerable.Repeat((byte)index, bytes).ToArray(), []) { NeedsSync = needsSync };

    public LogRig Restart(Survival survival = Survival.Nothing) => new(Disk.Restart(survival), Options);

    /// <returns>False when nothing was sent or received.</returns>
    public bool Pass()
    {
        while (_completions.TryDequeue(out StoreCompletion? completion))
            Port.Complete(completion, Post);
        bool hasInput = _inbox.Count > 0;
        while (_inbox.TryDequeue(out Message? message))
            Groups.Receive(message);
        List<Message> requests = Groups.EndPass(new TimeSpan(Time.GetTimestamp()));
        requests.ForEach(request => Port.Submit(request, Post));
        Port.EndTurn();
        return hasInput || requests.Count > 0;
    }

    public bool Commit()
    {
        if (_store is not LogStore store || !store.WriteQueued())
            return false;
        store.FinishWritten();
        return true;
    }

    /// <summary>Runs until nothing happens without time passing.</summary>
    public void Settle()
    {
        for (bool isActive = true; isActive;)
            isActive = Pass() | Commit();
    }

    public void Wait(TimeSpan time)
    {
        Settle();
        Time.Advance(time);
        while (_store is LogStore store && store.IdleDelay == TimeSpan.Zero)
            store.RunIdle();
        Settle();
    }

    public void Compact(int steps = 400)
    {
        for (; steps > 0; steps--)
        {
            if (Store.RunCompaction() >= Options.CompactionInterval)
                Time.Advance(Options.CompactionInterval);
            Commit();
            Pass();
        }
    }

    public ulong WriteKey(string name, byte[] value) =>
        Groups.Writes.Add(new StoreWriteRequest(StoreDriver.Key(name), value, 0, default) { Sync = SyncNeed.Later });

    public byte[] ValueOf(string name)
    {
        Port.Reader.Read(StoreDriver.Key(name), StoreSpace.Objects, out ReadOnlyMemory<byte> stored).ShouldBe(StoreOutcome.Done);
        return stored.ToArray();
    }

    /// <summary>The indexes of a log's records in the store; 0 is the head.</summary>
    public long[] Records()
    {
        List<StoreKey> keys = [];
        for (long cursor = 0; cursor >= 0;)
        {
            Port.Submit(new StoreScanRequest(0, ulong.MaxValue, cursor, 0, Self, StoreSpace.Entries), (_, response) =>
            {
                keys.AddRange(((StoreScanResponse)response).Keys);
                cursor = ((StoreScanResponse)response).NextCursor;
            });
        }

        return [.. keys.Select(LogName.Of).Where(static key => key.Log == Name).Select(static key => key.Index).Order()];
    }

    /// <summary>A new log of term 1 with entries from index 2 on, of which the first ones are applied. Its last ticket is 3.</summary>
    public DurableLog Fill(long last, long applied, int bytes = 8)
    {
        DurableLog log = Groups.Open(Name).Log;
        LogEntry[] entries = [.. Enumerable.Range(2, (int)last - 1).Select(index => Entry(term: 1, index, bytes))];
        log.Write(new SaveState(1, new HardState(1, IsRecovering: false)));
        log.Write(new ResetLog(2, new LogPrefix(new EntryId(1, EntryId.StartIndex))));
        log.Write(new SaveEntries(3, entries));
        Settle();
        Array.ForEach(entries[..(int)(applied - 1)], log.OnApplied);
        Settle();
        return log;
    }

    public EntriesRead? Read(DurableLog log, long after, long bytesMax = 256 << 10)
    {
        log.Read(new ReadEntries(Member: 1, after, bytesMax));
        Settle();
        return log.TakeRead().ShouldNotBeNull().Read;
    }

    /// <summary>The keys that a history finds in the whole log.</summary>
    public StoreKey[] HistoryKeys()
    {
        LogPart? part = null;
        Port.Submit(new StoreLogRequest(default, static _ => true, 1000, 0, Self), Post);
        Port.Complete(_completions.Dequeue(), (_, response) => part = ((StoreLogResponse)response).Part);
        return [.. part!.Keys.Select(static one => one.Key)];
    }

    private void Post(Address to, Message message) => _inbox.Enqueue(message);
}
