using AkkaKv.Api;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Topology;

/// <summary>A change of some buckets, made in one decision.</summary>
/// <param name="Empties">True begins a new generation of each; false replaces their settings.</param>
/// <param name="Settings">Null removes the settings.</param>
public sealed record BucketEdit(IReadOnlyList<string> Buckets, bool Empties, BucketSettings? Settings = null)
{
    /// <summary>Only the settings that <see cref="Settings"/> names change. The decision reads the others, so no change is lost.</summary>
    public bool KeepsOthers { get; init; }

    /// <summary>The cluster's new rule; null keeps it.</summary>
    public MajorityRule? MajorityRule { get; init; }
}

/// <summary>Lets the members decide on a change of buckets. Answered by <see cref="TopologyChangeResponse"/>.</summary>
/// <param name="ChangeId">See <see cref="BucketCatalog.ChangeId"/>.</param>
/// <param name="EnteredByAll">An epoch that every member has entered; 0 when none is known.</param>
internal sealed record BucketDecisionRequest(BucketEdit Edit, ulong ChangeId, long EnteredByAll, Address ReplyTo) : Message;

/// <summary>The decisions that change <see cref="ClusterConfiguration.Buckets"/>; pure. See ADR 96.</summary>
internal static class BucketRules
{
    /// <summary>The limit of buckets with settings, and of those with a generation. Each decision sends and stores all.</summary>
    public const int BucketsMax = 1024;

    /// <summary>Possible in any phase. As with a lease, the ring keeps its epoch and the nodes' work continues.</summary>
    public static ConfigurationStep Change(ClusterConfiguration before, BucketEdit edit, ulong changeId, long enteredByAll)
    {
        var entries = new SortedDictionary<string, BucketEntry>(StringComparer.Ordinal);
        foreach (BucketEntry entry in before.Buckets.Entries)
            entries[entry.Name] = enteredByAll >= before.Buckets.Epoch ? entry with { FormerQuorum = 0 } : entry;
        foreach (string name in edit.Buckets)
        {
            BucketEntry entry = entries.GetValueOrDefault(name) ?? new BucketEntry(name);
            BucketSettings? settings = edit.KeepsOthers ? edit.Settings?.Over(entry.Settings) : edit.Settings;
            entries[name] = edit.Empties
                ? entry with { Generation = before.Epoch + 1 }
                : WithHistory(entry, settings?.History, before.Epoch + 1) with
                {
                    Settings = settings,
                    FormerQuorum = LowestQuorumOf(entry) ?? 0,
                };
        }

        IEnumerable<BucketEntry> needed = entries.Values.Where(static entry => entry != new BucketEntry(entry.Name));
        MajorityRule rule = edit.MajorityRule ?? before.Buckets.MajorityRule;
        return ConfigurationStep.To(With(before, new BucketCatalog(before.Epoch + 1, changeId, [.. needed]) { MajorityRule = rule }));
    }

    /// <summary>The lowest agreed R or W that any member may use; null when there is none.</summary>
    public static int? LowestQuorumOf(BucketEntry entry) =>
        new[] { entry.Settings?.R, entry.Settings?.W, entry.FormerQuorum == 0 ? null : entry.FormerQuorum }
            .Min(static quorum => Quorums.IsByDatacenter(quorum) ? 1 : quorum);

    /// <summary>Why a successor with other buckets may not follow; null when it may.</summary>
    public static Reason? WhyNot(ClusterConfiguration before, ClusterConfiguration after) =>
        after.Buckets.Epoch == after.Epoch && ConfigurationRules.AreEqual(With(before, after.Buckets), after)
            && Continues(before.Buckets, after.Buckets)
            ? null
            : BucketReasons.WrongStep();

    /// <summary>Whether no retired key would be visible again.</summary>
    public static bool Continues(BucketCatalog before, BucketCatalog after) => after.Epoch > before.Epoch
        ? before.Entries.All(entry => after.GenerationOf(entry.Name) >= entry.Generation)
        : after.Equals(before);

    /// <returns>Null when the buckets of the configuration are valid.</returns>
    public static Reason? ProblemOf(ClusterConfiguration configuration)
    {
        BucketCatalog catalog = configuration.Buckets;
        if (catalog.MajorityRule > MajorityRule.Accept)
            return BucketReasons.Malformed();
        if (catalog.Equals(BucketCatalog.Empty) || catalog.Equals(BucketCatalog.OfNewCluster))
            return null;
        if (catalog.Entries.Count(static entry => entry.Generation > 0) > BucketsMax)
            return BucketReasons.TooManyEmptied(BucketsMax);
        if (catalog.Entries.Count(static entry => entry.Settings is not null || entry.Generation == 0) > BucketsMax)
            return BucketReasons.TooMany(BucketsMax);

        bool isOrdered = catalog.Entries.Zip(catalog.Entries.Skip(1), static (one, next) => string.CompareOrdinal(one.Name, next.Name))
            .All(static order => order < 0);
        bool isPast = catalog.Epoch >= Math.Max(1, catalog.LastGeneration) && catalog.Epoch <= configuration.Epoch;
        return isOrdered && isPast && catalog.Entries.All(IsValid) ? null : BucketReasons.Malformed();
    }

    // A cursor knows the shortest history that it has met. It misses one that was cut and prolonged again in its absence.
    private static BucketEntry WithHistory(BucketEntry entry, TimeSpan? history, long epoch) => (entry.Settings?.History, history) switch
    {
        (_, null) => entry with { HistorySince = 0, HistoryCutIn = 0 },
        (null, _) => entry with { HistorySince = epoch },
        var (old, next) when next < old => entry with { HistoryCutIn = epoch },
        var (old, next) when next > old => entry with { HistorySince = Math.Max(entry.HistorySince, entry.HistoryCutIn) },
        _ => entry,
    };

    // A new register would begin with low versions, and would not know who holds its locks. So strong buckets have no generations.
    private static bool IsValid(BucketEntry entry) => StoreKey.CanBe(entry.Name, "k"u8)
        && (entry.Generation == 0 || (entry.Generation > 0 && !StrongNames.IsStrong(entry.Name)))
        && entry.Settings?.R is null or Quorums.Local or (>= 1 and <= RingTopology.ReplicaCountMax)
        && entry.Settings?.W is null or Quorums.Local or Quorums.Each or (>= 1 and <= RingTopology.ReplicaCountMax)
        && (entry.Settings?.EvictAboveBytes is not { } bytes || (bytes > 0 && !StrongNames.IsStrong(entry.Name)))
        && (entry.Settings?.History is not { } history || (history.TotalSeconds >= 1 && history <= BucketSettings.HistoryMax))
        && (entry.Settings?.DefaultTtl is not { } ttl || (ttl.TotalMilliseconds >= 1 && ttl <= BucketSettings.TtlMax));

    private static ClusterConfiguration With(ClusterConfiguration before, BucketCatalog buckets) =>
        before with { Epoch = before.Epoch + 1, LeaseEpochs = before.LeaseEpochs + 1, Buckets = buckets };
}
