using Akka.Actor;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Node.Events;
using AkkaKv.Storage;
using Address = AkkaKv.Core.Kernel.Address;

namespace AkkaKv.Persistence.Sql.Hints;

/// <summary>A node's hints in Akka.Persistence: what the actors of its partitions share. Safe for several threads.</summary>
/// <remarks>Each partition's records are also in memory, so the bound of all hints is one of memory, too.</remarks>
/// <param name="pendingBytesMax">The bytes that may wait for the database before writes are answered <c>Busy</c>.</param>
internal sealed class SqlHintStore(HintJournalPlan journal, int partitions, long pendingBytesMax, Action<NodeEvent> log)
{
    /// <summary>The same limit as that of the node's log.</summary>
    public const long DefaultPendingBytesMax = 64L << 20;

    private long _keys;
    private long _bytes;
    private long _pendingBytes;
    private IActorRef? _actor;
    private Action<Address, Message> _reply = static (_, _) => { };

    public HintJournalPlan Journal => journal;

    public int Partitions => partitions;

    public HintOutage Outage { get; } = new(log);

    /// <summary>Starts the partitions' actors; each reads its journal.</summary>
    /// <param name="reply">Sends to an actor of the node; from any thread, never refused.</param>
    /// <param name="failed">Called once, when an actor has failed and all are stopped.</param>
    public void Start(ActorSystem system, Action<Address, Message> reply, Action<Exception> failed)
    {
        _reply = reply;
        _actor = system.ActorOf(Props.Create(() => new SqlHintStoreActor(this, failed)), SqlHintStoreActor.Name);
    }

    /// <summary>Stops the actors. Requests that are not answered may be kept or not.</summary>
    public async Task StopAsync(TimeSpan timeout)
    {
        if (_actor is not null)
            await _actor.GracefulStop(timeout);
    }

    /// <summary>Takes a store message about hints.</summary>
    public void Submit(int partition, Message message) => _actor!.Tell(new SqlHintRequest(partition, message), ActorRefs.NoSender);

    public int PartitionOf(ulong hash) => new Token(hash).PartitionIn(partitions);

    /// <summary>The store's own status, with the hints of the database.</summary>
    public StoreStatus AddTo(StoreStatus status) =>
        status with { HintKeys = Interlocked.Read(ref _keys), HintLiveBytes = Interlocked.Read(ref _bytes) };

    /// <summary>Partitions whose journals have ended may try again.</summary>
    public void ReopenOthers() => _actor!.Tell(HintsReopenRequest.Instance, ActorRefs.NoSender);

    public void Reply(Address to, Message message) => _reply(to, message);

    /// <summary>Answers a read for which the record is unknown at present.</summary>
    public void RefuseRead(StoreReadRequest read) => Reply(read.ReplyTo, new StoreReadResponse(read.Ticket, StoreOutcome.Busy, default));

    /// <summary>Logs that the database had lost records that it acknowledged.</summary>
    public void WarnOfLoss(int partition, int lost, int returned) => log(new NodeEvent(
        NodeEventId.HintsLostByDatabase,
        NodeEventLevel.Warning,
        $"The hints' database has lost changes that it acknowledged, in partition {partition}: {lost} keys were missing or older, "
        + $"and {returned} removed keys were there again. The node writes them again. Check whether the database was "
        + "restored, or failed over to a copy that was behind."));

    public void Count(long keys, long bytes)
    {
        Interlocked.Add(ref _keys, keys);
        Interlocked.Add(ref _bytes, bytes);
    }

    /// <returns>False when too much waits for the database already.</returns>
    public bool TryReserve(long bytes)
    {
        if (Interlocked.Add(ref _pendingBytes, bytes) <= pendingBytesMax)
            return true;
        Interlocked.Add(ref _pendingBytes, -bytes);
        return false;
    }

    /// <summary>Reserves beyond the bound, for records that must be written.</summary>
    public void Reserve(long bytes) => Interlocked.Add(ref _pendingBytes, bytes);

    public void Release(long bytes) => Interlocked.Add(ref _pendingBytes, -bytes);
}
