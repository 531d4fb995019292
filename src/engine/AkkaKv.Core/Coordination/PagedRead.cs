using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Coordination;

/// <summary>The end of a read of a paged value: an owner computes the client's view, and its head repairs the others.</summary>
/// <remarks>The owner that lacks least is asked first, and the next one if it refuses or is late.</remarks>
internal sealed class PagedRead(RequestPlan plan, ReadPolicy policy, ReadTally tally, ulong firstTicket)
{
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(250);

    private readonly int _got = tally.Got;
    private readonly List<(NodeId Node, ReplicaViewRequest Request)> _candidates = [];
    private readonly HashSet<ulong> _refused = [];
    private (ObjectHead Head, NodeId Node)? _read;
    private uint _repaired;
    private int _asked;
    private int _silent;
    private bool _hasMetDamage;

    public bool HasAnswered { get; private set; }

    public bool HasMetIntent { get; private set; }

    public bool HasFailed => !HasAnswered && _refused.Count == _candidates.Count;

    public bool IsOver => HasAnswered && _silent <= 0;

    /// <summary>An owner that has refused because its ring is newer; null for none.</summary>
    public NodeId? NewerRingAt { get; private set; }

    private IEnumerable<int> Answered => Enumerable.Range(0, tally.Slots).Where(tally.HasAnswered);

    /// <param name="silent">The nodes of the read that have not replied yet.</param>
    public void Begin(IActorContext context, int silent)
    {
        _silent = silent;

        // A snapshot needs no quorum: only its node has it.
        if (policy.Part?.Snapshot is { } snapshot && plan.IsReachable(PartSnapshots.NodeOf(snapshot)))
            Add(context, PartSnapshots.NodeOf(snapshot), [], []);
        foreach (int rank in Answered.Where(tally.IsOwner))
            AddOwner(context, rank);

        NodeId self = context.Self.Node;
        _candidates.Sort((left, right) => CostOf(left).CompareTo(CostOf(right)));
        if (_candidates.Count == 0)
            context.Send(context.Self, new ViewLate(firstTicket));
        AskNext(context);

        (int, bool, NodeId) CostOf((NodeId Node, ReplicaViewRequest Request) one) => (one.Request.Owners.Count, one.Node != self, one.Node);
    }

    public KvError Failure(IActorContext context)
    {
        if (_candidates.Count == 0)
            return PartErrors.SnapshotGone();
        context.Count(Counter.QuorumFailures);
        (Quorum quorum, QuorumObstacle obstacle) = (plan.Quorum, HasFailed ? QuorumObstacle.Refused : QuorumObstacle.Silent);
        string[] asked = [.. _candidates.Take(_asked).Select(static one => one.Node.Name)];
        return QuorumErrors.ReadFailed(new QuorumFacts(quorum.R, plan.Owners.Count, 0, obstacle, quorum.Timeout, asked), _hasMetDamage);
    }

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ReplicaViewResponse view when !HasAnswered && view.Ticket - firstTicket < (ulong)_asked: OnView(context, view); break;
            case ViewLate when !HasAnswered: AskNext(context); break;
            case ReplicaReadResponse late when tally.IsOpen(late.Ticket - firstTicket): OnLateReply(context, late); break;
            case ReplicaMergeResponse: _silent--; break;
            default: break; // Reply to a different request; ignore.
        }
    }

    private void AddOwner(IActorContext context, int rank)
    {
        int[] ahead = [.. Answered.Where(other => other != rank && !tally.Paged!.Includes(rank, other))];
        NodeId[] owners = [.. ahead.Where(tally.IsOwner).Select(other => plan.Owners[other])];
        Add(context, plan.Owners[rank], owners, [.. ahead.Skip(owners.Length).Select(slot => tally.Fallbacks[slot - plan.Owners.Count])]);
    }

    private void Add(IActorContext context, NodeId node, NodeId[] owners, NodeId[] fallbacks) =>
        _candidates.Add((node, new ReplicaViewRequest(plan.Key, policy.Query, owners, fallbacks, 0, context.Self, plan.Epoch)));

    private void AskNext(IActorContext context)
    {
        if (_asked == _candidates.Count)
            return;
        (NodeId node, ReplicaViewRequest request) = _candidates[_asked];
        context.Send(plan.ReplicaOf(0) with { Node = node }, request with { Ticket = firstTicket + (ulong)_asked++ });
        context.StartTimer(Patience, new ViewLate(firstTicket));
    }

    private void OnView(IActorContext context, ReplicaViewResponse view)
    {
        NodeId node = _candidates[(int)(view.Ticket - firstTicket)].Node;
        if (view.Outcome != ReplicaOutcome.Done || !ObjectHead.TryDecode(view.Object, out ObjectHead head))
        {
            NewerRingAt = view.Outcome == ReplicaOutcome.OlderRing ? node : NewerRingAt;
            _hasMetDamage |= view.Outcome == ReplicaOutcome.Corrupt;
            _refused.Add(view.Ticket);
            AskNext(context);
            return;
        }

        HasMetIntent = !head.Set.Intent.IsEmpty && policy.Resumes is null;
        if (HasMetIntent)
            return;
        KvResult<EntrySnapshot> found = view.Error is { } error ? error
            : policy.ForCommands && !head.IsPaged ? ClientView.Of(context, plan.Key, head.Set, policy.Query, long.MaxValue)
            : new EntrySnapshot(view.Siblings, null, null) { Part = view.Part };
        _read = (head, node);
        Answer(context, ClientView.WithContext(found, head.Seen, plan, policy, plan.Report(plan.Quorum.R, _got, context.Self.Node)));
        Repair(context);
    }

    private void Answer(IActorContext context, KvResult<EntrySnapshot> result)
    {
        context.Send(plan.ReplyTo, new GetResponse(result)
        {
            Found = policy.IsForHistory && _read is var (head, source) ? FoundState.Of(plan, tally, head, source) : null,
        });
        HasAnswered = true;
    }

    private void OnLateReply(IActorContext context, ReplicaReadResponse late)
    {
        _silent--;
        int slot = (int)(late.Ticket - firstTicket);
        if (late is { Outcome: ReplicaOutcome.Done, Digest: null })
            tally.Add(slot, late.Object);
        else
            tally.Fail(slot);

        // The earlier owners may differ, and have no link to each other.
        if (!HasAnswered && tally.IsOwner(slot) && tally.HasAnswered(slot))
            AddOwner(context, slot);
        Repair(context);
    }

    private void Repair(IActorContext context)
    {
        for (int rank = 0; rank < plan.Owners.Count && !policy.WithoutValues && _read is var (head, source); rank++)
        {
            if (!tally.HasAnswered(rank) || (_repaired & (1u << rank)) != 0 || plan.Owners[rank] == source
                || tally.Paged?.HeadOf(rank).Includes(head) is not false)
                continue;
            (_repaired, _silent) = (_repaired | (1u << rank), _silent + 1);
            context.Count(Counter.ReadRepairs);
            var repair = new ReplicaMergeRequest(plan.Key, head.Bytes, firstTicket, context.Self, plan.Epoch) { Source = source };
            context.Send(plan.ReplicaOf(rank), repair);
        }
    }

    internal sealed record ViewLate(ulong Ticket) : Message;
}
