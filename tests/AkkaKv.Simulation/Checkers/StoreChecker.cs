using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;
using AkkaKv.Storage;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 13: killed, torn or without power at any write, a store opens again, holds what it acknowledged, and never
/// serves what was not written or what was removed. The model of every node's store is a dictionary.
/// </summary>
internal sealed class StoreChecker(SimWorld world) : IWorldObserver
{
    private const string Promise = "a store holds what it acknowledged, through any crash, and serves nothing else";

    private readonly Twin[] _twins = Array.ConvertAll(world.Nodes, static _ => new Twin());
    private readonly Dictionary<(Address, ulong), Place> _underWay = [];

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write) =>
        Stage(node, store, new Place(write.Space, write.Key), new(write.Object, write.Ticket, write.ReplyTo, write.Sync, write.Number));

    /// <summary>An object that was removed reads as nothing.</summary>
    public void RemovalStaged(SimNode node, NodeStore store, StoreRemoveRequest remove) =>
        Stage(node, store, new Place(remove.Space, remove.Key), new(default, remove.Ticket, remove.ReplyTo, remove.Sync, remove.Number));

    public void SequenceSynced(SimNode node, ulong number) => _twins[node.Index].Synced = Math.Max(_twins[node.Index].Synced, number);

    public void PowerLost(SimNode node) => _twins[node.Index].HasLostPower = true;

    public void DataLost(SimNode node) => _twins[node.Index] = new Twin { MayHoldMore = true };

    /// <summary>A store was opened: every acknowledged write must be there, and no removed key.</summary>
    public void StoreOpened(SimNode node, NodeStore store)
    {
        Twin twin = _twins[node.Index];
        HashSet<Place> told = Scanned(node, store, twin);
        foreach ((Place place, Expected expected) in twin.Known)
        {
            StoreReadResponse found = store.Look(place.Key, place.Space);
            if (found.Outcome == StoreOutcome.Corrupt && node.IsRotten)
                continue;
            bool isAllowed = expected.Allows(found.Object) || (twin.HasLostPower && expected.WasBeforeUnsynced(found.Object, twin.Synced));
            if (found.Outcome != StoreOutcome.Done || !isAllowed)
                Fail(node, place, found, "after it was opened");
            if (!found.Object.IsEmpty && !told.Contains(place))
                world.Fail(Promise, $"the store of {node.Id} holds {place}, but no scan returns it");
            expected.Settle(found.Object);
        }

        (twin.Synced, twin.HasLostPower) = (0, false);
    }

    /// <summary>Compares what a running store serves with the model.</summary>
    public void ReadAnswered(SimNode node, StoreReadRequest read, StoreReadResponse found)
    {
        if (found.Outcome == StoreOutcome.Corrupt && node.IsRotten)
            return;
        var place = new Place(read.Space, read.Key);
        if (_twins[node.Index].Known.TryGetValue(place, out Expected? expected)
            && !expected.Explains(read, found))
            Fail(node, place, found, "while it ran");
    }

    private void Stage(SimNode node, NodeStore store, Place place, in Change change)
    {
        Twin twin = _twins[node.Index];
        if (!twin.Known.TryGetValue(place, out Expected? expected))
        {
            twin.Known.Add(place, expected = new Expected());

            // Not empty where the model had to forget what the store may still hold.
            expected.Settle(store.Look(place.Key, place.Space).Object);
        }

        expected.UnderWay.Add(change);
        _underWay[(change.ReplyTo, change.Ticket)] = place;
    }

    public void WriteAnswered(SimNode node, Address to, StoreWriteResponse done)
    {
        if (!_underWay.Remove((to, done.Ticket), out Place place) || !_twins[node.Index].Known.TryGetValue(place, out Expected? expected))
            return;
        int at = expected.UnderWay.FindIndex(change => change.Ticket == done.Ticket && change.ReplyTo == to);
        if (at >= 0)
            expected.Complete(at, done.Outcome, _twins[node.Index].Synced);
    }

    // The keys that the scans of both spaces return: each once, and none that was never written.
    private HashSet<Place> Scanned(SimNode node, NodeStore store, Twin twin)
    {
        var told = new HashSet<Place>();
        foreach (StoreSpace space in Enum.GetValues<StoreSpace>())
        {
            foreach (StoreKey key in store.KeysOf(space))
            {
                var place = new Place(space, key);
                if (!told.Add(place))
                    world.Fail(Promise, $"a scan of the store of {node.Id} returns {place} twice");
                if (!twin.MayHoldMore && !twin.Known.ContainsKey(place))
                    world.Fail(Promise, $"a scan of the store of {node.Id} returns {place}, which was never written");
            }
        }

        return told;
    }

    private void Fail(SimNode node, Place place, StoreReadResponse found, string when) =>
        world.Fail(
            Promise,
            $"the store of {node.Id} answers {found.Outcome} with {found.Object.Length} bytes for {place} {when}, "
            + "which is not what it acknowledged last");

    private readonly record struct Place(StoreSpace Space, StoreKey Key)
    {
        public override string ToString() => $"{Key} of {Space}";
    }

    /// <summary>A write; a removal has an empty object.</summary>
    private readonly record struct Change(ReadOnlyMemory<byte> Object, ulong Ticket, Address ReplyTo, SyncNeed Sync, ulong Number);

    private sealed class Twin
    {
        /// <summary>In the order of the first write, because the order of a plain dictionary is not deterministic.</summary>
        public OrderedDictionary<Place, Expected> Known { get; } = [];

        /// <summary>The store may hold data that the model had to forget.</summary>
        public bool MayHoldMore { get; init; }

        /// <summary>The number up to which the last process has synced its sequence.</summary>
        public ulong Synced { get; set; }

        /// <summary>The power has failed since the store was last opened.</summary>
        public bool HasLostPower { get; set; }
    }

    /// <summary>The values that a key may hold: the last acknowledged one, or one of those written later.</summary>
    private sealed class Expected
    {
        // The store refuses a read by the size of its record, which includes the padding and the envelope of the encryption.
        private const int RecordSlackBytesMax = 7 + 44;

        private readonly List<ReadOnlyMemory<byte>> _unsure = [];

        // What each acknowledged write without a sync has replaced, and the number of that write; 0 for one outside of the sequence.
        private readonly List<(ReadOnlyMemory<byte> Object, ulong Number)> _replaced = [];
        private ReadOnlyMemory<byte> _sure;

        public List<Change> UnderWay { get; } = [];

        public void Complete(int at, StoreOutcome outcome, ulong synced)
        {
            Change change = UnderWay[at];
            UnderWay.RemoveAt(at);
            if (outcome == StoreOutcome.Done)
            {
                _replaced.RemoveAll(one => change.Sync != SyncNeed.Later || (one.Number != 0 && one.Number <= synced));
                if (change.Sync == SyncNeed.Later)
                    _replaced.Add((_sure, change.Number));
                _sure = change.Object;
                _unsure.Clear();
            }
            else if (outcome == StoreOutcome.Failed)
            {
                _unsure.Add(change.Object);
            }
        }

        public bool IsNow(ReadOnlyMemory<byte> found) => found.Span.SequenceEqual(_sure.Span);

        public bool Explains(StoreReadRequest read, StoreReadResponse found) => found.Outcome == StoreOutcome.ObjectTooLarge
            ? read.Refuses(found.ObjectBytes) && found.ObjectBytes - _sure.Length is >= 0 and <= RecordSlackBytesMax
            : found.Outcome == StoreOutcome.Done && IsNow(found.Object) && !read.Refuses(_sure.Length);

        public bool Allows(ReadOnlyMemory<byte> found) =>
            IsNow(found)
            || _unsure.Exists(candidate => candidate.Span.SequenceEqual(found.Span))
            || UnderWay.Exists(change => change.Object.Span.SequenceEqual(found.Span));

        public bool WasBeforeUnsynced(ReadOnlyMemory<byte> found, ulong synced) =>
            _replaced.Exists(one => (one.Number == 0 || one.Number > synced) && one.Object.Span.SequenceEqual(found.Span));

        public void Settle(ReadOnlyMemory<byte> found)
        {
            _sure = found.ToArray();
            _unsure.Clear();
            _replaced.Clear();
            UnderWay.Clear();
        }
    }
}
