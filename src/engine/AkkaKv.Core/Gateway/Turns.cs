using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Gateway;

/// <summary>The purpose of a <see cref="TurnRequest"/>. The numbers travel between nodes.</summary>
public enum TurnVerb : byte
{
    Wait = 0,
    Try = 1,
    Renew = 2,

    /// <summary>The only verb without a response.</summary>
    Release = 3,
}

/// <summary>A member of the previous release asks to run a command without its primary.</summary>
/// <param name="SentAt">On the sender's monotonic clock.</param>
public sealed record TurnRequest(StoreKey Key, TurnVerb Verb, TimeSpan SentAt, Address ReplyTo) : Message
{
    /// <summary>The sender reaches a further owner of the key.</summary>
    public bool HasOtherOwner { get; init; }
}

/// <param name="SentAt">That of the request.</param>
public sealed record TurnResponse(NodeId Owner, bool IsGranted, TimeSpan SentAt) : Message
{
    /// <summary>Sends the asking node to the next owner, which might grant the turn. So this release never sets it.</summary>
    public bool IsStopping { get; init; }
}

/// <summary>Keeps this node's commands apart from those that the previous release runs without a primary. See ADR 102.</summary>
/// <remarks>
/// That release runs some commands as a read and a write, in a "turn" that the key's first owner grants. Nothing fences a turn, so it
/// could undo an ordered command. Only at format level 4 can a member run that release: below it this node does not connect to one.
/// </remarks>
internal static class Turns
{
    /// <summary>The previous release fails the command, without a write.</summary>
    public static void Refuse(IActorContext context, TurnRequest request)
    {
        if (request.Verb != TurnVerb.Release)
            context.Send(request.ReplyTo, new TurnResponse(context.Self.Node, IsGranted: false, request.SentAt));
    }

    /// <summary>True when a member may take turns for all commands of a bucket with its own N, even with a majority.</summary>
    /// <param name="usual">The bucket's quorum for a request that names none.</param>
    public static bool ReplacePrimary(GatewayOptions settings, RingSnapshot ring, string bucket, Quorum usual) =>
        MayBeTaken(ring) && (usual.N > ring.ReplicaCount
            ? settings.WithoutMajorityOf(bucket) != WithoutMajority.Refuse
            : !Refuses(settings, ring, bucket, writesAlone: usual.W == 1));

    /// <summary>True when a member may take a turn for a command that finds no majority.</summary>
    /// <param name="quorum">That of the command.</param>
    public static bool ReplaceMajority(GatewayOptions settings, RingSnapshot ring, string bucket, Quorum quorum)
    {
        bool writesAlone = quorum is { W: 1, N: > 1 };
        return MayBeTaken(ring) && (writesAlone || !settings.CommandsNeedMajority) && !Refuses(settings, ring, bucket, writesAlone);
    }

    private static bool MayBeTaken(RingSnapshot ring) => ring.Formats == FormatLevel.PromptReaping;

    // Unlike this release, the previous one accepts in a cluster that has stored no rule.
    private static bool Refuses(GatewayOptions settings, RingSnapshot ring, string bucket, bool writesAlone) =>
        OrderPolicy.Refuses(settings, bucket, writesAlone)
        && (ring.Buckets.MajorityRule != MajorityRule.None || settings.WithoutMajorityOf(bucket) is not null);
}
