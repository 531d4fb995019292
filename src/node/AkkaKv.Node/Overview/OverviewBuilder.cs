using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Api.Reports;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Node;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using AkkaKv.Node.Services;
using AkkaKv.Node.Stores;
using AkkaKv.Node.Traffic;
using AkkaKv.Serving.Metrics;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Node.Overview;

/// <summary>Collects the samples of all members and merges them. One call runs at a time.</summary>
internal sealed class OverviewBuilder(
    NodeService admin, GatewayCalls gateways, MemberCalls calls, NodePlan node, string cluster, TimeProvider clock)
{
    private const int EventsMax = 100;

    private static readonly TimeSpan SampleTimeout = TimeSpan.FromSeconds(3);

    // The members dial a node that was away only every few seconds.
    private static readonly TimeSpan ConnectingMax = TimeSpan.FromSeconds(15);

    private readonly RingViews _rings = new(admin, clock);

    private NodeOptions Options => node.Actors;

    public async Task<KvResult<ClusterOverview>> BuildAsync()
    {
        var view = await gateways.AskAsync<TopologyViewResponse>(ActorRole.Topology, static to => new TopologyViewRequest(to), default);
        if (view is null)
            return gateways.Busy();

        // The view arrives on an event loop.
        await Task.Yield();
        ClusterStatus status = node.Reported(admin.Topology.StatusOf(view)).Value;
        string self = Options.Self.Name;
        string[] names = [.. status.Everyone().Select(static member => member.Name).Union([self])];
        MemberResponse[] responses = await Task.WhenAll(names.Select(name => calls.CallAsync(name, new(), SampleTimeout)));
        Dictionary<string, MemberResponse> byName = names.Zip(responses).ToDictionary(StringComparer.Ordinal);
        MemberSample[] samples = [.. responses.Select(static response => response.Sample).OfType<MemberSample>()];
        IReadOnlyList<MemberInfo> seen = byName[self].Sample!.Details.Report.Members;
        MemberOverview[] members = [.. status.Everyone().Select(member => MemberOf(member, byName[member.Name], seen, samples))];
        KeyLoad[] keys = KeysOf(samples);
        KvResult<ChangePlanInfo> plan = await _rings.PlanAsync(status);
        var overview = new ClusterOverview(
            clock.GetUtcNow(),
            self,
            cluster,
            Options.Membership.Phi.Threshold,
            Problems: [],
            members,
            _rings.Of(view.Configuration, status, members),
            status,
            plan.ValueOrDefault,
            OperationsOf(samples),
            [.. keys.Where(static key => key.PerSecond > 0).OrderByDescending(static key => key.PerSecond)],
            [.. keys.Where(static key => key.Bytes >= KeyTally.LargeBytesMin).OrderByDescending(static key => key.Bytes)],
            IdsOf(Options),
            [.. samples.SelectMany(static sample => sample.Events).OrderByDescending(static logged => logged.At).Take(EventsMax)]);
        NodeAnswer[] answers = [.. members.Select(
            one => new NodeAnswer(one.Member, one.Details?.Health, byName[one.Member.Name].Sample?.Details.Report, Error: null))];
        DatacenterState[] datacenters = DatacenterState.Of(seen, [.. samples.SelectMany(static one => one.Details.Report.Hints)]);
        MemberDetails own = byName[self].Sample!.Details;
        overview = overview with
        {
            Datacenters = datacenters.Length > 0 ? datacenters : null,
            IsStarting = HasJustRestarted(own) && IsConnecting(status, own, samples),
            Join = node.Shared,
        };
        return overview with { Problems = ClusterProblems.Of(overview, own, answers, plan.Error, Options) };
    }

    private bool HasJustRestarted(MemberDetails own) =>
        node is { IsJoining: false, Actors.Configuration.ClusterId: not 0 } && clock.GetUtcNow() - own.StartedAt < ConnectingMax;

    // A member that this node has reached and lost again is a real fault.
    private static bool IsConnecting(ClusterStatus status, MemberDetails own, MemberSample[] samples) =>
        !own.Report.Members.Any(static member => member.Health?.State is MemberState.Disconnected or MemberState.Suspected)
        && (status.NoMajority is not null || own is { Health.Ready: false, Draining: false } || samples.Length < own.Report.Members.Count
            || samples.Any(static sample => sample.Details.Report.Members.Any(static member => !member.Reachable)));

    private static IdsOverview? IdsOf(NodeOptions options) => options.Ids?.Layout is { } ids
        ? new(DateTimeOffset.FromUnixTimeMilliseconds(Math.Min(ids.HorizonUnixMillis, ValueContent.LastMillis)), ids.WorkerMax + 1)
        : null;

    private static OperationLoad[] OperationsOf(MemberSample[] samples) =>
    [
        .. samples.SelectMany(static sample => sample.Operations)
            .GroupBy(static one => (one.Protocol, one.Operation))
            .Select(static same => RequestTally.Sum(same.Key.Protocol, same.Key.Operation, [.. same]))
            .OrderByDescending(static load => load.PerSecond),
    ];

    private static KeyLoad[] KeysOf(MemberSample[] samples) =>
    [
        .. samples.SelectMany(static sample => sample.Keys)
            .GroupBy(static key => new EntryKey(key.Bucket, key.KeyBase64))
            .Select(static same => same.MaxBy(key => key.Bytes)! with { PerSecond = Math.Round(same.Sum(key => key.PerSecond), 1) }),
    ];

    // In the last phase of its leave, a member is no longer in the ring.
    private MemberOverview MemberOf(ClusterMember member, MemberResponse response, IReadOnlyList<MemberInfo> seen, MemberSample[] samples)
    {
        (string name, bool isReachable) = (member.Name, response != MemberCalls.Unreachable);
        return new MemberOverview(
            seen.FirstOrDefault(one => one.Name == name)
                ?? new(name, member.Endpoint, member.Http, member.Zone, member.Weight, isReachable, name == Options.Self.Name, 0),
            samples.SelectMany(static one => one.Details.Report.Hints).Where(hints => hints.Target == name).Sum(static hints => hints.Keys),
            response.Failure,
            response.Sample?.Details is { } details ? details with { Report = details.Report with { Members = [] } } : null);
    }
}
