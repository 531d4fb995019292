using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Storage.Index;

namespace AkkaKv.Storage;

/// <summary>
/// One loop's access to a store: handles its messages, and holds its index and the current turn's batch.
/// </summary>
/// <param name="readers">Those of all loops. <see cref="Open"/> adds this one's.</param>
internal sealed class StorePort(
    int loop,
    Action<StoreCompletion> completed,
    LoopIndex index,
    CommitQueue pending,
    Func<ulong, int> loopOfHash,
    IStoreBackend backend,
    FactTable facts,
    MemorySpace memory,
    StoreReader?[] readers)
    : IStorePort
{
    // Each batch moves more keys to the backlog than it adds. An idle loop moves them when it looks for expired keys.
    private const int SpillStepsMin = 64;
    private const int IdleSpillSteps = 512;

    private readonly Stack<StoreCompletion> _free = new();
    private readonly PortSequence _sequence = new(loop, completed);
    private StoreCompletion? _turn;
    private (long Bytes, long IdleBytes, long EvictableBytes) _reported;

    // Operations staged and not yet completed.
    private int _underWay;

    /// <inheritdoc/>
    public IStoreReader Reader => field ??= readers.Length == 1 ? Reads : new SharedReader(Reads, readers, loopOfHash);

    /// <inheritdoc/>
    public bool HasStaged => _turn is not null;

    private StoreReader Reads => field ??= new StoreReader(index, backend, RequireOwned, Post)
    {
        HasRoom = HasRoomFor,
        Memory = memory,
        DescribeShortage = () => memory.DescribeShortage(isDiskFull: !backend.HasSpace(freesSpace: false)),
    };

    /// <summary>Comes before any loop runs.</summary>
    public StorePort Open()
    {
        readers[loop] = Reads;
        return this;
    }

    /// <inheritdoc/>
    public void Submit(Message storeMessage, Action<Address, Message> send)
    {
        if (storeMessage is StoreReadRequest read && (readers[loopOfHash(read.Key.Hash)] ?? Reads) is var reader)
        {
            lock (reader.Gate)
                reader.Answer(read, send);
            return;
        }

        lock (Reads.Gate)
            Handle(storeMessage, send);
    }

    /// <inheritdoc/>
    public void EndTurn()
    {
        if (_turn is not { } batch)
            return;
        _turn = null;
        backend.Commit(batch);
    }

    /// <inheritdoc/>
    public void Complete(StoreCompletion completion, Action<Address, Message> send)
    {
        Invariant.Require(completion.Loop == loop, "a completion returns to its own loop", completion.Loop);
        lock (Reads.Gate)
            Finish(completion, send);
    }

    /// <summary>Brings this loop's part of the store's memory up to date.</summary>
    public void ReportMemory()
    {
        (long bytes, long idleBytes) = backend.ObjectMemory;
        long evictableBytes = index.EvictableBytes(valueBytes: bytes - idleBytes);
        (bytes, idleBytes) = (bytes + index.ChargedBytes - memory.UnderWayOf(backend.EntryMemory), idleBytes + index.IdleBytes);
        memory.Add(bytes - _reported.Bytes, idleBytes - _reported.IdleBytes, evictableBytes - _reported.EvictableBytes);
        _reported = (bytes, idleBytes, evictableBytes);
    }

    private void Handle(Message storeMessage, Action<Address, Message> send)
    {
        switch (storeMessage)
        {
            case StoreWriteRequest write:
                write = backend.TakesPatches ? write : write.WithoutPatch();
                var put = new StagedOperation(StagedKind.Put, write.Space, write.Key, write.Object, write.Ticket, write.ReplyTo)
                {
                    Life = write.Life,
                    Sync = write.Sync,
                    Number = write.Number,
                };
                if (write.Whole is not null)
                    put = put with { Space = StoreSpace.Pages, Key = ObjectPatches.KeyOf(write.Key) };
                Stage(put, backend.HasSpace(write.FreesSpace) && HasMemoryFor(write), send);
                break;
            case StoreRemoveRequest remove:
                var removal = new StagedOperation(StagedKind.Remove, remove.Space, remove.Key, default, remove.Ticket, remove.ReplyTo);
                Stage(removal with { Sync = remove.Sync, Number = remove.Number }, backend.HasSpace(freesSpace: true), send);
                break;
            case StoreScanRequest scan:
                send(scan.ReplyTo, Scan(scan));
                break;
            case StoreLogRequest log when backend.Changes is { } changes:
                changes.Begin(log);
                break;
            case StoreLogRequest log:
                send(log.ReplyTo, new StoreLogResponse(log.Ticket, Part: null));
                break;
            case StoreDueRequest due:
                send(due.ReplyTo, TakeDue(due));
                break;
            case StoreRecordExamined examined:
                Describe(examined.Key, examined.Life.State, examined.Life);
                break;
            case StoreKeyDescribed described:
                Describe(described.Key, described.State, life: null);
                break;
            case StoreReserveDotsRequest reserve:
                StageDots(reserve, send);
                break;
            case FactReadRequest read:
                send(read.ReplyTo, ReadFact(read));
                break;
            case FactWriteRequest write:
                StageFact(write, send);
                break;
            case FactListRequest list:
                send(list.ReplyTo, new FactListResponse(facts.NamesOf(list.Prefix)));
                break;
            default:
                throw new InvariantException($"a store port handles only store messages; found {storeMessage.GetType().Name}");
        }
    }

    private void Finish(StoreCompletion completion, Action<Address, Message> send)
    {
        if (completion.Work is { } work)
        {
            work(index, send);
            return;
        }

        _underWay -= completion.Count;
        Reads.Prefetch<StagedOperation>(completion.Operations, static operation => operation.Key);
        foreach (ref StagedOperation operation in completion.Operations)
        {
            StoreOutcome outcome = completion.OutcomeOf(operation);
            if (operation.Kind == StagedKind.Dots)
            {
                send(operation.ReplyTo, backend.Dots(outcome, operation.FirstDot));
                continue;
            }

            bool isDone = outcome == StoreOutcome.Done;
            if (operation.Kind == StagedKind.Fact)
            {
                if (isDone)
                    facts.Apply(operation.Fact!, operation.Object, operation.At, operation.RecordBytes);
                send(operation.ReplyTo, new FactWriteResponse(operation.Ticket, isDone));
                continue;
            }

            if (IsPatch(operation))
            {
                CompletePatch(operation, outcome, send);
                continue;
            }

            if (isDone)
                backend.Apply(operation);
            send(operation.ReplyTo, new StoreWriteResponse(operation.Ticket, outcome));
        }

        // Only a batch of actors is followed by removals, so one that fails is not repeated at once.
        if (completion.Bytes > 0)
            RemoveUnusedPatches();
        Spill(SpillStepsMin + (2 * completion.Count));
        index.Eviction.OnBatch(completion.Bytes, send);
        completion.Clear();
        _free.Push(completion);
    }

    private static bool IsPatch(in StagedOperation operation) =>
        operation.Space == StoreSpace.Pages && ObjectPatches.IsPatch(operation.Key!.Span);

    private void CompletePatch(in StagedOperation operation, StoreOutcome outcome, Action<Address, Message> send)
    {
        (StoreKey owner, bool isDone) = (PageKeys.OwnerOf(operation.Key!), outcome == StoreOutcome.Done);
        if (isDone)
            backend.Apply(operation with { Life = default });
        if (operation.Kind == StagedKind.Put)
        {
            index.Uncache(owner);
            index.Patches.OnWritten(owner, isDone ? operation.Life : null);
            send(operation.ReplyTo, new StoreWriteResponse(operation.Ticket, outcome));
        }
        else if (!isDone)
        {
            index.Patches.OnRemovalFailed(owner);
        }
    }

    private void RemoveUnusedPatches()
    {
        while (!backend.IsReadOnly && index.Patches.TakeUnused() is { } unused)
            Add(new StagedOperation(StagedKind.Remove, StoreSpace.Pages, unused, default, 0, default), 0);
    }

    private bool HasRoomFor(int bytes) =>
        !backend.IsReadOnly && backend.HasSpace(freesSpace: false) && !memory.IsFull && pending.IsHalfEmptyWith(bytes);

    private bool HasMemoryFor(StoreWriteRequest write)
    {
        if (!memory.IsFull)
            return true;
        KeyIndex keys = index.Of(write.Space);
        int number = keys.NumberOf(write.Key.Span, write.Key.Hash);

        // A dead key does not count, so a new value makes it count again.
        bool needsMore = number < 0 || keys.IsDead(number) || backend.Enlarges(write, number);
        return !needsMore || memory.Admits(write, isNewKey: number < 0);
    }

    private void Spill(int steps)
    {
        index.Spill(backend.MaySpill ? steps : 0);
        ReportMemory();
    }

    private StoreDueResponse TakeDue(StoreDueRequest due)
    {
        var found = new List<StoreKey>();
        long bytes = index.Of(StoreSpace.Objects).TakeDue(due, found);
        index.Of(StoreSpace.Objects).Backlog?.NotePassed(due.PassedMillis);
        Spill(_underWay == 0 ? IdleSpillSteps : 0);
        return new StoreDueResponse(found, bytes, memory.IsShort || !backend.HasSpace(freesSpace: false));
    }

    private void Post(Action<Action<Address, Message>> work) =>
        completed(new StoreCompletion(loop, completed) { Work = (_, send) => work(send) });

    private void Describe(StoreKey key, IndexState state, RecordLife? life)
    {
        KeyIndex keys = index.Of(StoreSpace.Objects);
        if (keys.NumberOf(key.Span, key.Hash) is not (>= 0 and var number))
            return;
        keys.Describe(number, state);
        if (life is not null)
            keys.SetLife(number, life.Value);
        ReportMemory();
    }

    private StoreScanResponse Scan(StoreScanRequest scan)
    {
        var found = new List<StoreKey>();
        long next = index.Of(scan.Space).Scan(scan.FirstHash, scan.LastHash, scan.Cursor, found);

        // A sweep does not see patches, and a quiet loop has no batch after which it would remove them.
        if (scan.Space == StoreSpace.Pages && found.RemoveAll(static page => ObjectPatches.IsPatch(page.Bytes.Span)) > 0)
            RemoveUnusedPatches();
        return new StoreScanResponse(scan.Ticket, found, next);
    }

    private void Stage(in StagedOperation operation, bool hasSpace, Action<Address, Message> send)
    {
        StoreKey key = operation.Key!;
        RequireOwned(key);
        long bytes = backend.SizeOf(key, operation.Object);
        if (backend.IsReadOnly)
            send(operation.ReplyTo, new StoreWriteResponse(operation.Ticket, StoreOutcome.ReadOnly));
        else if (operation is { Kind: StagedKind.Remove, Number: 0, Sync: not SyncNeed.Now } && IsSurelyAbsent(operation.Space, key))
            send(operation.ReplyTo, new StoreWriteResponse(operation.Ticket, StoreOutcome.Done));
        else if (!hasSpace)
            Refuse(operation, StoreOutcome.InsufficientStorage, send);
        else if (!pending.TryReserve(bytes))
            Refuse(operation, StoreOutcome.Busy, send);
        else
            Add(operation, bytes);
    }

    private void Refuse(in StagedOperation operation, StoreOutcome outcome, Action<Address, Message> send)
    {
        pending.HasRefused = true;
        send(operation.ReplyTo, new StoreWriteResponse(operation.Ticket, outcome));
    }

    // The index shows only durable state. A staged write may still add the key, so the removal is then staged too and
    // its response does not overtake theirs. After a failure the disk may hold more than the index: see ReadOnly.
    private bool IsSurelyAbsent(StoreSpace space, StoreKey key) =>
        _underWay == 0 && !index.Of(space).TryFind(key.Span, key.Hash, out _, out _);

    private void StageDots(StoreReserveDotsRequest reserve, Action<Address, Message> send)
    {
        if (backend.IsReadOnly)
            send(reserve.ReplyTo, backend.Dots(StoreOutcome.ReadOnly, 0));
        else
            Add(new StagedOperation(StagedKind.Dots, default, null, default, 0, reserve.ReplyTo), 0);
    }

    private FactReadResponse ReadFact(FactReadRequest read)
    {
        FactTable.Require(read.Name, default);
        facts.TryRead(read.Name, out ReadOnlyMemory<byte> value);
        return new FactReadResponse(read.Ticket, value);
    }

    // Facts do not count against the limit of pending bytes: there are few, each waits for its response, and the node
    // needs them most when the store is overloaded.
    private void StageFact(FactWriteRequest write, Action<Address, Message> send)
    {
        FactTable.Require(write.Name, write.Value);
        if (backend.IsReadOnly)
            send(write.ReplyTo, new FactWriteResponse(write.Ticket, IsDone: false));
        else
            Add(new StagedOperation(StagedKind.Fact, default, null, write.Value, write.Ticket, write.ReplyTo) { Fact = write.Name }, 0);
    }

    private void Add(in StagedOperation operation, long bytes)
    {
        _turn ??= _free.TryPop(out StoreCompletion? free) ? free : new StoreCompletion(loop, completed);
        _turn.Add(operation, bytes);
        if (operation.Number != 0)
            _turn.Sequence = _sequence;
        _underWay++;
        if (operation.Kind == StagedKind.Put && IsPatch(operation))
            index.Patches.OnStaged(PageKeys.OwnerOf(operation.Key!));
    }

    // A key of another loop would be searched in the wrong index: a lost value without an error.
    private void RequireOwned(StoreKey key) =>
        Invariant.Require(loopOfHash(key.Hash) == loop, "messages go to the loop that owns the key's hash", key.Hash);
}
