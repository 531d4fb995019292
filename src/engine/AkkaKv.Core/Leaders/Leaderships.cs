using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Transactions;

namespace AkkaKv.Core.Leaders;

/// <summary>The host of a node's members should make a pass. Any actor of its event loop may send it.</summary>
internal sealed record PassDue : Message
{
    public static PassDue Instance { get; } = new();
}

/// <summary>The terms in which this node leads, and what they share.</summary>
internal sealed class Leaderships(GatewayOptions gateway, ReplicaOptions replica, LogTails tails)
{
    // One timer serves all waits and leases, and runs only while there are any.
    private static readonly TimeSpan TickPeriod = TimeSpan.FromMilliseconds(20);

    private readonly List<Leadership> _all = [];

    // The responses of this pass, in the order in which their origins first got one.
    private readonly OrderedDictionary<ulong, Outbox<LeaderResponse>> _responses = [];
    private bool _isTicking;

    public GatewayOptions Gateway => gateway;

    public ReplicaOptions Replica => replica;

    public RingSnapshot Ring { get; private set; } = null!;

    public IReadOnlySet<NodeId> Reachable { get; private set; } = null!;

    /// <summary>The highest numbers that lost copies may have had.</summary>
    public NumberFloors LossFloors { get; private set; } = NumberFloors.None;

    /// <summary>Partitions have lost most of their copies, so a key from before these floors may have had later writes.</summary>
    public bool HasLostCopies { get; private set; }

    /// <summary>The node's replicas note each lease that they store, so it does not begin again under a new leader.</summary>
    public LeaseClock StoredLeases { get; } = new(LeaseClock.RegistersOfNodeMax);

    /// <summary>Some request waits before it can begin.</summary>
    public bool HaveParked => _all.Exists(static leadership => leadership.HasParked);

    public TailWaits Waits { get; } = new(tails);

    public ProgramHandover Programs { get; } = new(gateway.RequestsMax);

    /// <summary>Called before the first <see cref="Begin"/>, and at each change.</summary>
    public void Adopt(RingSnapshot ring, IReadOnlySet<NodeId> reachable)
    {
        (Ring, Reachable) = (ring, reachable);
        _all.ForEach(static leadership => leadership.OnView());
    }

    public void OnFloors(FloorsRaised raised) =>
        (LossFloors, HasLostCopies) = (LossFloors.Merge(raised.Floors), HasLostCopies || raised.IsOfLoss);

    public void OnLeasesStored(LeasesStored stored, TimeSpan now) => StoredLeases.Observe(stored.Key, stored.Register, now);

    /// <summary>The member has become the leader.</summary>
    public Leadership Begin(IActorContext context, Group group, RaftMember member)
    {
        _all.Add(new Leadership(this, group, member, context.Self.Node));
        _all[^1].OnView();
        context.Count(Counter.TermsWon);
        context.Send(context.Self, PassDue.Instance);
        return _all[^1];
    }

    /// <inheritdoc cref="Leadership.End"/>
    public void OnEnded(Leadership leadership) => _all.Remove(leadership);

    /// <returns>False for a message that is not for the leaders. After true the host makes a pass.</returns>
    public bool TryReceive(IActorContext context, Message message)
    {
        switch (message)
        {
            case ProgramEnded ended: Programs.OnEnded(context, ended); break;
            case NextProgramsRequest next: Programs.OnHost(next); break;
            case KeyLoaded loaded: loaded.Keys.OnLoaded(context, loaded); break;
            case MajorityMerged merged: OnMerged(merged); break;
            case BaseShared shared: shared.Bases.OnShared(shared); OnNews(); break;
            case PageArrived: OnNews(); break;
            case ApplyResponse applied: applied.Applier.OnMerged(context, applied.Merged); break;
            case WriteRefused refused: refused.Applier.OnRefused(context, refused.Write); break;
            case ApplyRetryDue due: due.Applier.SendWrites(context); break;
            case Tick: OnTick(context); break;
            default: return false;
        }

        return true;
    }

    /// <summary>Adds a response to those of this pass. The host uses it too, for requests that no leader takes.</summary>
    public void Respond(Address to, ulong origin, in LeaderResponse response)
    {
        if (!_responses.TryGetValue(origin, out Outbox<LeaderResponse>? outbox))
            _responses.Add(origin, outbox = OutboxOf(origin));
        outbox.Add(to, response, response.Reply.Length);
    }

    /// <summary>Sends the responses. It ends each pass.</summary>
    public void Flush(IActorContext context)
    {
        Programs.Flush(context);
        foreach ((_, Outbox<LeaderResponse> outbox) in _responses)
            outbox.Flush(context);
        if (_responses.Count > RequestTable.OriginsMax / 64)
            _responses.Clear();
        if (_isTicking || !_all.Exists(static leadership => leadership.NeedsTicks))
            return;
        _isTicking = true;
        context.StartTimer(TickPeriod, new Tick());
    }

    /// <summary>Runs a task within the handler of another actor of this event loop.</summary>
    /// <returns>Null when nothing was done, because this node does not lead in that term, or the task would have to wait.</returns>
    public KvResult<OperationResult[]>? TryHold(IActorContext context, LogName log, ulong term, HoldTask task)
    {
        foreach (Leadership leadership in _all)
        {
            if (leadership.Log != log || leadership.Term != term)
                continue;
            KvResult<OperationResult[]>? result = leadership.TryHold(context, task);

            // The holds need their ticks, and after a refusal others may have waited for them.
            if (!_isTicking || result is { IsSuccess: false })
                context.Send(new Address(context.Self.Node, ActorRole.Groups, 0), PassDue.Instance);
            return result;
        }

        return null;
    }

    private static Outbox<LeaderResponse> OutboxOf(ulong origin) =>
        new((context, to, responses) => context.Send(to, new LeaderResponses(origin, responses)));

    private void OnMerged(MajorityMerged merged)
    {
        merged.Request.OpenReads--;
        merged.Request.HasFailed |= !merged.IsComplete;
        merged.Request.LacksOwnCopy |= merged.LacksOwnCopy;
        OnNews();
    }

    private void OnNews() => _all.ForEach(static leadership => leadership.OnNews());

    private void OnTick(IActorContext context)
    {
        _isTicking = false;
        foreach (Leadership leadership in _all)
            leadership.OnTick(context);
    }

    private sealed record Tick : Message;
}
