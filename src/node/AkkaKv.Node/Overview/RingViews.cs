using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;

namespace AkkaKv.Node.Overview;

/// <summary>The rings before and after a change, and its plan. They are cached, because a placement takes milliseconds.</summary>
internal sealed class RingViews(IClusterAdmin admin, TimeProvider clock)
{
    // The warnings of a plan also depend on which nodes are reachable.
    private static readonly TimeSpan PlanLifetime = TimeSpan.FromSeconds(10);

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
        if (status.Staged.Count == 0)
            return default;
        if (_plan.Epoch != status.Epoch || clock.GetElapsedTime(_plan.At) > PlanLifetime)
        {
            _plan = (status.Epoch, clock.GetTimestamp(), await admin.PlanAsync());
            await Task.Yield();
        }

        // An operator must not commit a newer plan than the picture shows.
        return _plan.Value.ValueOrDefault?.Epoch > status.Epoch ? default : _plan.Value;
    }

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
