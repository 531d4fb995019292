using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Every configuration that any node ever took for decided, in the order in which they became known. Tells the rest of the
/// simulator what the newest one is.
/// </summary>
internal sealed class ConfigurationHistory
{
    private readonly SimWorld _world;
    private readonly SortedDictionary<long, ClusterConfiguration> _known = [];
    private readonly HashSet<(int Node, long Epoch)> _entered = [];
    private readonly HashSet<int> _everMembers = [];
    private readonly HashSet<int> _declaredDead = [];
    private readonly (NodeLifecycle Life, ClusterConfiguration Configuration)?[] _latest;

    public ConfigurationHistory(SimWorld world)
    {
        _world = world;
        _latest = new (NodeLifecycle, ClusterConfiguration)?[world.Nodes.Length];
        Newest = null!;
        Ring = null!;
        Restart();
    }

    /// <summary>The newest configuration that any node took for decided.</summary>
    public ClusterConfiguration Newest { get; private set; }

    /// <summary>Whether most members of the newest configuration have entered it, so that they remember it without its deciders.</summary>
    public bool IsHeldByMost =>
        Newest.Members.Count(member => _entered.Contains((SimNode.IndexOf(member.Node), Newest.Epoch))) > Newest.Members.Count / 2;

    /// <summary>The members that decided the newest configuration.</summary>
    public IReadOnlyList<RingMember> Deciders =>
        _known.TryGetValue(Newest.Epoch - 1, out ClusterConfiguration? before) ? before.Members : Newest.Members;

    /// <summary>The machines of the newest configuration.</summary>
    public IReadOnlyList<SimNode> Members { get; private set; } = [];

    /// <summary>The ring of the newest configuration.</summary>
    public RingSnapshot Ring { get; private set; }

    /// <summary>All rings so far, the oldest first.</summary>
    public List<RingSnapshot> Rings { get; } = [];

    /// <summary>Observes a message that an actor sends.</summary>
    public void Sent(NodeLifecycle life, Message message)
    {
        switch (message)
        {
            case EpochEntered entered:
                Note(entered.Configuration);
                _entered.Add((life.Node.Index, entered.Configuration.Epoch));
                _latest[life.Node.Index] = (life, entered.Configuration);
                _world.LivingDead.Entered(life.Node, entered.Configuration);
                life.Node.HoldsConfiguration |= entered.Configuration.Epoch > 1;
                break;
            case TopologyNews news: Note(news.Configuration); break;
            case TopologyViewResponse told: Note(told.Configuration); break;
        }
    }

    /// <summary>A node takes a configuration for decided.</summary>
    public void Note(ClusterConfiguration configuration)
    {
        if (_known.TryAdd(configuration.Epoch, configuration))
            Add(configuration);
        else
            _world.Observers.Notify(observer => observer.ConfigurationSeen(configuration));
    }

    private void Add(ClusterConfiguration configuration)
    {
        _world.Trace.Note(_world.Now, -1, "configuration " + ConfigurationText.Of(configuration));
        _world.Observers.Notify(observer => observer.ConfigurationSeen(configuration));
        foreach (RingMember member in configuration.Members)
            _everMembers.Add(SimNode.IndexOf(member.Node));
        _world.LivingDead.Decided(configuration);
        if (configuration.Epoch < Newest.Epoch)
            return;
        _world.Counts.Add(RunCount.Changes, Newest.Phase != TopologyPhase.Settled && configuration.Phase == TopologyPhase.Settled ? 1 : 0);
        Newest = configuration;
        Members = MembersOf(Newest);
        Ring = RingSnapshot.Of(configuration.Ring);
        if (Ring.Epoch != Rings[^1].Epoch)
            Rings.Add(Ring);
        foreach (NodeId gone in configuration.Gone)
            _declaredDead.Add(SimNode.IndexOf(gone));
        if (configuration.Phase == TopologyPhase.Settled)
            _declaredDead.ExceptWith(configuration.Members.Select(member => SimNode.IndexOf(member.Node)));
    }

    /// <summary>No node remembers the cluster any more: it is founded again.</summary>
    public void Restart()
    {
        _known.Clear();
        _entered.Clear();
        Newest = TopologyActor.FirstOf(_world.Founding);
        Members = MembersOf(Newest);
        Ring = RingSnapshot.Of(Newest.Ring);
        Rings.Add(Ring);
    }

    /// <summary>The machines of the members, before or after the change.</summary>
    public IReadOnlyList<SimNode> MembersOf(ClusterConfiguration configuration) =>
        [.. configuration.Everyone.Select(member => _world.NodeOf(member.Node)).OrderBy(static node => node.Index)];

    /// <summary>
    /// The configuration that the running process of a node has entered; null when it has entered none.
    /// </summary>
    public ClusterConfiguration? EnteredBy(SimNode node) =>
        _latest[node.Index] is { } latest && latest.Life == node.Life ? latest.Configuration : null;

    /// <summary>The running process of a node has entered an epoch after the founding.</summary>
    public bool KnowsFounding(SimNode node) => EnteredBy(node) is { ClusterId: not 0 };

    /// <summary>It left because an operator declared it dead, so no change waited for it to clear anything.</summary>
    public bool WasDeclaredDead(SimNode node) => _declaredDead.Contains(node.Index);

    /// <summary>The copies that a write is sure to keep: where N falls, only a majority of the remaining owners has it.</summary>
    /// <param name="w">Null for the default, a majority.</param>
    /// <param name="ringEpoch">Its coordinator had no older ring.</param>
    public int CopiesKept(int? w, long ringEpoch)
    {
        if (!_world.Shape.Resizes && w is { } named)
            return named;
        int[] sizes = [.. Rings.SkipWhile(ring => ring.Epoch < ringEpoch).DefaultIfEmpty(Ring).Select(static ring => ring.ReplicaCount)];
        int majority = (sizes.Min() / 2) + 1;
        return w is { } own && sizes.SequenceEqual(sizes.Order()) ? own : Math.Min(w ?? majority, majority);
    }

    /// <summary>Whether it was ever a member.</summary>
    public bool WasMember(SimNode node) => _everMembers.Contains(node.Index);
}
