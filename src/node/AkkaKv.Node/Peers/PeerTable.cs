using System.Collections.Frozen;
using System.Collections.Immutable;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Node.Options;
using AkkaKv.Wire.Codec;
using AkkaKv.Wire.Handshake;

namespace AkkaKv.Node.Peers;

/// <summary>
/// The links to all peers: an immutable map that is replaced as a whole when the members change, so that the loops look
/// up a peer without a lock. Only one writer at a time.
/// </summary>
internal sealed class PeerTable
{
    private const int Version = Hello.ProtocolVersion;

    private readonly UnsentBytes[] _unsent = [.. Enumerable.Range(0, PeerLink.Classes).Select(static _ => new UnsentBytes())];
    private volatile FrozenDictionary<string, PeerLink> _byName = FrozenDictionary<string, PeerLink>.Empty;
    private readonly Lock _answersLock = new();

    // For each peer: whether its last answer was that this node is no member.
    private readonly Dictionary<string, bool> _disowns = new(StringComparer.Ordinal);
    private bool _isRemoved;
    private ulong _successorId;

    /// <summary>By name.</summary>
    public IReadOnlyList<PeerLink> Links => [.. _byName.Values.OrderBy(link => link.Node.Name, StringComparer.Ordinal)];

    /// <summary>The number of this process. It is sent to peers.</summary>
    public ulong Process { get; init; }

    /// <summary>0 while unknown.</summary>
    public ulong ClusterId
    {
        get => Volatile.Read(ref field);
        set => Volatile.Write(ref field, value);
    }

    /// <summary>The cluster was founded again without this node. It connects to no peer, so former members form no quorum.</summary>
    public bool IsShutOut => ClusterLineage.Succeeds(Volatile.Read(ref _successorId), ClusterId);

    /// <summary>The first message of this node on a connection.</summary>
    public Hello HelloTo(string peer, MessageClass group, RuntimeOptions options) =>
        new(Version, Version, options.Cluster, options.Self.Name, peer, options.RingPartitions, group, ClusterId)
        {
            Process = Process,
        };

    /// <summary>Takes the cluster id of a node that has answered at a member's address.</summary>
    public void Met(ulong clusterId)
    {
        if (IsShutOut || !ClusterLineage.Succeeds(clusterId, ClusterId))
            return;
        Volatile.Write(ref _successorId, clusterId);
        foreach (PeerLink link in Links)
            link.MoveTo(link.Endpoint.Host, link.Endpoint.Port);
    }

    /// <summary>Takes a peer's answer to this node's handshake. A single peer may only be behind, so most peers must agree.</summary>
    /// <remarks>For a founder that knows no founding, one is enough: its other peers may be late founders too.</remarks>
    /// <param name="changed">Gets whether this node counts as removed, when that changes.</param>
    public void Answered(string peer, bool disowns, Action<bool> changed)
    {
        lock (_answersLock)
        {
            _disowns[peer] = disowns;
            foreach (string former in _disowns.Keys.Except(Names).ToArray())
                _disowns.Remove(former);
            int disowning = _disowns.Count(static one => one.Value);
            bool isRemoved = IsShutOut || 2 * disowning > Names.Length || (ClusterId == 0 && disowning > 0);
            if (isRemoved != _isRemoved)
                changed(_isRemoved = isRemoved);
        }
    }

    public UnsentBytes UnsentOf(MessageClass group) => _unsent[(int)group];

    public ImmutableArray<string> Names => _byName.Keys;

    public PeerLink? Find(NodeId node) => _byName.TryGetValue(node.Name, out PeerLink? link) ? link : null;

    public void Replace(IEnumerable<PeerLink> links) => _byName = links.ToFrozenDictionary(link => link.Node.Name, StringComparer.Ordinal);
}

/// <summary>
/// The messages of one loop to peers in one turn. Remembers the connections that it used, so that each is flushed once.
/// </summary>
/// <remarks>
/// The marks are stored by the link's number, which is never reused. A link that is closed within a turn is flushed in
/// vain, and its successor has its own marks. They take three bytes for each link that the node ever made.
/// </remarks>
internal sealed class PeerTurn(PeerTable peers)
{
    private readonly List<(PeerLink Link, int Class)> _touched = [];
    private bool[] _isTouched = [];

    /// <summary>Adds a message to its connection's batch.</summary>
    /// <returns>False when the node is not a member.</returns>
    public bool TrySend(Address to, Message message)
    {
        PeerLink? link = peers.Find(to.Node);
        if (link is null)
            return false;
        int group = (int)link.Add(to.Role, to.Number, message);
        int place = (link.Index * PeerLink.Classes) + group;
        if (place >= _isTouched.Length)
            Array.Resize(ref _isTouched, Math.Max(2 * _isTouched.Length, place + PeerLink.Classes));
        if (!_isTouched[place])
        {
            _isTouched[place] = true;
            _touched.Add((link, group));
        }

        return true;
    }

    public void Flush()
    {
        foreach ((PeerLink link, int group) in _touched)
        {
            _isTouched[(link.Index * PeerLink.Classes) + group] = false;
            link.Flush((MessageClass)group);
        }

        _touched.Clear();
    }
}
