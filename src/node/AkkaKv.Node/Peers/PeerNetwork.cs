using AkkaKv.Core.Directories;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Node.Events;
using AkkaKv.Node.Options;
using AkkaKv.Wire.Codec;

namespace AkkaKv.Node.Peers;

/// <summary>
/// Keeps this node connected to the members of its cluster: first those in the options, then those that the
/// topology actor requests. Behind <see cref="ActorRole.Network"/>.
/// </summary>
internal sealed class PeerNetwork : IAsyncDisposable
{
    private readonly RuntimeOptions _options;
    private readonly RuntimeHooks _hooks;
    private readonly IMessageCodec _codec;
    private readonly TimeProvider _clock;
    private readonly RandomSource _seeds;
    private readonly PeerTable _table;
    private readonly Action<Task> _guard;
    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, PeerLink> _links = new(StringComparer.Ordinal);
    private readonly List<Task> _running = [];
    private readonly CancellationTokenSource _stop = new();
    private HashSet<NodeId> _admitted = [];
    private int _linksMade;
    private bool _isStarted;

    /// <param name="guard">Watches a task that may end only when the node stops. Any earlier end is a fault.</param>
    public PeerNetwork(
        RuntimeOptions options, RuntimeHooks hooks, IMessageCodec codec, TimeProvider clock, ulong seed, PeerTable table,
        Action<Task> guard)
    {
        _options = options;
        _hooks = hooks;
        _codec = codec;
        _clock = clock;
        _seeds = new RandomSource(seed);
        _table = table;
        _guard = guard;
        _table.ClusterId = options.ClusterId;
        foreach (PeerEndpoint peer in options.Peers)
            _links.Add(peer.Node.Name, MakeLink(peer));
        _table.Replace(_links.Values);
    }

    /// <summary>Called for each former member after its link was removed from the table.</summary>
    public Action<NodeId> Closed { get; set; } = static _ => { };

    public void Start()
    {
        lock (_gate)
        {
            _isStarted = true;
            foreach (PeerLink link in _links.Values)
                DialLocked(link);
        }
    }

    /// <summary>Handles messages to <see cref="ActorRole.Network"/>. It must be quick, because it runs on a loop.</summary>
    /// <returns>False for a message of another kind.</returns>
    public bool TryTake(Message message)
    {
        switch (message)
        {
            case PeersWanted wanted:
                Follow(wanted);
                return true;
            case PeersAdmitted admitted:
                _admitted = [.. admitted.Peers];
                foreach (PeerLink link in _table.Links)
                    link.IsAdmitted = _admitted.Contains(link.Node);
                return true;
            default:
                return false;
        }
    }

    /// <summary>Closes all connections that this node dialled.</summary>
    public async ValueTask DisposeAsync()
    {
        Task[] running;
        lock (_gate)
        {
            _isStarted = false;
            running = [.. _running];
        }

        await _stop.CancelAsync();
        await Task.WhenAll(running);
    }

    /// <summary>The same as <see cref="DisposeAsync"/>, without waiting.</summary>
    public void Stop() => _ = _stop.CancelAsync();

    private void Follow(PeersWanted wanted)
    {
        if (wanted.ClusterId != 0)
            _table.ClusterId = wanted.ClusterId;
        PeerLink[] gone;
        lock (_gate)
        {
            var names = wanted.Others.Select(member => member.Node.Name).ToHashSet(StringComparer.Ordinal);
            gone = [.. _links.Values.Where(link => !names.Contains(link.Node.Name))];
            foreach (PeerLink link in gone)
                _links.Remove(link.Node.Name);
            List<PeerLink> made = MakeOrMoveLocked(wanted.Others);
            _table.Replace(_links.Values);
            if (_isStarted)
                made.ForEach(DialLocked);
            _running.RemoveAll(task => task.IsCompleted);
        }

        foreach (PeerLink link in gone)
        {
            link.Close();
            Closed(link.Node);
            string text = $"{link.Node} is no longer a member of the cluster. Its connections are closed.";
            _hooks.Log(new NodeEvent(NodeEventId.PeerRemoved, NodeEventLevel.Information, text));
        }
    }

    private List<PeerLink> MakeOrMoveLocked(IReadOnlyList<RingMember> others)
    {
        var made = new List<PeerLink>();
        foreach (RingMember member in others)
        {
            if (member.Node == _options.Self)
                continue;
            PeerEndpoint? agreed = PeerEndpoint.TryParse(member.Node, member.Endpoint);
            PeerEndpoint? named = _options.NamedPeers.FirstOrDefault(peer => peer.Node == member.Node && peer.Port > 0);
            PeerEndpoint? wanted = member.IsMoved ? agreed ?? named : named ?? agreed;
            if (!_links.TryGetValue(member.Node.Name, out PeerLink? link))
            {
                link = MakeLink(wanted ?? new PeerEndpoint(member.Node, "", 0));
                _links.Add(member.Node.Name, link);
                made.Add(link);
            }
            else if (wanted is not null && wanted != link.Endpoint)
            {
                link.MoveTo(wanted.Host, wanted.Port);
            }
        }

        return made;
    }

    private PeerLink MakeLink(PeerEndpoint peer) =>
        new(peer, _linksMade++, _hooks, _codec, _clock) { IsAdmitted = !_options.AwaitsAdmission || _admitted.Contains(peer.Node) };

    private void DialLocked(PeerLink link)
    {
        var ended = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, link.Closed);
        var diallers = new Task[PeerLink.Classes];
        for (int group = 0; group < diallers.Length; group++)
        {
            var dialler = new PeerDialler(link, (MessageClass)group, _table, _options, _hooks, _codec, _clock, _seeds.NextUInt64());

            // Not on the caller's thread, which may be a loop, because the connection may succeed or fail at once.
            diallers[group] = Task.Run(() => dialler.RunAsync(ended.Token), CancellationToken.None);
            _guard(diallers[group]);
        }

        _running.Add(EndAsync(link, diallers, ended));
    }

    private static async Task EndAsync(PeerLink link, Task[] diallers, CancellationTokenSource ended)
    {
        // The guard reports failures.
        await Task.WhenAll(diallers).ContinueWith(static _ => { }, TaskScheduler.Default);
        ended.Dispose();
        if (link.Closed.IsCancellationRequested)
            link.Dispose();
    }
}
