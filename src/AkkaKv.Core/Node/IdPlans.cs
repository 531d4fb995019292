using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;

namespace AkkaKv.Core.Node;

/// <summary>The actors of a node that issue ids.</summary>
internal static class IdPlans
{
    public static IReadOnlyList<ActorPlan> Of(NodeId self, IdOptions ids)
    {
        var plans = new List<ActorPlan>
        {
            At(IdAddresses.Grants(self), () => new WorkerGrantActor()),
            At(IdAddresses.Snowflake(self), () => new IdActor(ids with { GrantSource = IdAddresses.Grants(self) })),
            At(IdAddresses.TicketGateway(self), () => new TicketGatewayActor(ids)),
        };
        for (int index = 0; index < ids.TicketNodes.Count; index++)
        {
            int own = index;
            if (ids.TicketNodes[index] == self)
                plans.Add(At(IdAddresses.Tickets(self), () => new CounterActor(CounterOptions.Tickets(ids, own), ids)));
        }

        if (ids.IncrementNodes > 0)
            plans.Add(At(IdAddresses.Increment(self), () => new CounterActor(CounterOptions.Increment(ids), ids)));
        return plans;
    }

    /// <summary>The topology's options with the node's needs for a worker number added.</summary>
    public static TopologyOptions WithWorkers(NodeId self, TopologyOptions topology, IdOptions? ids) => ids is null
        ? topology
        : topology with
        {
            Workers = new WorkerSettings(ids.Layout.WorkerMax + 1, ids.Layout.ToString(), ids.Worker),
            WorkerLease = ids.Lease,
            FloorSubscribers =
            [
                .. Of(self, ids).Select(plan => new Address(self, plan.Role, plan.Number))
                    .Where(actor => actor != IdAddresses.Grants(self) && actor != IdAddresses.TicketGateway(self)),
            ],
            ClockAheadMax = ids.ClockAheadMax,
        };

    private static ActorPlan At(Address address, Func<Actor> make) => new(address.Role, address.Number, make);
}
