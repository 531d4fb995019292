using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Ordering;

/// <summary>Lets the preferred owner of a partition win its term before a client needs it: at its start, and after each change.</summary>
/// <remarks>It asks this node as a search would. If it gives up, the next request still finds a primary.</remarks>
internal sealed class EarlyElection(PartitionView view, Election election)
{
    private const int TriesMax = 40;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);

    private NodeId? _resigned;
    private TimeSpan _due;
    private int _triesLeft;

    public bool IsBusy => _triesLeft > 0;

    public void OnView(IActorContext context) => Begin(context, resigned: null);

    // A withdrawn bid leaves no partition without its primary.
    public void OnTermEnded(IActorContext context, TermEnded ended)
    {
        if (ended.Term != OrderBallot.TermMax)
            Begin(context, ended.Primary);
    }

    public void OnTick(IActorContext context)
    {
        if (!IsBusy || election.IsBusy || context.Now < _due)
            return;
        NodeId self = context.Self.Node;
        (_triesLeft, _due) = (IsNext(self) ? _triesLeft - 1 : 0, context.Now + Pause);
        if (IsBusy)
            election.OnRequest(context, new PrimaryRequest(new OrderRoute(self, self), Insists: false, Ticket: 0));
    }

    private void Begin(IActorContext context, NodeId? resigned)
    {
        _resigned = resigned;
        _triesLeft = view.Replica.ElectsEarly && IsNext(context.Self.Node) ? TriesMax : 0;
    }

    private bool IsNext(NodeId self) => election.Term == 0 && view.HasDirectMajority && view.Ring.IsFounded
        && view.Candidates.Where(owner => owner != _resigned && view.Reachability.IsReachable(owner)).Take(1).Contains(self);
}
