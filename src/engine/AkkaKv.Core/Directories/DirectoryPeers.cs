using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;

namespace AkkaKv.Core.Directories;

/// <summary>What this process knows of one peer.</summary>
internal sealed class DirectoryPeer(NodeId node)
{
    public NodeId Node => node;

    public bool IsConnected { get; set; }

    /// <summary>Its last one; null before the first.</summary>
    public DirectoryReport? Report { get; set; }

    /// <summary>The table in that report.</summary>
    public DirectoryTable Table { get; set; } = DirectoryTable.Empty;

    /// <summary>The report came after the last loss of the connection, so it is that of the running process.</summary>
    public bool IsFresh { get; set; }

    /// <summary>The host sends it all messages.</summary>
    public bool IsAdmitted { get; set; }

    /// <summary>Each admits the other, and membership counts it as connected.</summary>
    public bool IsLinked { get; set; }

    /// <summary>It gets a report at the end of this step.</summary>
    public bool IsDue { get; set; }

    /// <summary>That report asks for one in return.</summary>
    public bool IsPolled { get; set; }

    public bool HasAnswered => Report is not null;

    /// <summary>Whether it has reported any of these.</summary>
    public bool Has(DirectoryTraits traits) => Report is { } report && (report.Traits & traits) != DirectoryTraits.None;
}

/// <summary>Keeps a peer apart from the node's other actors until it has reported what it remembers of this node's directory.</summary>
internal sealed class DirectoryPeers
{
    private readonly SortedDictionary<NodeId, DirectoryPeer> _peers = [];
    private int _nextReported;
    private int _nextPolled;

    public IEnumerable<DirectoryPeer> All => _peers.Values;

    public DirectoryPeer this[NodeId node] => _peers.TryGetValue(node, out DirectoryPeer? peer) ? peer : _peers[node] = new(node);

    public void Connect(NodeId node)
    {
        DirectoryPeer peer = this[node];
        (peer.IsConnected, peer.IsDue, peer.IsPolled) = (true, true, true);
    }

    public void Disconnect(NodeId node) => (this[node].IsConnected, this[node].IsFresh) = (false, false);

    public void ForgetFormer(Func<NodeId, bool> isMember)
    {
        foreach (DirectoryPeer former in All.Where(peer => !peer.IsConnected && !peer.IsFresh && !isMember(peer.Node)).ToArray())
            _peers.Remove(former.Node);
    }

    public void ReportToAll()
    {
        foreach (DirectoryPeer peer in All)
            peer.IsDue = true;
    }

    public void ReportToSome(int count) => Array.ForEach(TakeTurns(count, ref _nextReported), static peer => peer.IsDue = true);

    /// <summary>Repeats the exchange wherever a report may have been lost. So an idle, sound cluster sends nothing.</summary>
    /// <param name="isBehind">Called for <paramref name="count"/> of the peers.</param>
    public void Poll(int count, Func<DirectoryPeer, bool> isBehind)
    {
        IEnumerable<DirectoryPeer> unsettled = All.Where(static peer => !peer.IsLinked || peer.Has(~DirectoryTraits.Checked));
        foreach (DirectoryPeer peer in TakeTurns(count, ref _nextPolled).Where(isBehind).Concat(unsettled))
            (peer.IsDue, peer.IsPolled) = (true, true);
    }

    /// <param name="isAdmitting">False closes the node to all peers.</param>
    public void Admit(IActorContext context, bool isAdmitting)
    {
        DirectoryPeer[] changed = [.. All.Where(peer => peer.IsAdmitted != (isAdmitting && peer.HasAnswered))];
        foreach (DirectoryPeer peer in changed)
            (peer.IsAdmitted, peer.IsDue) = (!peer.IsAdmitted, true);
        if (changed.Length > 0)
        {
            NodeId[] admitted = [.. All.Where(static peer => peer.IsAdmitted).Select(static peer => peer.Node)];
            context.Send(context.Self with { Role = ActorRole.Network }, new PeersAdmitted(admitted));
        }

        // A request to a peer that may not respond yet would only wait for its timeout.
        foreach (DirectoryPeer peer in All)
        {
            bool isLinked = peer is { IsConnected: true, IsAdmitted: true, IsFresh: true, Report.Admits: true };
            if (isLinked == peer.IsLinked)
                continue;
            peer.IsLinked = isLinked;
            Message change = isLinked ? new PeerConnected(peer.Node) : new PeerDisconnected(peer.Node);
            context.Send(context.Self with { Role = ActorRole.Membership }, change);
        }
    }

    public void SendDue(IActorContext context, Func<DirectoryReport> make)
    {
        DirectoryReport? report = null;
        foreach (DirectoryPeer peer in All.Where(static peer => peer is { IsDue: true, IsConnected: true }))
        {
            report ??= make();
            context.Send(context.Self with { Node = peer.Node }, report with { Admits = peer.IsAdmitted, WantsReply = peer.IsPolled });
            (peer.IsDue, peer.IsPolled) = (false, false);
        }
    }

    private DirectoryPeer[] TakeTurns(int count, ref int next)
    {
        DirectoryPeer[] connected = [.. All.Where(static peer => peer.IsConnected)];
        var taken = new DirectoryPeer[Math.Min(count, connected.Length)];
        for (int place = 0; place < taken.Length; place++)
            taken[place] = connected[next = (next + 1) % connected.Length];
        return taken;
    }
}
