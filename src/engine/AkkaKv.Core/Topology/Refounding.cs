using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>Founds a cluster from the members that are left after the loss of a majority, or of a founder. See ADR 90.</summary>
/// <remarks>
/// The result is not decided: an operator gives it to each survivor. It begins a new history under a new cluster id, in which the lost
/// members have no vote and leave as dead by an ordinary change.
/// </remarks>
public static class Refounding
{
    // Each history begins at a multiple of this, above all epochs that the lost members can have decided.
    private const long EpochsPerHistory = 1_000_000_000;

    // In place of the id of a lost member's directory.
    private const ulong LostStore = ulong.MaxValue;

    /// <summary>The first configuration of the new history. The survivors are the members that the node of the view reaches.</summary>
    public static ConfigurationStep Plan(TopologyViewResponse view, long nowMillis)
    {
        ClusterConfiguration old = view.Configuration;
        if (WhyNeedless(view) is { } needless)
            return ConfigurationStep.Refused(needless);
        var survivors = new List<RingMember>();
        foreach (RingMember member in old.Everyone.Where(member => view.Reachable.Contains(member.Node)))
        {
            if (view.Members.FirstOrDefault(status => status.From == member.Node && status.Epoch == old.Epoch) is not { } reported)
                return ConfigurationStep.Refused(RefoundReasons.OtherEpoch(member.Node.Name, old.Epoch));
            survivors.Add(member with { StoreId = reported.StoreId });
        }

        // In each phase of an interrupted change, the owners that serve the reads have all acknowledged writes.
        RingTopology ring = old.Ring;
        survivors = survivors.ConvertAll(one => one with { Datacenter = DatacenterIn(ring, one) });
        RingMember[] members = [.. ring.Members.Select(member => StagedChanges.Find(survivors, member.Node) is { } survivor
            ? survivor with { Weight = member.Weight, Zone = member.Zone }
            : member with { StoreId = LostStore })];
        long epoch = ((old.Epoch / EpochsPerHistory) + 1) * EpochsPerHistory;
        ulong hash = survivors.Aggregate((ulong)old.Epoch, static (seed, one) => StableHash.Of(BitConverter.GetBytes(one.StoreId), seed));
        ulong id = old.ClusterId == 0 ? Math.Max(1, hash) : ClusterLineage.Next(old.ClusterId, hash);
        var settled = new ClusterConfiguration(epoch, id, ring.Partitions, ring.ReplicaCount, members)
        {
            RingEpoch = epoch,
            Generation = old.RefoundedGeneration,
            Formats = old.Formats,
            Secret = SecretRules.Withheld(old).Secret,
            Workers = old.Workers,
            Buckets = old.Buckets,
            Datacenters = ring.Datacenters,
            Floors = old.Floors.After(nowMillis),
            Staged =
            [
                .. members.Where(static one => !Votes(one)).Select(static one => new StagedChange(ChangeKind.Leave, one.Node, null, true)),
                .. survivors.Where(one => !StagedChanges.Has(members, one.Node))
                    .Select(static one => new StagedChange(ChangeKind.Join, one.Node, one with { Place = "" })),
                .. DatacenterRules.AfterLoss(ring, survivors),
            ],
        };
        if (old.ClusterId == 0)
            settled = FormatRules.FoundedAt(settled with { RingEpoch = old.RingEpoch }, LevelAllowedBy(survivors, view));
        return settled.Staged.Count == 0 ? ConfigurationStep.To(settled) : ConfigurationSteps.Commit(settled);
    }

    private static FormatLevel LevelAllowedBy(IReadOnlyList<RingMember> survivors, TopologyViewResponse view) =>
        view.Members.Where(status => StagedChanges.Has(survivors, status.From)).Min(static status => status.Formats);

    // Null when the members can decide nothing. A founding needs all of them.
    private static Reason? WhyNeedless(TopologyViewResponse view) => view.Configuration.ClusterId == 0
        ? view.Configuration.Members.All(founder => view.Reachable.Contains(founder.Node)) ? RefoundReasons.HasAllFounders() : null
        : view.MissingVotes.IsNone ? RefoundReasons.HasMajority() : null;

    // The interrupted change may have been adding or removing the survivor's datacenter.
    private static string? DatacenterIn(RingTopology ring, RingMember survivor) =>
        (StagedChanges.Find(ring.Members, survivor.Node) ?? survivor).Datacenter is var named && ring.Datacenters?.ReplicasOf(named) > 0
            ? named
            : ring.Datacenters?.Entries[0].Name;

    internal static bool Votes(RingMember member) => member.StoreId != LostStore;

    /// <summary>Begins to store the configuration. A node takes one plan for each history, so two plans share no voter.</summary>
    internal static void Adopt(
        IActorContext context, RefoundRequest request, ConfigurationStore store, ulong storeId, TopologyViewResponse view)
    {
        (ClusterConfiguration current, ClusterConfiguration next, NodeId self) = (store.Current, request.Configuration, context.Self.Node);
        Reason refusal = Reason.None;

        // A founder without a cluster takes any configuration from its peers, so it may be storing this one already.
        if (next.ClusterId == 0 || next.ClusterId != store.Newest.ClusterId)
        {
            bool follows = current.ClusterId == 0 ? next.ClusterId != 0 : ClusterLineage.Succeeds(next.ClusterId, current.ClusterId);
            if (!follows || next.Partitions != current.Partitions
                || next.RingEpoch / EpochsPerHistory <= store.NewestEpoch / EpochsPerHistory)
                refusal = RefoundReasons.NoSuccessor(self.Name);
            else if (StagedChanges.Find(next.Everyone, self)?.StoreId != storeId)
                refusal = RefoundReasons.NoSurvivor(self.Name);
            else if (WhyNeedless(view) is { } needless)
                refusal = needless;
            else
                store.Offer(context, SecretRules.Restored(next, current));
        }

        context.Send(request.ReplyTo, new TopologyChangeResponse(refusal.IsNone, refusal, current.Epoch));
    }
}

/// <summary>Makes this node a member of a new history. <see cref="TopologyChangeResponse"/> answers before that is on disk.</summary>
public sealed record RefoundRequest(ClusterConfiguration Configuration, Address ReplyTo) : Message;
