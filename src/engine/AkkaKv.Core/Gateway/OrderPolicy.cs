using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>How much a request depends on the leader of its key, and so on a majority of the owners.</summary>
public enum OrderNeed : byte
{
    /// <summary>A read, or a write that replaces all values, that never asks a leader.</summary>
    None,

    /// <summary>A read, or a write that replaces all values, that runs unordered without a majority.</summary>
    Optional,

    /// <summary>Without a majority, a command runs only if it is a plain set or delete, or its effect survives a merge.</summary>
    UnlessMerging,

    /// <summary>Without a majority the request is refused.</summary>
    Required,
}

/// <summary>The one decision whether a command on one key may run without a majority. A transaction never may. See ADR 102.</summary>
/// <param name="Writes">For commands that change their key.</param>
/// <param name="Reads">For commands that only read it.</param>
public readonly record struct OrderPolicy(OrderNeed Writes, OrderNeed Reads)
{
    /// <summary>The policy depends on settings and on the ring, never on who is reachable.</summary>
    public static OrderPolicy Of(GatewayOptions settings, RingSnapshot ring, string bucket, RequestOptions options)
    {
        // A register orders its reads by itself.
        if (StrongNames.IsStrong(bucket))
            return new(OrderNeed.Required, OrderNeed.None);
        Quorum quorum = CommandQuorums.OfCommand(settings, ring, bucket, options);
        if (quorum.N != ring.ReplicaCount)
            return new(OrderNeed.Required, OrderNeed.None);
        bool hasOthers = ring.ReplicaCount > 1;
        bool writesAlone = hasOthers && settings.QuorumOf(bucket, options, quorum.N).W == 1;
        OrderNeed writes = Refuses(settings, bucket, writesAlone) ? OrderNeed.Required : OrderNeed.UnlessMerging;
        if (quorum.R == 1 && hasOthers)
            return new(writes, quorum.Overlapping ? OrderNeed.Optional : OrderNeed.None);
        return new(writes, writes == OrderNeed.Required ? OrderNeed.Required : OrderNeed.Optional);
    }

    /// <summary>A chosen rule wins over all other settings. Without one a cluster refuses, unless one of them asks to accept.</summary>
    /// <param name="writesAlone">The user has chosen a W of 1.</param>
    private static bool Refuses(GatewayOptions settings, string bucket, bool writesAlone) =>
        settings.WithoutMajorityOf(bucket) is { } chosen ? chosen == WithoutMajority.Refuse : settings.CommandsNeedMajority && !writesAlone;

    /// <param name="plan">Has the quorum of the request.</param>
    internal static OrderNeed NeedOf(GatewayOptions settings, GatewayOperationRequest request, RequestPlan plan)
    {
        if (request.Operation is not CommandOperation { IsCleanup: false } command || request.Options.IsForHistory)
            return OrderNeed.Required; // A step of a transaction, a cleanup, or the barrier of a watch.
        OrderPolicy policy = Of(settings, plan.Ring, request.Key.Bucket, request.Options);
        return command.IsRead ? policy.Reads : policy.Writes;
    }

    /// <summary>The same for a put or a delete.</summary>
    internal static OrderNeed NeedOf(GatewayOptions settings, IKeyRequest request, WriteWay way, RequestPlan plan) => way switch
    {
        WriteWay.Condition => OrderNeed.Required,
        WriteWay.Command => Of(settings, plan.Ring, request.Key.Bucket, request.Options).Writes,

        // Its client sees siblings, so it loses nothing without an order. Only the ring's owners vote.
        _ => settings.Votes && plan.Quorum.N == plan.Ring.ReplicaCount ? OrderNeed.Optional : OrderNeed.None,
    };
}
