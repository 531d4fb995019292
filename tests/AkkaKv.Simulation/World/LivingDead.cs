using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Simulation.World;

/// <summary>
/// Nodes that an operator declared dead and that still serve by an older ring. Data that only they hold counts as lost, as
/// with a lost disk, from the decision until they learn of it; nothing is promised of what they answer alone.
/// </summary>
internal sealed class LivingDead(SimWorld world)
{
    private readonly List<Term> _terms = [];

    // The last epoch that was decided without a node: it may be declared dead again before it learns of the first time.
    private readonly Dictionary<SimNode, long> _lastGone = [];

    /// <summary>The number of such nodes.</summary>
    public int Count => _terms.Count;

    /// <summary>Observes a decided configuration.</summary>
    public void Decided(ClusterConfiguration configuration)
    {
        foreach (NodeId gone in configuration.Gone)
        {
            SimNode node = world.NodeOf(gone);
            _lastGone[node] = Math.Max(_lastGone.GetValueOrDefault(node), configuration.Epoch);

            // A lost machine has lost its disk: that is counted already, and the node returns empty.
            if (node.IsDead || Has(node))
                continue;
            _terms.Add(new Term(node, configuration.Epoch, world.Now));
            world.Trace.Note(world.Now, node.Index, $"is declared dead and lives, since epoch {configuration.Epoch}");
        }
    }

    /// <summary>
    /// A node serves by a configuration from now on, and nothing that it began by an older one is under way. While a change
    /// is under way the others continue without it again, unless it is in no ring any more and serves no request.
    /// </summary>
    public void Entered(SimNode node, ClusterConfiguration configuration)
    {
        RingTopology ring = configuration.Ring;
        bool isOwner = ring.Members.Concat(ring.SecondMembers ?? []).Any(member => member.Node == node.Id);
        bool isSettled = configuration.Phase == TopologyPhase.Settled && configuration.Epoch >= _lastGone.GetValueOrDefault(node);
        foreach (Term term in _terms)
        {
            if (term.Node == node && configuration.Epoch >= term.Epoch && (!isOwner || isSettled))
                term.End(world.Now);
        }
    }

    /// <summary>It never runs again with the content of its disk.</summary>
    public void Ended(SimNode node)
    {
        foreach (Term term in _terms)
        {
            if (term.Node == node)
                term.End(world.Now);
        }
    }

    /// <summary>Whether it is alive under an older ring, as far as is known.</summary>
    public bool Has(SimNode node) => _terms.Exists(term => term.Node == node && term.Until == long.MaxValue);

    /// <summary>The number of such nodes at any time in an interval.</summary>
    /// <param name="index">The machine in question; −1 for all.</param>
    public int HowMany(long from, long to, int index = -1) =>
        _terms.Count(term => term.From <= to && term.Until >= from && (index < 0 || term.Node.Index == index));

    private sealed class Term(SimNode node, long epoch, long from)
    {
        public SimNode Node { get; } = node;

        public long Epoch { get; } = epoch;

        public long From { get; } = from;

        public long Until { get; private set; } = long.MaxValue;

        public void End(long now) => Until = Math.Min(Until, now);
    }
}
