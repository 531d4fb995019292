using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>How much a request depends on the primary of its key, and so on a majority of the owners.</summary>
public enum OrderNeed : byte
{
    /// <summary>It never asks a primary.</summary>
    None,

    /// <summary>Without a majority it runs unordered. A command on several keys may then be split.</summary>
    Optional,

    /// <summary>Without a majority only a command on one key runs, and only if its effect survives a merge.</summary>
    UnlessMerging,

    /// <summary>Without a majority it is refused.</summary>
    Required,
}

/// <summary>The one decision whether a request runs ordered, runs unordered, or is refused. See ADR 102.</summary>
/// <param name="Writes">For commands that change a key, and for all commands on several keys.</param>
/// <param name="Reads">For commands that read one key.</param>
public readonly record struct OrderPolicy(OrderNeed Writes, OrderNeed Reads)
{
    public static OrderPolicy Unordered => new(OrderNeed.None, OrderNeed.None);

    /// <summary>It depends on settings and on the ring, never on who is reachable.</summary>
    public static OrderPolicy Of(GatewayOptions settings, RingSnapshot ring, string bucket, Quorum quorum)
    {
        if (ring.HasPrimaries)
            return At(ring.Capabilities, settings, ring, bucket, quorum);

        // A new cluster has no primaries until all founders have met. An explicit refusal holds until then too.
        return settings.ExpectsOrder && settings.WithoutMajorityOf(bucket) == WithoutMajority.Refuse && !StrongNames.IsStrong(bucket)
            ? At(FormatLevels.Newest.Capabilities(), settings, ring, bucket, quorum with { N = ring.ReplicaCount })
            : Unordered;
    }

    /// <summary>The ring may arrive between the parts of a command, so a bucket that refuses must not be split before it.</summary>
    internal static OrderPolicy WithoutRing(GatewayOptions settings, string bucket) =>
        Refuses(settings, settings.Agreed.MajorityRule, bucket, writesAlone: false)
            ? new(OrderNeed.Required, OrderNeed.Required)
            : Unordered;

    /// <summary>An explicit refusal wins over all other settings. That of a new cluster gives way to each of them.</summary>
    /// <param name="writesAlone">The user has chosen a W of 1.</param>
    internal static bool Refuses(GatewayOptions settings, MajorityRule rule, string bucket, bool writesAlone) =>
        settings.WithoutMajorityOf(bucket) is { } chosen
            ? chosen == WithoutMajority.Refuse
            : rule == MajorityRule.Default && settings.CommandsNeedMajority && !writesAlone;

    private static OrderPolicy At(Capabilities capabilities, GatewayOptions settings, RingSnapshot ring, string bucket, Quorum quorum)
    {
        // A register orders its reads by itself.
        if (StrongNames.IsStrong(bucket))
            return new(OrderNeed.Required, OrderNeed.None);
        // Only the ring's owners vote. And a member of an earlier release would bypass the primary unless the quorums overlap.
        if (quorum.N != ring.ReplicaCount || (!quorum.Overlapping && !capabilities.Turns))
            return Unordered;

        bool hasOthers = quorum.N > 1;
        bool writesAlone = quorum.W == 1 && hasOthers;
        OrderNeed writes = Refuses(settings, ring.Buckets.MajorityRule, bucket, writesAlone) ? OrderNeed.Required
            : settings.CommandsNeedMajority && !writesAlone ? OrderNeed.UnlessMerging
            : OrderNeed.Optional;
        if (quorum.R == 1 && hasOthers)
            return new(writes, quorum.Overlapping ? OrderNeed.Optional : OrderNeed.None);
        return new(writes, writes == OrderNeed.Required ? OrderNeed.Required : OrderNeed.Optional);
    }

    /// <summary>Without a primary any command runs, in a turn of its key.</summary>
    internal static bool TakesTurns(OrderNeed need, RingSnapshot ring) => need <= OrderNeed.Optional && ring.Capabilities.Turns;

    /// <summary>Without a primary the node of a slot runs the commands, because an earlier release sends its own there.</summary>
    internal static bool Relays(OrderNeed need, FormatLevel formats) => need <= OrderNeed.Optional && !formats.Capabilities().Turns;

    public OrderNeed NeedOf(OrderedOperation operation) => operation switch
    {
        CommandOperation command => command.IsRead ? Reads : Writes,
        UnorderedHold => Writes,
        // Its client sees siblings, so it loses nothing without an order.
        WriteOperation => Writes == OrderNeed.None ? OrderNeed.None : OrderNeed.Optional,
        // A step of a transaction.
        _ => Writes == OrderNeed.None ? OrderNeed.None : OrderNeed.Required,
    };
}
