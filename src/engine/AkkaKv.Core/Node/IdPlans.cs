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
        foreach (CounterKind kind in Enum.GetValues<CounterKind>())
        {
            if (CounterOptions.Of(ids, self, kind) is { } counter)
                plans.Add(At(IdAddresses.CounterOf(self, kind), () => new CounterActor(counter, ids)));
        }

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
