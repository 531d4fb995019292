using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>The rules for valid configurations and for their succession.</summary>
public static class ConfigurationRules
{
    /// <summary>The largest epoch. A node could decide on thousands a second for centuries.</summary>
    public const long EpochMax = 1L << 48;

    /// <summary>All problems of the configuration; empty when it is valid.</summary>
    public static IReadOnlyList<Reason> Problems(ClusterConfiguration configuration)
    {
        var problems = new List<Reason>();
        if (configuration.Epoch is < 1 or > EpochMax)
            problems.Add(ConfigurationReasons.Epoch(EpochMax, configuration.Epoch));
        if (configuration.RingEpoch < 1 || configuration.RingEpoch > configuration.Epoch)
            problems.Add(ConfigurationReasons.RingEpoch(configuration.Epoch, configuration.RingEpoch));
        if (configuration.Generation is < 0 or > EpochMax)
            problems.Add(ConfigurationReasons.Epoch(EpochMax, configuration.Generation));
        bool isSettled = configuration.Phase == TopologyPhase.Settled;
        if (configuration.Phase > TopologyPhase.WriteNew)
            problems.Add(ConfigurationReasons.Phase((byte)configuration.Phase));
        else if (isSettled != configuration.Next is null)
            problems.Add(ConfigurationReasons.NextMembers(EnumText.Of(configuration.Phase)));
        else
            problems.AddRange(configuration.Ring.Problems());
        if (problems.Count > 0)
            return problems;
        AddTextProblems(configuration.Members, problems);
        AddTextProblems(configuration.Next ?? [], problems);
        AddGoneProblems(configuration, problems);
        AddHashProblems(configuration, problems);
        if (configuration.Staged.Count > 0 && !isSettled)
            problems.Add(ConfigurationReasons.StagedDuringChange());
        if (configuration.IsTakenBack && configuration.Phase is not (TopologyPhase.WriteBothReadOld or TopologyPhase.WriteNew))
            problems.Add(ConfigurationReasons.AbortedPhase(EnumText.Of(configuration.Phase)));
        if (configuration.Staged.Count > ConfigurationCodec.StagedMax)
            problems.Add(ConfigurationReasons.StagedCount(ConfigurationCodec.StagedMax, configuration.Staged.Count));
        foreach (StagedChange change in configuration.Staged)
            AddChangeProblems(change, problems);
        ClusterFormats formats = configuration.Formats;
        if (!FormatRules.IsValid(configuration))
            problems.Add(ConfigurationReasons.Formats((long)FormatLevels.Newest, (long)formats.Active, (long)formats.Required));
        if (configuration.Secret is not null && !SecretRules.MayHave(configuration))
            problems.Add(ConfigurationReasons.SecretStep());
        if (!configuration.Floors.IsValid)
            problems.Add(FloorReasons.OutOfRange());
        if (ReplicaCountRules.ProblemOf(configuration) is { } replicas)
            problems.Add(replicas);
        if (BucketRules.ProblemOf(configuration) is { } buckets)
            problems.Add(buckets);
        LeaseRules.AddProblems(configuration, problems);
        return problems;
    }

    /// <summary>Whether <paramref name="after"/> may be decided as the successor of <paramref name="before"/>.</summary>
    public static bool CanFollow(ClusterConfiguration before, ClusterConfiguration after) => WhyNot(before, after) is null;

    /// <summary>Why it may not follow; null when it may.</summary>
    public static Reason? WhyNot(ClusterConfiguration before, ClusterConfiguration after)
    {
        IReadOnlyList<Reason> problems = Problems(after);
        if (problems.Count > 0)
            return Reason.Join(problems);
        if (after.Epoch != before.Epoch + 1)
            return ConfigurationReasons.NextEpoch(before.Epoch, after.Epoch);
        if (after.Partitions != before.Partitions)
            return ConfigurationReasons.SizesChanged();
        if (before.ClusterId == 0)
            return IsFounding(before, after) ? null : ConfigurationReasons.NotFounded();
        if (after.ClusterId != before.ClusterId)
            return ConfigurationReasons.ClusterIdChanged();
        if (!IsSameRing(before, after) && UpgradeRules.IsStep(before, after))
            return null;
        if (after.Secret != before.Secret)
            return SecretRules.WhyNot(before, after);
        if (!after.Buckets.Equals(before.Buckets))
            return BucketRules.WhyNot(before, after);
        if (after.Floors != before.Floors)
            return FloorRules.WhyNot(before, after);
        if (after.Formats != before.Formats)
            return FormatRules.IsStep(before, after) ? null : ConfigurationReasons.FormatStep();
        return IsSameRing(before, after) ? WhyNotBeside(before, after) : WhyNotOfRing(before, after);
    }

    /// <summary>Why a node with the current configuration may not adopt one from a peer; null when it may.</summary>
    /// <remarks>A peer may send any configuration, even that of another cluster.</remarks>
    public static Reason? WhyNotAdopt(ClusterConfiguration current, ClusterConfiguration news)
    {
        if (Problems(news) is { Count: > 0 } problems)
            return Reason.Join(problems);
        if (current.ClusterId != 0 && news.ClusterId != current.ClusterId)
            return ConfigurationReasons.OtherCluster();
        if (news.Partitions != current.Partitions)
            return ConfigurationReasons.OtherPartitions(news.Partitions, current.Partitions);
        bool isOtherRing = !AreAlike(news.Ring.Members, current.Ring.Members)
            || !AreAlike(news.Ring.SecondMembers, current.Ring.SecondMembers) || news.Ring.ReplicaCount != current.Ring.ReplicaCount
            || news.Ring.SecondReplicaCount != current.Ring.SecondReplicaCount || news.Ring.Datacenters != current.Ring.Datacenters;
        bool isOfSameOwners = news.OwnersEpoch <= current.RingEpoch;
        if (news.RingEpoch < current.RingEpoch || news.Generation < current.Generation || (isOfSameOwners && isOtherRing))
            return ConfigurationReasons.OtherRing();
        if (!news.Floors.Covers(current.Floors))
            return FloorReasons.WrongStep();
        if (current.ClusterId != 0 && !BucketRules.Continues(current.Buckets, news.Buckets))
            return BucketReasons.WrongStep();
        if (current.Secret is not null && news.Secret != current.Secret)
            return ConfigurationReasons.SecretStep();
        bool isLower = news.Formats.Required < current.Formats.Required || news.Formats.Active < current.Formats.Active;
        return isLower ? ConfigurationReasons.FormatStep() : null;
    }

    /// <summary>Whether both have the same encoding.</summary>
    public static bool AreEqual(ClusterConfiguration left, ClusterConfiguration right) =>
        ConfigurationCodec.Encode(left).Span.SequenceEqual(ConfigurationCodec.Encode(right).Span);

    /// <summary>Whether both lists give the same ring: equal names, weights, zones and places.</summary>
    public static bool AreAlike(IReadOnlyList<RingMember>? left, IReadOnlyList<RingMember>? right) =>
        left is null || right is null ? left is null && right is null : RingMember.HaveSamePlaces(left, right);

    // Successors with the same ring, except founding.
    private static Reason? WhyNotBeside(ClusterConfiguration before, ClusterConfiguration after)
    {
        if (before.Phase == TopologyPhase.WriteNew && after.Phase == TopologyPhase.Settled)
        {
            return AreEqual(after, ConfigurationSteps.Advance(before) with { Members = after.Members })
                && AreAlike(after.Members, before.IsTakenBack ? before.Members : before.Next)
                ? null
                : ConfigurationReasons.WrongEnd();
        }

        bool isSame = AreAlike(before.Members, after.Members) && AreAlike(before.Next, after.Next)
            && before.IsTakenBack == after.IsTakenBack;
        if (before.Phase != after.Phase || !isSame)
            return ConfigurationReasons.SameRingEpoch(EnumText.Of(before.Phase), EnumText.Of(after.Phase));
        if (AreEqual(before with { Epoch = after.Epoch, LeaseEpochs = before.LeaseEpochs + 1, Workers = after.Workers }, after))
            return LeaseRules.WhyNot(before.Workers, after.Workers);
        bool isOnlyStaged = AreEqual(before.Following() with { Staged = after.Staged }, after);
        if (isOnlyStaged && before.Phase == TopologyPhase.Settled)
            return null;
        bool isOnlyIdentity = AreEqual(before.Following() with { Members = after.Members, Next = after.Next }, after);
        if (isOnlyIdentity)
            return null;
        bool isOnlyGone = AreEqual(before.Following() with { Gone = after.Gone }, after) && IsWithin(before.Gone, after.Gone);
        return isOnlyGone && before.Phase != TopologyPhase.Settled
            ? null
            : ConfigurationReasons.SeveralChanges();
    }

    private static Reason? WhyNotOfRing(ClusterConfiguration before, ClusterConfiguration after)
    {
        if (after.RingEpoch != after.Epoch)
            return ConfigurationReasons.NewRingEpoch(after.Epoch, after.RingEpoch);
        bool isFollowed = (before.Phase, after.Phase) switch
        {
            (TopologyPhase.Settled, TopologyPhase.WriteBothReadOld) =>
                before.Staged.Count > 0 && AreEqual(ConfigurationSteps.Commit(before).Configuration ?? before, after),
            (TopologyPhase.WriteBothReadOld, TopologyPhase.WriteBothReadNew) or (TopologyPhase.WriteBothReadNew, TopologyPhase.WriteNew) =>
                !before.IsTakenBack && AreAlike(before.Next, after.Next)
                    && AreEqual(ConfigurationSteps.Advance(before) with { Next = after.Next }, after),
            (TopologyPhase.WriteBothReadOld, TopologyPhase.WriteNew) =>
                IsWithin(before.Gone, after.Gone) && AreEqual(ConfigurationSteps.ClearAway(before, []) with { Gone = after.Gone }, after),
            (TopologyPhase.WriteBothReadNew, TopologyPhase.WriteBothReadOld) =>
                IsWithin(before.Gone, after.Gone) && AreEqual(ConfigurationSteps.GoBack(before, []) with { Gone = after.Gone }, after),
            _ => false,
        };
        return isFollowed ? null : ConfigurationReasons.WrongPhase(EnumText.Of(after.Phase), EnumText.Of(before.Phase));
    }

    private static bool IsFounding(ClusterConfiguration before, ClusterConfiguration after)
    {
        if (after.ClusterId == 0 || !AreAlike(before.Members, after.Members) || after.Members.Any(static member => member.StoreId == 0))
            return false;
        ClusterConfiguration founded = before.Following() with
        {
            ClusterId = after.ClusterId, Members = after.Members, Generation = Math.Min(after.Generation, 1),
        };
        if (!IsSameRing(before, after))
            return AreEqual(SecretRules.Founded(FormatRules.FoundedAt(founded, after.Formats.Required), after.Secret), after);

        // A voter may have stored the founding of an earlier release, which only required its level. That value must be decided.
        founded = founded with { Buckets = after.Buckets.Equals(BucketCatalog.OfNewCluster) ? after.Buckets : founded.Buckets };
        return AreEqual(FormatRules.Requiring(founded, after.Formats.Required), after);
    }

    private static bool IsSameRing(ClusterConfiguration before, ClusterConfiguration after) => before.RingEpoch == after.RingEpoch;

    private static bool IsWithin(IReadOnlyList<NodeId> few, IReadOnlyList<NodeId> many) => few.All(many.Contains);

    private static void AddTextProblems(IReadOnlyList<RingMember> members, List<Reason> problems)
    {
        for (int i = 0; i < members.Count; i++)
        {
            RingMember member = members[i];
            if (i > 0 && members[i - 1].Node >= member.Node)
                problems.Add(ConfigurationReasons.MemberOrder(member.Node.Name));
            AddTextProblems(member, problems);
        }
    }

    private static void AddTextProblems(RingMember member, List<Reason> problems)
    {
        string?[] texts = [member.Node.Name, member.Zone, member.Endpoint, member.Http, member.Place, member.Datacenter ?? ""];
        foreach (string? text in texts)
        {
            if (text is null || !ConfigurationCodec.IsText(text))
                problems.Add(RingReasons.TextLength(ConfigurationCodec.TextBytesMax, member.Node.Name));
        }
    }

    // Gossip identifies members by the 32-bit hash of their names.
    private static void AddHashProblems(ClusterConfiguration configuration, List<Reason> problems)
    {
        IEnumerable<RingMember> staged = configuration.Staged.Select(static change => change.Member).OfType<RingMember>();
        SortedSet<NodeId> names = [.. configuration.Members.Concat(configuration.Next ?? []).Concat(staged).Select(static one => one.Node)];
        var hashes = new Dictionary<uint, NodeId>();
        foreach (NodeId name in names)
        {
            if (!hashes.TryAdd(GossipEntry.HashOf(name), name))
                problems.Add(RingReasons.SameHash(hashes[GossipEntry.HashOf(name)].Name, name.Name));
        }
    }

    private static void AddGoneProblems(ClusterConfiguration configuration, List<Reason> problems)
    {
        for (int i = 0; i < configuration.Gone.Count; i++)
        {
            NodeId gone = configuration.Gone[i];
            if (i > 0 && configuration.Gone[i - 1] >= gone)
                problems.Add(ConfigurationReasons.DeadOrder(gone.Name));
            if (!StagedChanges.Has(configuration.Members, gone) && !StagedChanges.Has(configuration.Next ?? [], gone))
                problems.Add(ConfigurationReasons.DeadStranger(gone.Name));
        }

        if (configuration.Gone.Count > 0 && configuration.Phase == TopologyPhase.Settled)
            problems.Add(ConfigurationReasons.DeadWithoutChange());
        if (configuration.Everyone.Count == 0)
            problems.Add(StagingReasons.AllDead());
    }

    private static void AddChangeProblems(StagedChange change, List<Reason> problems)
    {
        if (change.Kind > ChangeKind.Replicas)
            problems.Add(ConfigurationReasons.ChangeKind((byte)change.Kind));
        else if (string.IsNullOrEmpty(change.Node.Name) || !ConfigurationCodec.IsText(change.Node.Name))
            problems.Add(ConfigurationReasons.ChangeWithoutNode(ConfigurationCodec.TextBytesMax));
        else if (change.Member is null != (change.Kind is ChangeKind.Leave or ChangeKind.Replicas))
            problems.Add(StagingReasons.WrongMember(change.Node.Name));
        else if (change.Member is { } member)
            AddTextProblems(member, problems);
    }
}
