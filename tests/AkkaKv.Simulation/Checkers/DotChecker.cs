using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Checkers;

/// <summary>
/// Promise 5: a dot names exactly one value, across restart, wipe and restore. Observes every dot when it is staged and
/// when it is announced, and records the operation that it names.
/// </summary>
internal sealed class DotChecker(SimWorld world) : IWorldObserver
{
    public const string Remembers = "a writer makes no dot after a crash has taken one that it had sent";

    private static readonly HashSet<Dot> NothingHidden = [];

    private readonly Dictionary<(Address, ulong), Asked> _asked = [];
    private readonly Dictionary<(NodeId, StoreKey), List<Asked>> _waiting = [];
    private readonly Dictionary<Dot, MadeDot> _made = [];
    private readonly Dictionary<Dot, Asked> _guessed = [];

    // The dots that have left their node before their sync had ended, and the writers that have died with such a dot.
    private readonly List<Asked> _early = [];
    private readonly HashSet<ulong> _ended = [];
    private readonly Dictionary<(Address, ulong), int> _readers = [];
    private readonly Dictionary<int, long> _forgotten = [];

    // For each read: the dots of tombstones and of values that expire.
    private readonly Dictionary<int, HashSet<Dot>> _told = [];

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        // An update has no single value that its dot could name.
        if (message is ReplicaPutRequest { Content.ContentType: not ContentTypes.Update } put
            && put.Key.Bucket is not (OrderedCalls.Bucket or MixedClients.Database or Bank.Bucket or Bank.Database))
        {
            var asked = new Asked(OwnOperation(operation, put.Key), put, to.Node, MillisOf(process.Node));
            _asked[QuorumOf(put.ReplyTo, put.Ticket)] = asked;
            if (!_waiting.TryGetValue((to.Node, put.Key), out List<Asked>? waiting))
                _waiting.Add((to.Node, put.Key), waiting = []);
            waiting.Add(asked);
        }
        else if (message is ReplicaMergeRequest copy && _asked.TryGetValue(QuorumOf(from, copy.Ticket), out Asked? staged)
            && !staged.IsAnswered)
        {
            _early.Add(staged);
        }
        else if (message is ReplicaReadRequest read)
        {
            _readers[QuorumOf(read.ReplyTo, read.Ticket)] = OwnOperation(operation, read.Key);
        }
        else if (message is HintReadRequest hint)
        {
            _readers[QuorumOf(hint.ReplyTo, hint.Ticket)] = OwnOperation(operation, hint.Key);
        }
        else if (message is ReplicaReadResponse found && _readers.TryGetValue(QuorumOf(to, found.Ticket), out int reader))
        {
            NoteHidden(reader, found);
        }
        else if (message is ReplicaPutResponse done && _asked.TryGetValue(QuorumOf(to, done.Ticket), out Asked? asked))
        {
            _waiting[(asked.Node, asked.Put.Key)].Remove(asked);
            TakeBackGuess(done.Dot, asked);
            asked.IsAnswered = true;
            if (_ended.Contains(done.Dot.Writer))
                world.Fail(Remembers, $"{from} has made {done.Dot}");
            if (done.Outcome == ReplicaOutcome.Done && SiblingSetCodec.TryDecode(done.Object, out SiblingSet set))
                Note(done.Dot, MadeDot.Of(asked.Operation, set, asked.AtMillis));

            // The write was surely not stored, so the dot names nothing; another owner may store it under another dot.
            else if (done.Outcome is ReplicaOutcome.ReadOnly or ReplicaOutcome.Busy or ReplicaOutcome.InsufficientStorage
                && asked.Dot is { } refused)
                _made.Remove(refused);
        }
    }

    private int OwnOperation(int operation, StoreKey key) => world.Batched.GetValueOrDefault((operation, key), operation);

    private static (Address, ulong) QuorumOf(Address coordinator, ulong ticket) => (coordinator, QuorumCoordinator.PlaceOf(ticket));

    // Two deletes of one key at the same time cannot be told apart until one of them is answered.
    private void TakeBackGuess(Dot dot, Asked asked)
    {
        if (!_guessed.Remove(dot, out Asked? other) || other.Operation == asked.Operation || !other.IsTwinOf(asked))
            return;
        _made.Remove(dot);
        other.Dot = null;
        _waiting[(other.Node, other.Put.Key)].Add(other);
    }

    /// <summary>
    /// A set is handed to a store: its new dots belong to the writes pending there. From now on they may appear,
    /// whether or not a client receives a response.
    /// </summary>
    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        if (write.Space != StoreSpace.Objects || !_waiting.TryGetValue((node.Id, write.Key), out List<Asked>? waiting) || waiting.Count == 0
            || !SiblingSetCodec.TryDecode(write.Object, out SiblingSet set))
            return;
        foreach (VersionedValue value in set.Values)
        {
            int at = _made.ContainsKey(value.Dot) ? -1 : waiting.FindIndex(asked => asked.IsFor(value.Content, set));
            if (at < 0)
                continue;

            // The replica applied the write between these two times, and a clock may be set back meanwhile.
            long atMillis = Math.Max(waiting[at].AtMillis, MillisOf(node));
            _made.Add(value.Dot, MadeDot.Of(waiting[at].Operation, set, atMillis));
            waiting[at].Dot = value.Dot;
            if (value.Content.IsTombstone)
                _guessed[value.Dot] = waiting[at];
            waiting.RemoveAt(at);
        }
    }

    /// <summary>A replica is about to forget a key for good: it may forget the tombstones and expired values that it held.</summary>
    public void RemovalStaged(SimNode node, NodeStore store, StoreRemoveRequest removal)
    {
        if (removal.Space == StoreSpace.Objects)
            Forgotten(node, removal.Key, store.Look(removal.Key).Object);
    }

    private void Forgotten(SimNode node, StoreKey key, ReadOnlyMemory<byte> held)
    {
        // A node that no longer owns the key clears it, which does not affect the owners.
        if (world.Shape.Changes && !world.Ring.OwnsInEitherHalf(node.Id, world.Ring.PartitionOf(key)))
            return;
        if (!SiblingSetCodec.TryDecode(held, out SiblingSet set))
            return;
        long now = MillisOf(node);
        foreach (VersionedValue value in set.Values)
        {
            if (!value.Content.IsVisibleAt(now) && OperationOf(value.Dot) is > 0 and int operation)
                _forgotten.TryAdd(operation, world.Now);
        }
    }

    /// <summary>The writes whose values a marker has replaced. They stay hidden if the clocks go back.</summary>
    public HashSet<int> Marked { get; } = [];

    public void NoteMarker(Dot dot)
    {
        if (OperationOf(dot) is > 0 and int operation && Marked.Add(operation))
            _forgotten.TryAdd(operation, world.Now);
    }

    /// <summary>The writes that some replica reaped, with the time of the first.</summary>
    public IReadOnlyDictionary<int, long> AllForgotten => _forgotten;

    /// <summary>A process died; the writes that it had not staged died with it.</summary>
    public void ProcessDied(SimNode node)
    {
        foreach (Asked lost in _early.Where(one => one.Node == node.Id && one is { IsAnswered: false, Dot: not null }))
            _ended.Add(lost.Dot!.Value.Writer);
        _early.RemoveAll(one => one.Node == node.Id);
        foreach (((NodeId Node, StoreKey Key) place, List<Asked> waiting) in _waiting)
        {
            if (place.Node == node.Id)
                waiting.Clear();
        }
    }

    public void ValueShown(Dot dot, int operation)
    {
        if (_made.TryGetValue(dot, out MadeDot? known))
            RequireSame(dot, known.Operation, operation);
        else
            _made.Add(dot, new MadeDot(operation, null, [], 0));
    }

    /// <summary>The operation that a dot names; 0 for one that was never staged.</summary>
    public int OperationOf(Dot dot) => _made.TryGetValue(dot, out MadeDot? made) ? made.Operation : 0;

    /// <summary>
    /// Dots that replicas reported to a read and that clients do not see: tombstones and expired values. Unordered.
    /// </summary>
    public IReadOnlySet<Dot> HiddenFor(int read) => _told.TryGetValue(read, out HashSet<Dot>? dots) ? dots : NothingHidden;

    /// <summary>Every dot; unordered.</summary>
    public IReadOnlyDictionary<Dot, MadeDot> All => _made;

    private void NoteHidden(int reader, ReplicaReadResponse found)
    {
        if (!SiblingSetCodec.TryDecode(found.Object, out SiblingSet set))
            return;
        foreach (VersionedValue value in set.Values)
        {
            if (!value.Content.IsTombstone && value.Content.ExpiresAtMillis == 0)
                continue;
            if (!_told.TryGetValue(reader, out HashSet<Dot>? dots))
                _told.Add(reader, dots = []);
            dots.Add(value.Dot);
        }
    }

    private void Note(Dot dot, MadeDot made)
    {
        if (!_made.TryAdd(dot, made))
            RequireSame(dot, _made[dot].Operation, made.Operation);
    }

    private static long MillisOf(SimNode node) => node.ClusterNow.ToUnixTimeMilliseconds();

    private void RequireSame(Dot dot, int known, int found)
    {
        if (known != found)
            world.Fail("a dot names exactly one value", $"dot {dot} names the value of operation {known}, and that of operation {found}");
    }

    private sealed record Asked(int Operation, ReplicaPutRequest Put, NodeId Node, long AtMillis)
    {
        /// <summary>The dot that its replica has staged for it; null before that.</summary>
        public Dot? Dot { get; set; }

        public bool IsAnswered { get; set; }

        public bool IsTwinOf(Asked other) =>
            Node == other.Node && Put.Key.Equals(other.Put.Key) && Put.Content.IsTombstone && other.Put.Content.IsTombstone
            && Put.Content.WrittenAtMillis == other.Put.Content.WrittenAtMillis;

        public bool IsFor(ValueContent content, SiblingSet set)
        {
            if (content is { IsTombstone: true, ExpiresAtMillis: not 0 })
                return false;
            if (!content.IsTombstone)
                return PayloadCodec.OperationOf(content.Payload) == Operation;

            // A tombstone has no payload that identifies it: it is identified by its time and by the writes that its
            // context replaces.
            if (!Put.Content.IsTombstone || Put.Content.WrittenAtMillis != content.WrittenAtMillis || !set.Seen.Covers(Put.Context))
                return false;
            return !set.Values.ToArray().Any(value => Put.Context.Covers(value.Dot));
        }
    }
}
