using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Trees;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Harness;

/// <summary>A node's store in memory. Completes writes and removals at once or when released, with a configurable outcome.</summary>
internal sealed class TestStore(TestWorld world, NodeId node, ulong actorId) : IStoreReader
{
    private readonly Dictionary<StoreSpace, Dictionary<StoreKey, ReadOnlyMemory<byte>>> _spaces =
        new() { [StoreSpace.Objects] = [], [StoreSpace.Hints] = [], [StoreSpace.Pages] = [], [StoreSpace.Entries] = [] };

    private readonly Queue<Message> _held = new();
    private readonly HashSet<(StoreSpace, StoreKey)> _damaged = [];
    private readonly Dictionary<string, ReadOnlyMemory<byte>> _facts = new(StringComparer.Ordinal);
    private readonly Dictionary<StoreKey, RecordLife> _lives = [];
    private readonly Dictionary<StoreKey, TimeSpan> _writtenAt = [];
    private TimeSpan _openedAt;
    private ulong _nextDot = 1;

    /// <summary>Whether writes and removals wait for <see cref="Release"/>.</summary>
    public bool Holds { get; set; }

    /// <summary>The index cannot answer a query with an earlier time.</summary>
    public long FirstQueryMillis { get; set; }

    /// <summary>The outcome of writes and removals.</summary>
    public StoreOutcome WriteOutcome { get; set; } = StoreOutcome.Done;

    /// <summary>The disk is nearly full: the store takes only writes that free space.</summary>
    public bool IsFull { get; set; }

    public bool IsFilling { get; set; }

    public bool IsReserveLow { get; set; }

    public long DiskBytesLeft { get; set; } = long.MaxValue;

    public string? Shortage { get; set; }

    /// <summary>Any number but 0 lets puts leave before their sync.</summary>
    public ulong Session { get; set; }

    public ulong WriterId { get; set; } = actorId;

    public int DotsPerBlock { get; set; } = 100;

    /// <summary>The number of keys of one scan response: few, so that scans have several parts.</summary>
    public int KeysPerScan { get; set; } = 3;

    public ReadOnlyMemory<byte> Fact(string name) => _facts.GetValueOrDefault(name);

    public int Writes { get; private set; }

    /// <summary>The records that were read without a message.</summary>
    public int DirectReads { get; private set; }

    public int Removals { get; private set; }

    public int Held => _held.Count;

    /// <summary>Reads of the key answer Corrupt until it is written or removed.</summary>
    public void Damage(StoreKey key, StoreSpace space = StoreSpace.Objects) => _damaged.Add((space, key));

    /// <summary>The fault of the disk has passed.</summary>
    public void Recover(StoreKey key, StoreSpace space = StoreSpace.Objects) => _damaged.Remove((space, key));

    public bool IsDamaged(StoreKey key, StoreSpace space = StoreSpace.Objects) => _damaged.Contains((space, key));

    public ReadOnlyMemory<byte> Object(StoreKey key, StoreSpace space = StoreSpace.Objects) => _spaces[space].GetValueOrDefault(key);

    /// <summary>The objects, in no order.</summary>
    public IEnumerable<(StoreKey Key, ReadOnlyMemory<byte> Object)> Objects => _spaces[StoreSpace.Objects].Select(pair => (pair.Key, pair.Value));

    /// <summary>Sets or removes an object directly, without the replica.</summary>
    public void Set(StoreKey key, ReadOnlyMemory<byte> value) => _spaces[StoreSpace.Objects][key] = value;

    /// <summary>Removes everything, like a new disk.</summary>
    public void Wipe()
    {
        _spaces[StoreSpace.Objects].Clear();
        _spaces[StoreSpace.Pages].Clear();
        _facts.Clear();
    }

    /// <summary>The number of keys in a space.</summary>
    public int Keys(StoreSpace space = StoreSpace.Objects) => _spaces[space].Count;

    /// <summary>The keys of a space, ordered by hash.</summary>
    public StoreKey[] KeysIn(StoreSpace space) => [.. _spaces[space].Keys.OrderBy(key => key.Hash)];

    /// <summary>Loses all writes that are not durable, like a crash of the process.</summary>
    public void Crash()
    {
        _held.Clear();
        _writtenAt.Clear();
        _openedAt = world.Now;
    }

    public bool IsReadOnly => WriteOutcome == StoreOutcome.ReadOnly;

    public DeadRecord? DeadOf(StoreKey key) => !Object(key).IsEmpty && _lives.GetValueOrDefault(key) is { IsDead: true, State: var state }
        ? new(key, state.Version, world.Now - _writtenAt.GetValueOrDefault(key, _openedAt)) { PrecedesStart = !_writtenAt.ContainsKey(key) }
        : null;

    public DeadCount CountDead(ulong hash) => Objects
        .Where(one => DeadOf(one.Key) is not null && world.Ring.PartitionOf(one.Key) == new Token(hash).PartitionIn(world.Ring.Partitions))
        .Aggregate(default(DeadCount), (all, one) => new(all.Keys + 1, Deaths: 0, all.Digest + (one.Key.Hash >> 32)));

    public ulong? ListDead(ulong firstHash, ulong lastHash, TimeSpan age, int keysMax, ICollection<DeadRecord> found)
    {
        foreach (StoreKey key in KeysIn(StoreSpace.Objects).Where(key => key.Hash >= firstHash && key.Hash <= lastHash))
        {
            if (DeadOf(key) is { } dead && (dead.Age >= age || dead.PrecedesStart))
                found.Add(dead);
        }

        return null;
    }

    public bool HasPages => Keys(StoreSpace.Pages) > 0;

    /// <summary>The pages that are only on the disk.</summary>
    public HashSet<StoreKey> ColdPages { get; } = [];

    /// <summary>The reads for which an event loop would have waited.</summary>
    public int Waits { get; private set; }

    public StoreOutcome? ReadCachedPage(StoreKey page, out ReadOnlyMemory<byte> stored)
    {
        stored = default;
        return ColdPages.Contains(page) ? null : Read(page, StoreSpace.Pages, out stored);
    }

    public StoreOutcome Read(StoreKey key, StoreSpace space, out ReadOnlyMemory<byte> stored)
    {
        DirectReads++;
        Waits += ColdPages.Remove(key) ? 1 : 0;
        stored = IsDamaged(key, space) ? default : Object(key, space);
        return IsDamaged(key, space) ? StoreOutcome.Corrupt : StoreOutcome.Done;
    }

    public bool TryRead(StoreKey key, out ReadOnlyMemory<byte> stored) => Read(key, StoreSpace.Objects, out stored) == StoreOutcome.Done;

    public ulong? VersionOf(StoreKey key) => !IsDamaged(key) && SiblingSetCodec.TryDecode(Object(key), out SiblingSet set) ? VersionHash.Of(set) : null;

    public ulong? ReplaceableVersionOf(StoreKey key) =>
        _lives.GetValueOrDefault(key) is { IsReplaceable: true, State.Version: var version } && version == VersionOf(key) ? version : null;

    public bool HasRoomFor(int bytes) => WriteOutcome == StoreOutcome.Done && !IsFull;

    public bool CanQueryAt(long nowMillis) => nowMillis >= FirstQueryMillis;

    public IndexPart Query(string bucket, ulong firstHash, IndexQuery query)
    {
        var found = Objects
            .Where(one => world.Ring.PartitionOf(one.Key) == new Token(firstHash).PartitionIn(world.Ring.Partitions))
            .Where(one => (bucket.Length == 0 || one.Key.IsIn(bucket)) && query.Includes(one.Key.Name.Span))
            .Select(one => (one.Key, one.Object.Length, State: StateOf(one.Key).At(query.NowMillis)))
            .Where(one => query.WithDeleted || one.State.Presence != Presence.Deleted)
            .OrderBy(one => Convert.ToHexString(one.Key.Bytes.Span), StringComparer.Ordinal).ToList();
        List<IndexedKey> keys = found.ConvertAll(one => new IndexedKey(one.Key, one.State.Presence, one.State.Version, one.Length, one.State.ExpiresAtMillis != 0));
        return query.View switch
        {
            IndexView.ByHash when query.Known is { } known && KnownKeys.Of(new(keys, HasMore: false), known.LastHash) == known => new([], HasMore: false) { IsKnown = true },
            IndexView.ByHash => new(keys, HasMore: false),
            IndexView.ByName => new([.. (query.Descending ? Enumerable.Reverse(keys) : keys).Take(query.Limit)], keys.Count > query.Limit),
            _ => new(keys.FindAll(one => one.Presence == Presence.Unsure), HasMore: false)
            {
                Buckets = [.. found.GroupBy(one => one.Key.StoredBucket, (name, same) => new BucketSum(
                    name, same.Aggregate(default(KeySum), (sum, one) => sum.Plus(KeySum.Of((uint)(one.Key.Hash >> 32), one.State, one.Length)))), StringComparer.Ordinal)],
            },
        };

        IndexState StateOf(StoreKey key) => SiblingSetCodec.TryDecode(Object(key), out SiblingSet set) ? IndexStates.Of(key, set) : IndexState.Damaged;
    }

    public void Receive(Message message)
    {
        switch (message)
        {
            case StoreReadRequest read when _damaged.Contains((read.Space, read.Key)):
                Send(read.ReplyTo, new StoreReadResponse(read.Ticket, StoreOutcome.Corrupt, default));
                break;
            case StoreReadRequest read when read.Refuses(Object(read.Key, read.Space).Length):
                Send(read.ReplyTo, StoreReadResponse.TooLarge(read.Ticket, Object(read.Key, read.Space).Length));
                break;
            case StoreReadRequest read:
                ColdPages.Remove(read.Key);
                Send(read.ReplyTo, new StoreReadResponse(read.Ticket, StoreOutcome.Done, Object(read.Key, read.Space)));
                break;
            case StoreWriteRequest { FreesSpace: false } write when IsFull:
                Send(write.ReplyTo, new StoreWriteResponse(write.Ticket, StoreOutcome.InsufficientStorage));
                break;
            case StoreWriteRequest write:
                Take(write, write.ReplyTo, write.Ticket);
                break;
            case StoreRemoveRequest remove:
                Take(remove, remove.ReplyTo, remove.Ticket);
                break;
            case StoreDueRequest due:
                List<StoreKey> keys = [.. _lives.Where(one => one.Value.DueMillis != 0 && one.Value.DueMillis <= due.NowMillis)
                    .Select(one => one.Key).Where(key => key.Hash >= due.FirstHash && key.Hash <= due.LastHash)];
                keys.ForEach(key => _lives.Remove(key));
                Send(due.ReplyTo, new StoreDueResponse(keys, 0, IsFull));
                break;
            case StoreRecordExamined examined:
                _lives[examined.Key] = examined.Life;
                break;
            case StoreScanRequest scan:
                Send(scan.ReplyTo, Scan(scan));
                break;
            case FactReadRequest read:
                Send(read.ReplyTo, new FactReadResponse(read.Ticket, Fact(read.Name)));
                break;
            case FactListRequest list:
                Send(list.ReplyTo, new FactListResponse([.. _facts.Keys.Where(name => name.StartsWith(list.Prefix, StringComparison.Ordinal)).Order(StringComparer.Ordinal)]));
                break;
            case FactWriteRequest write when WriteOutcome == StoreOutcome.ReadOnly:
                Send(write.ReplyTo, new FactWriteResponse(write.Ticket, IsDone: false));
                break;
            case FactWriteRequest write:
                Hold(write);
                break;
            case StoreReserveDotsRequest reserve:
                Send(reserve.ReplyTo, new StoreReserveDotsResponse(StoreOutcome.Done, WriterId, _nextDot, DotsPerBlock) { Session = Session });
                _nextDot += (ulong)DotsPerBlock;
                break;
        }
    }

    /// <summary>Completes the held writes in order.</summary>
    public void Release()
    {
        while (_held.TryDequeue(out Message? message))
        {
            if (message is FactWriteRequest fact)
                Write(fact);
            else if (message is StoreWriteRequest write)
                Write(write);
            else
                Remove((StoreRemoveRequest)message);
        }
    }

    private void Take(Message message, Address replyTo, ulong ticket)
    {
        if (WriteOutcome is StoreOutcome.Busy or StoreOutcome.ReadOnly)
        {
            Send(replyTo, new StoreWriteResponse(ticket, WriteOutcome));
            return;
        }

        Hold(message);
    }

    private void Hold(Message message)
    {
        _held.Enqueue(message);
        if (!Holds)
            Release();
    }

    private void Write(FactWriteRequest write)
    {
        if (WriteOutcome != StoreOutcome.Failed)
            _facts[write.Name] = write.Value;
        Send(write.ReplyTo, new FactWriteResponse(write.Ticket, WriteOutcome != StoreOutcome.Failed));
    }

    private void Write(StoreWriteRequest write)
    {
        if (WriteOutcome == StoreOutcome.Done)
        {
            _spaces[write.Space][write.Key] = write.WithoutPatch().Object;
            _damaged.Remove((write.Space, write.Key));
            if (write.Space == StoreSpace.Objects)
                (_lives[write.Key], _writtenAt[write.Key]) = (write.Life, world.Now);
            Writes++;
        }

        EndWrite(write.ReplyTo, write.Ticket, write.Number);
    }

    private void Remove(StoreRemoveRequest remove)
    {
        if (WriteOutcome == StoreOutcome.Done)
        {
            _spaces[remove.Space].Remove(remove.Key);
            _damaged.Remove((remove.Space, remove.Key));
            Removals++;
        }

        EndWrite(remove.ReplyTo, remove.Ticket, remove.Number);
    }

    // Each write is durable at once. Only those of a numbered sequence get a notice of that.
    private void EndWrite(Address replyTo, ulong ticket, ulong number)
    {
        Send(replyTo, new StoreWriteResponse(ticket, WriteOutcome));
        if (number != 0 && WriteOutcome == StoreOutcome.Done)
            Send(replyTo, new StoreSyncEnded(number, IsDone: true));
    }

    // In the order of the hash. The cursor is its upper 63 bits; keys that share them are in the same part.
    private StoreScanResponse Scan(StoreScanRequest scan)
    {
        List<StoreKey> keys = [.. _spaces[scan.Space].Keys
            .Where(key => key.Hash >= scan.FirstHash && key.Hash <= scan.LastHash && (long)(key.Hash >> 1) >= scan.Cursor)
            .OrderBy(key => key.Hash)];
        if (keys.Count <= KeysPerScan)
            return new StoreScanResponse(scan.Ticket, keys, -1);
        long next = (long)(keys[KeysPerScan].Hash >> 1);
        return new StoreScanResponse(scan.Ticket, keys.FindAll(key => (long)(key.Hash >> 1) < next), next);
    }

    private void Send(Address to, Message message) => world.Enqueue(new Address(node, ActorRole.Store, 0), to, message);
}
