using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Origins;

/// <summary>A <see cref="TestWorld"/> whose nodes know the leaders of all logs.</summary>
internal sealed class OriginWorld
{
    private readonly GroupMap _groups;
    private ulong _lastNumber;

    /// <param name="bucket">The settings of the bucket db0; null for the defaults.</param>
    public OriginWorld(int nodes, BucketDefaults? bucket = null, int loops = 1, TransactionLimits? limits = null, int n = 3, int rivalledMin = 2)
    {
        var gateway = new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [], Gateways = loops };
        gateway = bucket is null ? gateway : gateway with { Buckets = new Dictionary<string, BucketDefaults> { ["db0"] = bucket } };
        gateway = gateway with { Transactions = limits ?? gateway.Transactions, RivalledMin = rivalledMin };
        World = new TestWorld(nodes, n, gateway: gateway, votes: true, isFounded: true);
        World.Advance(TimeSpan.FromSeconds(1));
        _groups = new GroupMap(World.Ring);

        // Each node finds each leader, so that a test counts only the messages of its own requests.
        foreach (NodeId node in World.Nodes)
            Array.ForEach(KeysOfGroups(_groups.All.Count), key => World.RunAll(node, $"get {key}").ShouldBe([""]));
        World.Trace.Clear();
    }

    public TestWorld World { get; }

    /// <summary>The tasks that have reached a member from another node, apart from those that ask for the leader.</summary>
    public LeaderTask[] Sent => [.. World.Trace.Where(sent => sent.From.Node != sent.To.Node && sent.To.Role == ActorRole.Groups)
        .SelectMany(sent => TasksOf(sent.Message)).Where(task => task is not LocateTask)];

    public int Responses => World.Trace.Count(sent => sent.From.Node != sent.To.Node && sent.Message is LeaderResponses);

    public static IEnumerable<LeaderTask> TasksOf(Message message) => (message as LeaderRequests)?.Requests.Select(one => one.Task) ?? [];

    /// <summary>One key of each of so many groups.</summary>
    public string[] KeysOfGroups(int count) =>
        [.. Enumerable.Range(0, 1000).Select(at => $"k{at}").DistinctBy(key => GroupOf(key).Name).Take(count)];

    public NodeId LeaderOf(string key) => GroupOf(key).Address.Voters[0];

    /// <summary>A node that leads none of these keys.</summary>
    public NodeId OtherThanLeadersOf(params string[] keys) => World.Nodes.Except(keys.Select(LeaderOf)).First();

    public TestTransaction Begin(NodeId node) => new(World, node, "db0", ++_lastNumber, isRepeated: false);

    /// <summary>The node stops for good, and the others notice.</summary>
    public void Kill(NodeId node) => World.Split(node);

    public Group GroupOf(string key) => _groups.Of(StoreKey.Of("db0", Encoding.UTF8.GetBytes(key)));
}
