using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Ids;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 12. Checks every response of an id generator as it is sent, whether or not it arrives: ids are unique in the
/// whole cluster and increase for each data directory, until it exchanges its worker number; none is issued without a
/// grant of its worker number at its timestamp, or by a process that the members have not confirmed, and none exceeds the
/// mark in the store. Clients report what they received.
/// </summary>
internal sealed class IdChecker(SimWorld world, LeaseTimeline leases) : IWorldObserver
{
    public const string Unique = "no unique id is issued twice";
    public const string Increasing = "the unique ids of one data directory strictly increase";
    public const string Granted = "no unique id is issued without a grant of its worker number at its timestamp";
    public const string Confirmed = "no unique id is issued by a process that the members have not confirmed";
    public const string Durable = "no unique id exceeds the durable mark";
    public const string Delivered = "a client receives the unique ids that were issued for it";

    private readonly Dictionary<(ulong Store, ulong Maker), long> _last = [];
    private readonly Dictionary<NodeLifecycle, ulong> _processes = [];
    private readonly Dictionary<ulong, IdRanges> _made = [];
    private readonly Dictionary<ulong, IdRanges> _received = [];

    private IdShape Shape => world.Shape.Ids!;

    public void MessageSent(NodeLifecycle life, Address from, Address to, Message message, int operation)
    {
        if (message is TopologyPollResponse { Workers: { } need })
            _processes[life] = need.Process;
        if (message is not IdsResponse told || from.Role != ActorRole.Ids || from == IdAddresses.TicketGateway(from.Node))
            return;
        foreach (IdRange range in told.Ranges)
        {
            world.Trace.Mark(world.Now, life.Node.Index, 3, (ulong)range.First);
            Take(life, from, range);
            if (from == IdAddresses.Snowflake(from.Node))
                TakeSnowflake(life, range);
        }
    }

    /// <summary>A store was opened: its mark must be at or beyond every id that was ever issued with it.</summary>
    public void StoreOpened(SimNode node, NodeStore store)
    {
        if (world.Shape.Ids is null || node.IsRotten || node.IsReset)
            return;
        if (_last.TryGetValue((node.StoreId, IdAddresses.Snowflake(node.Id).Number), out long last) && MillisOf(last) > MarkOf(store)
            && !IsGivenUp(node.StoreId, last))
            world.Fail(
                Durable, $"{node.Id} issued ids up to {MillisOf(last)}, but its store was opened with the mark at {MarkOf(store)}");
    }

    public void IdsReceived(SimNode node, ulong maker, int count, IReadOnlyList<IdRange> ranges)
    {
        if (ranges.Sum(static range => (long)range.Count) != count)
            world.Fail(Delivered, $"{node.Id} was asked for {count} ids and returned {string.Join(", ", ranges)}");
        ulong kind = KindOf(maker);
        foreach (IdRange range in ranges)
        {
            foreach ((long first, long last) in PiecesOf(range))
            {
                if (!Of(_made, kind).Holds(first, last))
                    world.Fail(Delivered, $"{node.Id} returned {range}, which was never issued");
                if (Of(_received, kind).Add(first, last) is { } twice)
                    world.Fail(Unique, $"two clients received {twice}; the second from {node.Id}");
            }
        }
    }

    public void ClusterRestarted()
    {
        if (world.Shape.Ids is { IsByHand: true })
            return;
        _last.Clear();
        _made.Clear();
        _received.Clear();
    }

    private void Take(NodeLifecycle life, Address from, IdRange range)
    {
        foreach ((long first, long last) in PiecesOf(range))
        {
            if (Of(_made, KindOf(from.Number)).Add(first, last) is { } twice)
                world.Fail(Unique, $"{life.Node.Id} issued {twice} again");
        }

        (ulong, ulong) maker = (life.Node.StoreId, from.Number);
        bool isSnowflake = from == IdAddresses.Snowflake(from.Node);
        if (_last.TryGetValue(maker, out long newest) && range.First <= newest && !(isSnowflake && IsGivenUp(life.Node.StoreId, newest)))
            world.Fail(Increasing, $"{life.Node.Id} issued {range.First} after {newest}, in the directory {life.Node.StoreId:x16}");
        _last[maker] = range.Last;
    }

    private void TakeSnowflake(NodeLifecycle life, IdRange range)
    {
        long millis = MillisOf(range.First);
        int worker = WorkerOf(range.First);
        if (MillisOf(range.Last) != millis || WorkerOf(range.Last) != worker || range.Step != 1)
            world.Fail(Granted, $"{life.Node.Id} issued {range}, which spans several milliseconds or workers");
        // A node may use a lease once it has stored it, before it enters or announces that epoch.
        bool isKnown = WhyNotGranted(life.Node, worker, millis) is null && UnconfirmedProcess(life, worker) is null;
        if (!isKnown && StoredConfiguration.Of(life.Store) is { } stored)
            world.Line.Note(stored);
        if (WhyNotGranted(life.Node, worker, millis) is { } why)
            world.Fail(
                Granted, $"{life.Node.Id} issued an id of {millis} as worker {worker} in the directory {life.Node.StoreId:x16}; {why}");
        if (UnconfirmedProcess(life, worker) is { } process)
            world.Fail(Confirmed, $"{life.Node.Id} issued {range} as worker {worker} before its process {process:x} was confirmed");
        if (millis > MarkOf(life.Store))
            world.Fail(Durable, $"{life.Node.Id} issued an id of {millis} with the mark at {MarkOf(life.Store)}");
    }

    private ulong? UnconfirmedProcess(NodeLifecycle life, int worker) =>
        !Shape.IsByHand && _processes.TryGetValue(life, out ulong process) && !leases.IsConfirmed(worker, life.Node.StoreId, process)
            ? process
            : null;

    private bool IsGivenUp(ulong storeId, long id) => leases.IsGivenUp(WorkerOf(id), storeId, MillisOf(id));

    private string? WhyNotGranted(SimNode node, int worker, long millis)
    {
        // A manually assigned number has no end.
        if (Shape.IsByHand)
            return world.Workers.IsAssigned(node.StoreId, worker) ? null : "another number was assigned to it";
        return leases.Covers(worker, node.Id, node.StoreId, millis) ? null : "no configuration leases it the number for that time";
    }

    /// <summary>The mark in a store, in milliseconds since 1970; the smallest number when there is none.</summary>
    public static long MarkOf(NodeStore store) =>
        store.Log.TryReadFact(IdActor.FactName, out ReadOnlyMemory<byte> bytes) && SnowflakeMark.TryDecode(bytes, out SnowflakeMark? mark)
            ? mark!.MarkUnixMillis
            : long.MinValue;

    // Decoded here independently of the product.
    private long MillisOf(long id) =>
        Shape.Layout.EpochUnixMillis + (id >> (Shape.Layout.DatacenterBits + Shape.Layout.MachineBits + Shape.Layout.SequenceBits));

    private int WorkerOf(long id) =>
        (int)((id >> Shape.Layout.SequenceBits) & ((1L << (Shape.Layout.DatacenterBits + Shape.Layout.MachineBits)) - 1));

    // Tickets are issued at one address and requested at another.
    private static ulong KindOf(ulong maker) =>
        maker == IdAddresses.TicketGateway(default).Number ? IdAddresses.Tickets(default).Number : maker;

    private static IEnumerable<(long First, long Last)> PiecesOf(IdRange range) => range.Step == 1
        ? [(range.First, range.Last)]
        : Enumerable.Range(0, range.Count).Select(at => range.First + (at * range.Step)).Select(static id => (id, id));

    private static IdRanges Of(Dictionary<ulong, IdRanges> ranges, ulong kind)
    {
        if (!ranges.TryGetValue(kind, out IdRanges? found))
            ranges.Add(kind, found = new IdRanges());
        return found;
    }
}
