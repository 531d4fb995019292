using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Core.Groups;

/// <summary>The last time that the data directory was lost, or went back in time. The default is never.</summary>
/// <param name="Id">Differs for each loss. The host gives the same one at each opening until the next.</param>
/// <param name="Epoch">The node may have voted in the logs up to this generation.</param>
internal readonly record struct DiskLoss(ulong Id, ulong Epoch);

internal enum LoadState : byte
{
    /// <summary>The keys or the tails of the logs are being read. No log may be opened.</summary>
    Loading,

    /// <summary>Each log may be opened once.</summary>
    Loaded,

    /// <summary>A newer release has written a log. That log is left as it is, and the host must not start.</summary>
    Newer,
}

/// <summary>All replicated logs behind one port of the store. A process has one for each port that it uses for logs.</summary>
/// <remarks>
/// The host works in passes. It passes the store's messages to <see cref="Receive"/>, gives each member its
/// <see cref="DurableLog.Report"/>, begins the members' effects, and sends the requests of <see cref="EndPass"/> to the store in their
/// order. It also makes a pass at the deadline of <see cref="Writes"/>.
/// </remarks>
internal sealed class GroupStore
{
    private readonly Address _self;
    private readonly long _keptBytesMax;
    private readonly RecordReads _reads;

    // Each log with records, until the removal of its head has begun.
    private readonly List<DurableLog> _logs = [];

    // What the opening has found of the logs that are not open yet.
    private readonly Dictionary<LogName, StoredLog> _unopened = [];

    // The keys of the scan so far, by log. Empty after the scan.
    private readonly OrderedDictionary<LogName, List<long>> _scanned = [];

    // Where the scan continues with the next pass; null while a part is awaited, and after the last one.
    private long? _cursor = 0;

    // The number of logs whose loader has not ended.
    private int _loading;

    /// <param name="self">Receives the store's responses. It sends no other write, read or scan to the store.</param>
    /// <param name="keptBytesMax">The first <see cref="DurableLog.KeptBytesMax"/> of each log.</param>
    public GroupStore(Address self, long keptBytesMax, DiskLoss loss) =>
        (_self, _keptBytesMax, Loss, _reads, Writes) = (self, keptBytesMax, loss, new RecordReads(self), new WriteSequence(self));

    /// <summary>The host adds the keys of applied entries and of snapshots here, with <see cref="SyncNeed.Later"/>.</summary>
    public WriteSequence Writes { get; }

    public LoadState State { get; private set; }

    /// <summary>It counts for the logs that are loaded or created from now on. Only its epoch may change.</summary>
    public DiskLoss Loss { get; set; }

    /// <summary>The applied entries of all logs that are still stored.</summary>
    public long KeptBytes
    {
        get
        {
            long bytes = 0;
            foreach (DurableLog log in _logs)
                bytes += log.KeptBytes;
            return bytes;
        }
    }

    /// <summary>True until the removals of the last <see cref="Purge"/> are synced.</summary>
    public bool IsPurging => _logs.Exists(static log => log.IsPurging);

    /// <summary>The logs that exist, also those of earlier rings.</summary>
    public IEnumerable<LogName> Names => _logs.Where(static log => !log.IsRemoved).Select(static log => log.Name);

    /// <returns>The log, and what its member begins with. A log without records is empty.</returns>
    public (DurableLog Log, StoredLog Stored) Open(LogName name)
    {
        Invariant.Require(State == LoadState.Loaded, "a log is opened after the loading", State);
        if (Find(name) is null)
            Add(new LoadedLog(name, Head: default, Indexes: [], Tail: [], IsDamaged: false));
        Invariant.Require(_unopened.Remove(name, out StoredLog? stored), "a log is opened once, and not after its removal", name);
        return (Find(name)!, stored);
    }

    /// <summary>Removes the logs of earlier generations. None of them may have a member.</summary>
    public void RemoveBefore(ulong epoch)
    {
        foreach (DurableLog log in _logs.Where(log => log.Name.Epoch < epoch))
        {
            _unopened.Remove(log.Name);
            log.Remove();
        }
    }

    /// <summary>Removes the applied entries of all logs.</summary>
    public void Purge() => _logs.ForEach(static log => log.Purge());

    /// <inheritdoc cref="DurableLog.GiveWay"/>
    /// <param name="marks">They are removed now, and not with the next mark.</param>
    public void GiveWay(bool isFull, bool marks)
    {
        foreach (DurableLog log in _logs)
        {
            log.GiveWay(isFull);
            if (marks)
                log.Mark();
        }
    }

    public void Receive(Message message)
    {
        switch (message)
        {
            case StoreWriteResponse response: Writes.OnResponse(response); break;
            case StoreSyncEnded sync: Writes.OnSyncEnded(sync); break;
            case StoreReadResponse response: _reads.OnResponse(response); break;
            case StoreScanResponse part: OnScanned(part); break;
            case StoreRecordDamaged damaged: OnDamaged(damaged.Key); break;
            default: throw new InvariantException($"the store of the logs does not handle {message.GetType().Name}");
        }
    }

    /// <returns>The requests for the store.</returns>
    public List<Message> EndPass(TimeSpan now)
    {
        List<Message> requests = [];
        if (_cursor is { } cursor)
            requests.Add(new StoreScanRequest(0, ulong.MaxValue, cursor, Ticket: 0, _self, StoreSpace.Entries));
        _cursor = null;
        _logs.RemoveAll(static log => log.CollectGarbage());
        _reads.Flush(requests);
        Writes.Flush(now, requests);
        return requests;
    }

    private DurableLog? Find(LogName name) => _logs.Find(log => log.Name == name);

    private void OnScanned(StoreScanResponse part)
    {
        foreach ((LogName name, long index) in part.Keys.Select(LogName.Of))
        {
            if (!_scanned.TryGetValue(name, out List<long>? indexes))
                _scanned.Add(name, indexes = []);
            if (index != LogName.HeadIndex)
                indexes.Add(index);
        }

        if (part.NextCursor >= 0)
            _cursor = part.NextCursor;
        else
            BeginLoading();
    }

    private void BeginLoading()
    {
        (_loading, State) = (_scanned.Count, _scanned.Count == 0 ? LoadState.Loaded : LoadState.Loading);
        foreach ((LogName name, List<long> indexes) in _scanned)
        {
            indexes.Sort();
            new LogLoader(name, indexes, _reads, OnLoaded).Begin();
        }

        _scanned.Clear();
    }

    private void OnLoaded(LoadedLog? loaded)
    {
        if (loaded is null)
            State = LoadState.Newer;
        else
            Add(loaded);
        if (--_loading == 0 && State == LoadState.Loading)
            State = LoadState.Loaded;
    }

    private void Add(LoadedLog loaded)
    {
        // Each head names the loss that it knows. So no crash can come between a loss and the marks of its logs.
        bool hasForgotten = loaded.Head.Loss != Loss.Id && loaded.Name.Epoch <= Loss.Epoch;
        HardState state = loaded.Head.State with { IsRecovering = loaded.Head.State.IsRecovering || hasForgotten };
        loaded = loaded with { Head = loaded.Head with { State = state, Loss = Loss.Id } };
        _logs.Add(new DurableLog(loaded, _keptBytesMax, Writes, _reads));
        if (!loaded.Head.IsRemoved)
            _unopened.Add(loaded.Name, new StoredLog(loaded.Head.State, loaded.Head.Applied, loaded.Tail));
    }

    private void OnDamaged(StoreKey key)
    {
        (LogName name, long index) = LogName.Of(key);
        Find(name)?.OnDamaged(index);
    }
}
