using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Gateway;

/// <summary>Brings a plain write to an owner of its key: coordinates it here, forwards it, or takes it from another node.</summary>
/// <remarks>
/// Invariant: the receiver never forwards a write again. Only the first node knows which owners it has asked.
/// The two nodes may have different rings:
/// 1. The sender chooses this node, and names the epoch of its ring.
/// 2. If that epoch is newer and this node is no owner yet, the write waits for the ring in a <see cref="LateRingCoordinator"/>.
/// 3. If it is older and this node is no owner any more, the refusal names the newer epoch, and the sender plans again.
/// </remarks>
internal sealed class WriteRouter(RequestPlanner planner, QuorumBatch batch, WriteOffers offers, RequestLatencies late)
{
    public void Route(IActorContext context, RequestPlan plan, WriteContent write)
    {
        plan = plan.ForPlainWrite();

        // While the nodes agree on who is reachable, one replica runs all updates of a key, and each sees the ones before it.
        NodeId self = context.Self.Node;
        bool choosesOwner = write is { IsStructured: true, IsForwarded: false };
        if (choosesOwner ? !offers.IsDraining && plan.IsFirstReachableOwner(self) : plan.Owners.Contains(self))
            batch.Add(new QuorumWrite(plan, write, late.WritesLate + plan.FarPatience));
        else if (write.IsForwarded)
            context.Send(plan.ReplyTo, NotOwner(plan, write.PassedOnBy, self));
        else
            Forward(context, plan, write);
    }

    /// <summary>A coordinator returns a write that has had no effect. It is planned again, for the rest of its time.</summary>
    public void OnHandBack(IActorContext context, WriteHandBack back)
    {
        Quorum quorum = back.Plan.Quorum;
        TimeSpan left = quorum.Timeout - back.Spent;
        quorum = quorum with { Timeout = left > TimeSpan.Zero ? left : TimeSpan.Zero };
        RequestPlan plan = planner.PlanOf(context, back.Plan.Key, quorum, back.Plan.ReplyTo, back.Plan.ReplyTicket, back.Write.Value);
        if (back.IsElsewhere)
            Forward(context, plan.ForPlainWrite(), back.Write);
        else
            Route(context, plan, back.Write);
    }

    public void OnForwarded(IActorContext context, GatewayForwardedPutRequest put)
    {
        if ((planner.NotCoordinating() ?? planner.Shed(context)) is { } refusal)
        {
            context.Send(put.ReplyTo, new PutResponse(refusal, put.Ticket));
            return;
        }

        // Other nodes know only gateway 0 of this node. Pass the write to the gateway on the partition's event loop.
        ulong gateway = (ulong)(planner.Ring.PartitionOf(put.Key) % planner.Options.Gateways);
        if (context.Self.Number != gateway)
        {
            context.Send(context.Self with { Number = gateway }, put);
            return;
        }

        RequestPlan plan = planner.PlanOf(context, put.Key, planner.Options.QuorumOf(put), put.ReplyTo, put.Ticket, put.Content);
        if ((put.Epoch > plan.Epoch && !plan.Owners.Contains(context.Self.Node)) || plan.Key.Generation > plan.Revision)
            planner.Adoption.Begin(context, new LateRingCoordinator(put, context.Self, plan.Epoch));
        else
            Route(context, plan, new WriteContent(put.Context, put.Content, put.LastWriteWins, IsForwarded: true, put.Epoch)
            {
                IsClockAhead = planner.IsClockAhead(context, out _),
                CopiedAtMillis = put.CopiedAtMillis,
            });
    }

    private void Forward(IActorContext context, RequestPlan plan, WriteContent write)
    {
        // Refuse here what the owner would refuse: a write that was not sent was certainly not attempted.
        if (plan.WriteShortage()?.WithShortageOf(context) is { } shortage)
        {
            context.Count(Counter.Shortages);
            context.Send(plan.ReplyTo, new PutResponse(shortage));
            return;
        }

        TimeSpan patience = write.IsStructured ? ForwardCoordinator.UpdatePatienceOf(plan) : planner.Options.Lateness.Initial;
        planner.Adoption.Begin(context, new ForwardCoordinator(plan, write, patience));
    }

    /// <param name="chosenBy">The epoch of the ring by which this node was chosen; 0 when unknown.</param>
    private static PutResponse NotOwner(RequestPlan plan, long chosenBy, NodeId self)
    {
        bool isOlder = chosenBy > 0 && chosenBy < plan.Epoch;
        KvError error = QuorumErrors.PassedToOther(self.Name, [.. plan.Owners.Select(owner => owner.Name)], isOlder);
        return new PutResponse(error, plan.ReplyTicket, isOlder ? plan.Epoch : 0);
    }
}
