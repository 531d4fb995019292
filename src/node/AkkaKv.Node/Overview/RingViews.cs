using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Reasons;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Overview;

/// <summary>The rings before and after a change, and its plan. They are cached, because a placement takes milliseconds.</summary>
internal sealed class RingViews(IClusterAdmin admin, TimeProvider clock)
{
    // The warnings of a plan also depend on which nodes are reachable.
    private static readonly TimeSpan PlanLifetime = TimeSpan.FromSeconds(10);

    // A node stages its join before it opens its store and its peer port.
    private static readonly TimeSpan JoinerStartMax = TimeSpan.FromSeconds(15);

    // For each staged joiner: the warning that it is silent, and when an overview first had its join.
    private Dictionary<string, long> _joinersSince = [];
    private (long Epoch, RingOverview? Value) _rings;
    private (long Epoch, long At, KvResult<ChangePlanInfo> Value) _plan;

    /// <summary>The reachable owners and all owners of each partition. The new owners count as soon as reads go to them.</summary>
    public static IEnumerable<(int Reachable, int All)> Replicas(
        RingOverview ring, ClusterStatus status, IEnumerable<MemberOverview> members)
    {
        HashSet<string> reachable = [.. members.Where(static one => one.Member.Reachable).Select(static one => one.Member.Name)];
        bool readsNew = status is { Phase: TopologyPhase.WriteBothReadNew } or { Phase: TopologyPhase.WriteNew, TakenBack: false };
        return (readsNew ? ring.Next! : ring.Owners).Select(owners => (owners.Count(reachable.Contains), owners.Count));
    }

    public RingOverview Of(ClusterConfiguration known, ClusterStatus status, IEnumerable<MemberOverview> members)
    {
        if (_rings.Value is null || _rings.Epoch != status.Epoch)
            _rings = (status.Epoch, Place(known));
        var lacking = Replicas(_rings.Value, status, members).Index().Where(static one => one.Item.Reachable < one.Item.All);
        return _rings.Value with { UnderReplicated = [.. lacking.Select(static one => one.Index)] };
    }

    /// <returns>Neither a plan nor an error when nothing is staged.</returns>
    public async Task<KvResult<ChangePlanInfo>> PlanAsync(ClusterStatus status)
    {
        _joinersSince = status.Staged.Where(static change => change.Kind is ChangeKind.Join or ChangeKind.Replace)
            .Select(static change => PlanReasons.JoinerSilent(change.Member!.Name).Text).Distinct(StringComparer.Ordinal)
            .ToDictionary(static text => text, text => _joinersSince.GetValueOrDefault(text, clock.GetTimestamp()), StringComparer.Ordinal);
        if (status.Staged.Count == 0)
            return default;
        bool awaitsJoiner = _plan.Value.ValueOrDefault?.Warnings.Any(_joinersSince.ContainsKey) == true;
        if (_plan.Epoch != status.Epoch || clock.GetElapsedTime(_plan.At) > (awaitsJoiner ? PlanLifetime / 10 : PlanLifetime))
        {
            _plan = (status.Epoch, clock.GetTimestamp(), await admin.PlanAsync());
            await Task.Yield();
        }

        // After a commit in the meantime, the refusal concerns another state than the picture shows.
        if (_plan.Value.ValueOrDefault is not { } plan)
        {
            bool isOutdated = (await admin.StatusAsync()).ValueOrDefault?.Epoch > status.Epoch;
            await Task.Yield();
            return isOutdated ? default : _plan.Value;
        }

        // An operator must not commit a newer plan than the picture shows.
        if (plan.Epoch > status.Epoch)
            return default;
        return plan with { Warnings = [.. plan.Warnings.Where(warning => !IsPremature(warning))] };
    }

    private bool IsPremature(string warning) =>
        _joinersSince.TryGetValue(warning, out long since) && clock.GetElapsedTime(since) < JoinerStartMax;

    private static RingOverview Place(ClusterConfiguration known)
    {
        string[][] before = OwnersOf((known with { Phase = TopologyPhase.Settled }).Ring);
        if ((known.Next is null ? ConfigurationSteps.Commit(known).Configuration : known) is not { } changing)
            return new RingOverview(before, null, [], []);
        string[][] after = OwnersOf(changing.NextRing());
        return new(before, after, [.. Enumerable.Range(0, before.Length).Where(at => !before[at].ToHashSet().SetEquals(after[at]))], []);
    }

    private static string[][] OwnersOf(RingTopology topology)
    {
        var ring = RingSnapshot.Of(topology);
        return [.. Enumerable.Range(0, ring.Partitions).Select(at => ring.OwnersOf(at).Select(static owner => owner.Name).ToArray())];
    }
}
