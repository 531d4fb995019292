using AkkaKv.Api;
using AkkaKv.Core.Membership;
using AkkaKv.Core.Node;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Settings;
using AkkaKv.Node.Stores;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Testing;

/// <summary>The plans of real nodes, with few partitions and short intervals.</summary>
internal static class TestPlans
{
    // A start fills a segment with zeros, and a restart reads it. A larger value still gets a segment of its size.
    private const long SegmentBytes = 4 << 20;

    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan Gossip = TimeSpan.FromMilliseconds(100);

    public static IEnumerable<KvNodePlan> Of(NodeSettings first, TestStoreOptions options)
    {
        // The network reports each cut, so silence only means a busy machine or a debugger.
        MembershipOptions membership = UpkeepOptions.MembershipOf(Gossip, TimeSpan.FromHours(1), first.Upkeep.Membership.Phi.Threshold);
        foreach (string name in first.Cluster.Members.Select(static member => member.Name))
        {
            NodeSettings settings = first with { Node = first.Node with { Name = name } };
            NodePlan plan = SettingsPlan.Of(settings, happened => options.Log?.Invoke($"{name}: {happened.Text}"));
            NodeOptions actors = plan.Actors with
            {
                // A test moves all clocks at once, which the nodes would learn from each other only by the next gossip.
                Membership = membership with { SetsClusterClock = false },
                Hints = plan.Actors.Hints with { SpreadMax = Poll },
                TopologyOptions = plan.Actors.TopologyOptions with { PollInterval = Poll, DigestInterval = Gossip },
                AntiEntropy = plan.Actors.AntiEntropy with { RebuildPoll = Poll, RetryDelay = Poll },
            };
            StoreOptions store = plan.Store with { Time = new NodeClock(options.Clock) };
            plan = plan with
            {
                Actors = actors,
                DataDirectory = null,
                Disk = plan.DataDirectory is null ? null : new MemoryDisk($"the memory of {name}"),
                Store = options.Settings.ContainsKey("Store:SegmentBytes") ? store : store with { SegmentBytes = SegmentBytes },
            };
            yield return new(plan, NodeOpening.RuntimeOf(settings, plan, isInProgram: true) with { LoopsPollSockets = false });
        }
    }

    /// <summary>The settings of the first node.</summary>
    public static NodeSettings SettingsOf(TestStoreOptions options)
    {
        var layout = DatacenterLayout.Of(options.Datacenters);
        int replicas = layout?.N ?? Math.Min(options.Nodes, 3);
        var node = new AkkaKvNodeOptions { NodeName = "node-1", Partitions = 16, N = replicas };
        node.R = node.W = (replicas / 2) + 1;
        if (options.Datacenters is { } datacenters)
            node.Settings[DatacenterSettings.LayoutName] = datacenters;

        // A FakeTimeProvider begins in the year 2000, before the default epoch.
        const string Epoch = "Ids:EpochMillis";
        long yesterday = Math.Max(0, options.Clock.GetUtcNow().ToUnixTimeMilliseconds() - TimeSpan.MillisecondsPerDay);
        if (yesterday < long.Parse(SettingsCatalog.All.First(static setting => setting.Name == Epoch).Default!))
            node.Settings[Epoch] = $"{yesterday}";
        foreach ((string name, string value) in options.Settings)
            node.Settings[name] = value;

        // A member needs an endpoint, although it is neither opened nor dialled.
        for (int number = 1; number <= options.Nodes; number++)
            node.Members.Add(new AkkaKvMember($"node-{number}", $"127.0.0.1:{number}") { Datacenter = layout?.DatacenterAt(number - 1) });
        return node.Build(system: null).Settings;
    }

    /// <summary>Timers keep real time: a stopped clock would stop elections and retries, and a jump would end running requests.</summary>
    private sealed class NodeClock(TimeProvider wall) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => wall.GetUtcNow();
    }
}
