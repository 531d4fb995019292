using System.Numerics;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Membership;

/// <summary>
/// Every member's newest heartbeat, and the order in which to send them. Invariants: an entry only moves forward; each
/// member is in exactly one list: new incarnations, entries sent n times since they moved, or the rest.
/// </summary>
/// <remarks>
/// An entry loses priority each time it is sent, and each time a peer sends the same entry back. Source: Demers et al.,
/// "Epidemic algorithms for replicated database maintenance", 1987, section 1.4
/// (rumor mongering, with counters and feedback).
/// </remarks>
public sealed class GossipTable
{
    /// <summary>Bytes of a message besides its entries: envelope, timestamps, lengths; rounded up.</summary>
    public const int HeaderBytes = 32;

    // A digest reserves 1/RestPart of its bytes for the members that were not sent for longest.
    private const int RestPart = 8;

    // Used when a message can't hold all members. With more, old news displaces new; with fewer, news does not reach all members.
    private const int TransmissionsMax = 4;

    // The lists of the order: new incarnations, least recently sent first; then one list per number of transmissions since
    // the entry moved, newest first; then the rest, least recently sent last.
    private const int Rare = 0;
    private const int Fresh = 1;
    private const int Rest = Fresh + TransmissionsMax;

    private readonly Dictionary<uint, int> _indexes = [];
    private readonly GossipEntry[] _entries;
    private readonly int _self;
    private readonly int _bytesMax;

    private readonly MemberLists _order;
    private readonly int[] _rareTransmissions;
    private readonly int _rareTransmissionsMax;
    private readonly List<int> _doubtful = [];
    private int _nextDoubtful;

    private readonly long[] _chosenIn;
    private readonly List<GossipEntry> _chosen = [];
    private long _selection;
    private int _bytesLeft;

    /// <param name="known">The table of the previous members, whose entries are kept for members that remain; null at the start.</param>
    /// <exception cref="InvariantException">When two members' names have the same hash.</exception>
    public GossipTable(IReadOnlyList<NodeId> members, NodeId self, int bytesMax, GossipTable? known = null)
    {
        int count = members.Count;
        _bytesMax = bytesMax - HeaderBytes;
        _entries = new GossipEntry[count];
        _order = new MemberLists(count, Rest + 1, Rest);
        _chosenIn = new long[count];
        _rareTransmissions = new int[count];

        // Enough transmissions to reach all members with near certainty. Source: Das, Gupta and Motivala, SWIM, 2002, section 4.1.
        _rareTransmissionsMax = 3 * (1 + BitOperations.Log2((uint)count));
        _self = -1;
        for (int i = 0; i < count; i++)
        {
            uint hash = GossipEntry.HashOf(members[i]);
            bool isNew = _indexes.TryAdd(hash, i);
            Invariant.Require(
                isNew, "the members' names have different 32-bit hashes: rename one of the two", (members[_indexes[hash]], members[i]));
            _entries[i] = new GossipEntry(hash, 0, 0);
            _self = members[i] == self ? i : _self;
        }

        Invariant.Require(_self >= 0, "a node is a member of its own table", self);
        _entries[_self] = _entries[_self] with { Incarnation = 1, Counter = 1 };
        if (known is not null)
            Keep(known);
    }

    public GossipEntry Self => _entries[_self];

    public int Count => _entries.Length;

    public GossipEntry this[int member] => _entries[member];

    /// <summary>The number of entries of usual size that fit into one message.</summary>
    public static int EntriesPerMessage(int bytesMax) => (bytesMax - HeaderBytes) / 8;

    /// <summary>The member's index in the list of members; −1 for an unknown hash.</summary>
    public int IndexOf(uint member) => _indexes.GetValueOrDefault(member, -1);

    /// <summary>Increments this node's own heartbeat counter.</summary>
    public void Beat() => _entries[_self] = Self with { Counter = Math.Min(Self.Counter + 1, GossipEntry.CounterMax) };

    /// <summary>
    /// Merges an entry from a peer. An entry of this node that is newer than its own comes from an earlier process or from a faulty
    /// peer: then this process takes the next incarnation, so that peers accept its heartbeats. Compare SWIM's refutation, section
    /// 4.2.
    /// </summary>
    public GossipNews Merge(GossipEntry received)
    {
        int index = IndexOf(received.Member);
        if (index < 0 || !received.IsBelievable)
            return GossipNews.None;
        GossipEntry known = _entries[index];
        if (received == known)
            CountTransmission(index);
        if (!received.IsNewerThan(known))
            return GossipNews.None;
        if (index == _self)
            received = Self with { Incarnation = received.NextIncarnation };
        _entries[index] = received;
        Reorder(index, known);
        if (index == _self)
            return GossipNews.OfSelf;
        return received.Incarnation != known.Incarnation ? GossipNews.Incarnation : GossipNews.Heartbeat;
    }

    /// <summary>
    /// Sets the members that digests include with priority until the next call: members that are close to being suspected.
    /// </summary>
    public void Doubt(IReadOnlyList<int> members)
    {
        _doubtful.Clear();
        _doubtful.AddRange(members);
    }

    /// <summary>
    /// The entries to send, which also request newer ones: this node; new incarnations; doubtful members; entries that were
    /// sent least often, newest first; and in the remaining bytes, at least an eighth, the least recently sent members.
    /// </summary>
    public GossipEntry[] Digest()
    {
        Begin();
        Choose(_self);
        ChooseAll(Rare, _bytesLeft / 2);
        ChooseDoubtful(_bytesLeft / 2);
        ChooseFresh(_bytesLeft / RestPart);
        ChooseRest();
        return [.. _chosen];
    }

    /// <summary>
    /// The response to a digest: entries that are newer here and, when the digest did not contain all members, those that it
    /// lacked, in the order of a digest. A delta is not answered, so it contains no doubtful members.
    /// </summary>
    public GossipEntry[] Delta(IReadOnlyList<GossipEntry> digest)
    {
        Begin();
        int named = 0;
        foreach (GossipEntry theirs in digest)
        {
            int index = IndexOf(theirs.Member);
            if (index < 0 || _chosenIn[index] == _selection)
                continue;
            named++;
            if (_entries[index].IsNewerThan(theirs))
                Choose(index);
            _chosenIn[index] = _selection;
        }

        if (named < Count)
        {
            Choose(_self);
            ChooseAll(Rare, _bytesLeft / 2);
            ChooseFresh(0);
        }

        return [.. _chosen];
    }

    // Copies each list from its back, so that the order of the other table is kept.
    private void Keep(GossipTable known)
    {
        for (int list = Rare; list <= Rest; list++)
        {
            for (int other = known._order.Last(list); other != MemberLists.None; other = known._order.Before(other))
            {
                int index = IndexOf(known[other].Member);
                if (index < 0 || known[other].Incarnation == 0)
                    continue;
                _entries[index] = known[other];
                _rareTransmissions[index] = known._rareTransmissions[other];
                _order.MoveToFront(index, list);
            }
        }
    }

    private void Begin()
    {
        _selection++;
        _chosen.Clear();
        _bytesLeft = _bytesMax;
    }

    // Entries sent least often first, newest first among those, until only bytesLeft bytes remain.
    private void ChooseFresh(int bytesLeft)
    {
        for (int list = Fresh; list < Rest; list++)
            ChooseAll(list, bytesLeft);
    }

    // A chosen entry moves to another list or to the back, so the walk ends at the entry that was last when it began.
    private void ChooseAll(int list, int bytesLeft)
    {
        int last = _order.Last(list);
        int index = _order.First(list);
        while (index != MemberLists.None && _bytesLeft > bytesLeft && Fits(index))
        {
            int next = index == last ? MemberLists.None : _order.After(index);
            if (Choose(index))
                CountTransmission(index);
            index = next;
        }
    }

    // In rotation, because a message may not hold all doubtful members.
    private void ChooseDoubtful(int bytesLeft)
    {
        for (int i = 0; i < _doubtful.Count && _bytesLeft > bytesLeft; i++)
        {
            _nextDoubtful = (_nextDoubtful + 1) % _doubtful.Count;
            Choose(_doubtful[_nextDoubtful]);
        }
    }

    private void ChooseRest()
    {
        int first = _order.First(Rest);
        int index = _order.Last(Rest);
        while (index != MemberLists.None && Fits(index))
        {
            int next = index == first ? MemberLists.None : _order.Before(index);
            if (Choose(index))
                _order.MoveToFront(index, Rest);
            index = next;
        }
    }

    private bool Choose(int index)
    {
        if (_chosenIn[index] == _selection || !Fits(index))
            return false;
        _chosenIn[index] = _selection;
        _chosen.Add(_entries[index]);
        _bytesLeft -= _entries[index].WireBytes;
        return true;
    }

    private bool Fits(int index) => _entries[index].WireBytes <= _bytesLeft;

    private void Reorder(int index, GossipEntry known)
    {
        // This node is in every message. A member's first entry is no event: at a start all entries are first ones.
        if (index == _self)
            return;
        if (known.Incarnation > 0 && _entries[index].Incarnation != known.Incarnation)
        {
            _rareTransmissions[index] = _rareTransmissionsMax;
            _order.MoveToFront(index, Rare);
        }
        else if (_order.ListOf(index) != Rare)
        {
            _order.MoveToFront(index, Fresh);
        }
    }

    private void CountTransmission(int index)
    {
        int list = _order.ListOf(index);
        if (list == Rare && --_rareTransmissions[index] > 0)
            _order.MoveToBack(index, Rare);
        else if (list < Rest)
            _order.MoveToFront(index, list == Rare ? Rest : list + 1);
    }
}

/// <summary>The effect of a received entry on the table.</summary>
public enum GossipNews
{
    /// <summary>None: known already, older, of an unknown member, or implausible.</summary>
    None,

    /// <summary>A newer counter of the same process.</summary>
    Heartbeat,

    /// <summary>A new process of the member, or its first entry.</summary>
    Incarnation,

    /// <summary>An entry of this node that is newer than its own; this process has taken the next incarnation.</summary>
    OfSelf,
}
