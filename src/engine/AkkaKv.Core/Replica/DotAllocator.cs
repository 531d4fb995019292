using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Replica;

/// <summary>
/// Makes the dots of a partition from blocks of counters that the store reserved. The writer id changes whenever the partition
/// forgets what it wrote: before it is cleared, and before a record that cannot be read is replaced. The number of changes is
/// durable before anything is removed or replaced.
/// </summary>
/// <remarks>
/// An entry of a vector covers every smaller counter of its writer, so a writer must never forget what it wrote. A replica that
/// clears its partition forgets. With one writer id forever (seed 7003180 of the simulator):
/// 1. A change of members begins. A node that will own the partition writes a value with dot x-7; the old owner gets it too.
/// 2. The change is aborted, and the node clears the partition.
/// 3. The change begins again, and the node receives another write, concurrent with the first. It holds nothing yet, so its
///    object has seen {x-8}.
/// 4. The old owner merges it. {x-8} covers x-7, so an acknowledged value is lost that no write replaced.
/// Riak solves this in the same way for replicas that have lost a key (riak_kv issue 679): writer ids have epochs. Vectors grow
/// only for keys whose partition was lost and gained again, or had a damaged record.
/// </remarks>
internal sealed class DotAllocator
{
    // Each crash adds an early writer to the vectors of the keys that are written afterwards. A key with so many takes no further one.
    private const int EarlyWritersMax = 12;

    // The share of a writer does not count the values of this replica's other id, so these are few and small.
    private const int EarlyBytesMax = 16 << 10;

    // Ids are random. Below the rare one that is smaller than this, too few remain to keep sessions apart.
    private const ulong EarlyIdsMin = 1UL << 48;

    private readonly DotBlock _block = new();
    private readonly Queue<ReplicaPutRequest> _waiting = new();
    private readonly Queue<Action<IActorContext, bool>> _renewals = new();
    private DurableFact? _fact;
    private ulong _renewed;
    private ulong _store;
    private ulong _session;
    private bool _isEarlyRetired;
    private bool _isReserving;
    private bool _isUsed = true;

    public bool IsEmpty => _block.IsEmpty;

    /// <summary>Writes that wait for dots.</summary>
    public int Waiting => _waiting.Count;

    public Dot Peek() => _block.Peek();

    /// <summary>The next dot under the writer id whose writes may leave before their sync; null for other writes.</summary>
    /// <remarks>That id may forget a write, so a crash or a failed write ends it. See ADR 98.</remarks>
    public Dot? PeekEarly(SiblingSet held, ReplicaPutRequest put)
    {
        if (!put.MayLeaveEarly || _session == 0 || _isEarlyRetired || put.Content.Payload.Length > EarlyBytesMax
            || held.StoredPlain.Length > 1 || held.StoredEntries.Count > 0)
            return null;

        // Readers order the values of one millisecond by their dots. So the early id is the lower one, and never follows the other.
        ulong usual = Peek().Writer;
        if (held.StoredPlain is [var only] && only.Dot.Writer == usual && only.Content.WrittenAtMillis == put.Content.WrittenAtMillis)
            return null;
        Dot dot = Peek() with { Writer = unchecked(usual - (_session % Math.Max(usual, EarlyIdsMin))) };
        return held.Seen.HasRoomFor(dot.Writer, EarlyWritersMax) ? dot : null;
    }

    /// <summary>The store ends that id when it opens again.</summary>
    public void RetireEarlyWriter() => _isEarlyRetired = true;

    public Dot Take()
    {
        _isUsed = true;
        return _block.Take();
    }

    public ReplicaPutRequest Next() => _waiting.Dequeue();

    /// <summary>Holds a write until there are dots.</summary>
    public void Wait(IActorContext context, ReplicaPutRequest put)
    {
        _waiting.Enqueue(put);
        if (_isReserving)
            return;
        _isReserving = true;
        if (_fact is { IsLoaded: true })
            Reserve(context);
        else
            Read(context);
    }

    public void OnRead(IActorContext context, FactReadResponse done)
    {
        _fact!.OnRead(done);
        Invariant.Require(done.Value.Length is 0 or sizeof(ulong), "the number of renewals has 8 bytes", done.Value.Length);
        _renewed = done.Value.IsEmpty ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(done.Value.Span);
        if (_isReserving)
            Reserve(context);
        if (_renewals.Count > 0)
            Write(context);
    }

    /// <returns>True when there are dots now.</returns>
    public bool OnReserved(StoreReserveDotsResponse reserved)
    {
        _isReserving = false;
        if (reserved.Outcome != StoreOutcome.Done)
            return false;
        (_store, _session) = (reserved.WriterId, reserved.Session);
        _block.Refill(WriterId, reserved.First, reserved.Count);
        return true;
    }

    /// <summary>Changes the writer id unless no dot was made under the present one.</summary>
    /// <param name="then">
    /// Called when every later dot has a writer id that has written nothing yet, possibly before this method returns. The argument
    /// is false when the change could not be made durable.
    /// </param>
    public void Renew(IActorContext context, Action<IActorContext, bool> then)
    {
        if (!_isUsed)
        {
            then(context, true);
            return;
        }

        _renewals.Enqueue(then);
        if (_fact is { IsLoaded: true })
            Write(context);
        else
            Read(context);
    }

    public void OnWritten(IActorContext context, FactWriteResponse done)
    {
        bool isNew = _fact!.OnWritten(done);
        if (isNew)
        {
            _renewed++;
            _isUsed = false;
            _block.Rename(WriterId);
        }

        for (int left = _renewals.Count; left > 0; left--)
            _renewals.Dequeue()(context, isNew);
    }

    private ulong WriterId
    {
        get
        {
            if (_renewed == 0)
                return _store;
            Span<byte> bytes = stackalloc byte[sizeof(ulong)];
            BinaryPrimitives.WriteUInt64LittleEndian(bytes, _renewed);
            return StableHash.Of(bytes, _store);
        }
    }

    private void Read(IActorContext context)
    {
        if (_fact is not null)
            return;
        _fact = new DurableFact($"replica/cleared/{context.Self.Number}");
        _fact.Read(context);
    }

    private void Write(IActorContext context)
    {
        if (_fact!.IsWriting)
            return;
        byte[] bytes = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, _renewed + 1);
        _fact.Write(context, bytes);
    }

    private static void Reserve(IActorContext context) =>
        context.SendToStore(new StoreReserveDotsRequest(context.Self));
}
