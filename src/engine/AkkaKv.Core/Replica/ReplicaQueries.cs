using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Replica;

/// <summary>Answers listings and counts from the index of one replica.</summary>
/// <remarks>
/// After a start the index knows only the names of its keys. A query that meets such keys waits while some of them are read, and then its
/// coordinator asks again. So each response shows progress, and a query examines only its own range.
/// </remarks>
internal sealed class ReplicaQueries(int partitions, Func<ulong> takeTicket)
{
    private const int WaitingMax = 64;

    private static readonly IndexPart Unexamined = new([], HasMore: true) { IsUnexamined = true };

    private readonly Dictionary<ulong, StoreKey> _reads = [];
    private readonly Queue<ReplicaScanRequest> _waiting = new();

    public bool Asked(StoreReadResponse done) => _reads.Count > 0 && _reads.ContainsKey(done.Ticket);

    public void Begin(IActorContext context, ReplicaScanRequest scan, Completeness completeness)
    {
        bool isHere = (ulong)new Token(scan.FirstHash).PartitionIn(partitions) == context.Self.Number;
        if (!isHere || _waiting.Count == WaitingMax)
        {
            context.Send(scan.ReplyTo, ReplicaScanResponse.Refused(scan.Ticket, isHere ? ReplicaOutcome.Busy : ReplicaOutcome.Corrupt));
            return;
        }

        IndexPart part = context.Store.Query(scan.Bucket, scan.FirstHash, scan.Query!);
        if (!part.IsUnexamined)
        {
            Answer(context, scan, part, completeness);
            return;
        }

        _waiting.Enqueue(scan);
        foreach (IndexedKey one in _reads.Count == 0 ? part.Keys : [])
        {
            ulong ticket = takeTicket();
            _reads.Add(ticket, one.Key);
            context.SendToStore(new StoreReadRequest(one.Key, ticket, context.Self));
        }
    }

    public void OnRead(IActorContext context, StoreReadResponse done)
    {
        _reads.Remove(done.Ticket, out StoreKey? key);
        IndexState state = done.Outcome == StoreOutcome.Done
            ? PageStore.Examine(context, key!, done.Object, set => IndexStates.Of(key!, set), IndexState.Damaged)
            : IndexState.Damaged;
        context.SendToStore(new StoreKeyDescribed(key!, state));
        while (_reads.Count == 0 && _waiting.TryDequeue(out ReplicaScanRequest? scan))
            Answer(context, scan, Unexamined, default);
    }

    private static void Answer(IActorContext context, ReplicaScanRequest scan, IndexPart part, Completeness completeness) => context.Send(
        scan.ReplyTo, new ReplicaScanResponse(scan.Ticket, ReplicaOutcome.Done, [], 0) { Part = part, Completeness = completeness });
}
