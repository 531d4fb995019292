using System.Text;
using AkkaKv.Api;
using AkkaKv.Commands.Values;
using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Registers;

/// <summary>The proposals of one replica: one for each register that has requests.</summary>
internal sealed class Proposer(int requestsMax, int valueBytesMax, int structureBytesMax, int partitions)
{
    private const long ClockAheadMillisMax = 60_000;

    private readonly Dictionary<StoreKey, Proposal> _proposals = [];
    private readonly Dictionary<ulong, Proposal> _byPhase = [];
    private StoreKey? _floorKey;

    public LeaseClock Leases { get; } = new(Math.Max(256, LeaseClock.RegistersOfNodeMax / partitions));

    public LockWaits Waits => field ??= new(this, requestsMax);

    /// <summary>Has the own replica fetch the pages of another owner's vote, which then arrives again.</summary>
    public required Action<IActorContext, RegisterVoteRequest, RegisterVoteResponse, NodeId> CatchUp { get; init; }

    /// <summary>False until the replica has caught up.</summary>
    public bool MayVote { get; private set; }

    public RingSnapshot? Ring { get; private set; }

    /// <summary>The highest round that lost copies may have had.</summary>
    public ulong LossFloor { get; private set; }

    /// <summary>A key with a lower version may have had later writes on copies that are lost; 0 if there was no such loss.</summary>
    public long FirstVersionAfterLoss { get; private set; }

    /// <summary>The hash of this node's name.</summary>
    public ulong Node { get; private set; }

    /// <summary>New with each process, ring, floor and lost record. The votes and rounds of an earlier one do not count.</summary>
    public ulong Incarnation { get; private set; }

    private HoldTable Holds => field ??= new(requestsMax, valueBytesMax);

    private RequestBound Bound => field ??= new(requestsMax);

    private WorkLimits Work => field ??= WorkLimits.OfPrimary(KeyWrites.AddedBytesMaxOf(structureBytesMax));

    public void Receive(IActorContext context, Message message)
    {
        switch (message)
        {
            case VotingAllowed when MayVote: break;
            case VotingAllowed: OnAllowed(context); break;
            case FloorsRaised raised: OnFloors(raised); break;
            case RegisterRequest call: OnRequest(context, call); break;
            case RegisterVoteResponse vote: _byPhase.GetValueOrDefault(vote.Ticket / JointQuorum.RanksMax)?.OnVote(context, vote); break;
            case ProposalDue due: _proposals[due.Key].Begin(context); break;
            case RegisterDeadline deadline: _proposals[deadline.Request.Key].OnDeadline(context, deadline.Request); break;
            case LockWaitDue due: Waits.OnDue(context, due); break;
            case HoldsDue due: Holds.OnDue(context, due); break;
            default: throw new InvariantException($"a proposer does not handle {message.GetType().Name}");
        }
    }

    private void OnFloors(FloorsRaised raised)
    {
        (LossFloor, Incarnation) = (raised.Floors.Round, Incarnation + 1);
        if (raised.IsOfLoss)
            FirstVersionAfterLoss = (long)RegisterState.StartOf(LossFloor);
    }

    public void Adopt(RingSnapshot ring)
    {
        Ring = ring;
        Incarnation++;
    }

    /// <summary>The replica has lost a record, and with it its own votes.</summary>
    public void OnRecordLost() => Incarnation++;

    /// <summary>The replica has accepted a value, so a proposal that has waited for that may continue.</summary>
    public void OnAccepted(IActorContext context, StoreKey key) => _proposals.GetValueOrDefault(key)?.Resume(context);

    public StoreKey FloorKey(IActorContext context) => _floorKey ??= RegisterState.FloorKeyOf((int)context.Self.Number, partitions);

    /// <summary>The number of a new phase. It is random, so that no vote for an earlier process counts.</summary>
    public ulong OpenPhase(IActorContext context, Proposal proposal)
    {
        ulong phase = context.Random.NextUInt64() / JointQuorum.RanksMax;
        _byPhase.Add(phase, proposal);
        return phase;
    }

    public void ClosePhase(ulong phase) => _byPhase.Remove(phase);

    public bool Has(StoreKey key) => _proposals.ContainsKey(key);

    public void Remove(StoreKey key) => _proposals.Remove(key);

    /// <summary>Runs a request that waits for no lock and no hold any longer.</summary>
    public void Propose(IActorContext context, RegisterRequest call)
    {
        if (!Bound.TryEnter())
        {
            End(context, call, NodeErrors.Busy(context.Self.Node.Name), context.Now);
            return;
        }

        // One clock begins and ends the locks of all Redis clients, unless it is far ahead.
        if (call.Operation is not null && context.ClusterNow.ToUnixTimeMilliseconds() is var now
            && now - call.NowMillis < ClockAheadMillisMax)
            call = call with { NowMillis = now };
        if (Ring?.Buckets.DefaultExpiryOf(call.Key, call.NowMillis) is > 0 and long end)
            call = call with { DefaultExpiryMillis = end };
        call = call with { Work = Work, Retention = Ring is null ? default : NameRetention.Of(Ring.Buckets, call.Key, context.ClusterNow) };
        if (!_proposals.TryGetValue(call.Key, out Proposal? proposal))
        {
            var batch = new RequestBatch(this, call.Key, Bound, valueBytesMax);
            _proposals.Add(call.Key, proposal = new Proposal(this, call.Key, batch));
        }

        proposal.Add(context, call);
    }

    /// <summary>Takes the result of a request that was proposed at that time.</summary>
    public void End(IActorContext context, RegisterRequest call, KvResult<StrongResult> result, TimeSpan since)
    {
        if (call.Operation is KeyAccess access)
            access.End(context, result.Error ?? (KvResult<OperationResult>)new OperationResult(result.Value.Steps[0].Value));
        else if (ReferenceEquals(result.Error, TransactionErrors.Unsettled) && !call.Yields)
            Holds.TakeBack(context, new HeldRegisterRequest(this, call, since));
        else
            Respond(context, call, result);
    }

    public void Respond(IActorContext context, RegisterRequest call, KvResult<StrongResult> result) =>
        Holds.Respond(context, call.Key, call.ReplyTo, new RegisterResponse(result, call.Ticket));

    private void OnAllowed(IActorContext context) =>
        (MayVote, Node, Incarnation) = (true, StableHash.Of(Encoding.UTF8.GetBytes(context.Self.Node.Name)), context.Random.NextUInt64());

    private void OnRequest(IActorContext context, RegisterRequest call)
    {
        if (RegisterSnapshots.NodeOf(call.Request) is not null)
            context.Send(call.ReplyTo, new RegisterResponse(RegisterSnapshots.Read(context, call), call.Ticket));
        else if (!MayVote)
            context.Send(call.ReplyTo, new RegisterResponse(StrongErrors.Recovering(context.Self.Node.Name), call.Ticket));
        else if (call.StartBy != default && context.Now > call.StartBy)
            context.Send(call.ReplyTo, new RegisterResponse(OrderErrors.NotBegun(), call.Ticket));
        else if (call.Operation is TransactionOperation || (Holds.Has(call.Key) && call.Request.WaitTime == TimeSpan.Zero))
            Holds.Add(context, new HeldRegisterRequest(this, call, context.Now));
        else if (!Waits.TryAdd(context, call))
            Propose(context, call);
    }
}
