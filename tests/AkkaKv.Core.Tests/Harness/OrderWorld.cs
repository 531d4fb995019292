using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Replication;
using AkkaKv.Core.Ring;

namespace AkkaKv.Core.Tests.Harness;

/// <summary>Commands on one key of a <see cref="TestWorld"/>.</summary>
internal static class OrderWorld
{
    /// <summary>The outcome of a command that its run has left to a request of its own.</summary>
    public const string Alone = "alone";

    public static EntryKey Key { get; } = EntryKey.FromText("db0", "k");

    /// <summary>The options of KV.SET, whose put passes no log.</summary>
    public static RequestOptions Unordered { get; } = new() { KeepsSiblings = true };

    public static TestWorld Of(
        int nodes, WithoutMajority? choice = null, FormatLevel formats = FormatLevels.Newest, int loops = 1, GatewayOptions? gateway = null)
    {
        gateway ??= new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [], WithoutMajority = choice, Gateways = loops };
        var world = new TestWorld(nodes, gateway: gateway, votes: true);
        world.Adopt(world.Topology with { Epoch = 2, Formats = formats, IsFounded = formats != FormatLevel.Baseline });
        world.Advance(TimeSpan.FromSeconds(1));
        world.Trace.Clear();
        return world;
    }

    public static CommandOperation CommandOf(string line) => new([.. line.Split(' ').Select(Encoding.UTF8.GetBytes)], IsResp3: false);

    public static ulong Start(this TestWorld world, NodeId node, OrderedOperation operation) =>
        world.Ask(node, caller => new GatewayOperationRequest(Key, operation, RequestOptions.Default, caller));

    public static T Wait<T>(this TestWorld world, ulong call)
        where T : Message
    {
        for (int millis = 0; millis < 3000 && world.Reply<T>(call) is null; millis += 5)
            world.Advance(TimeSpan.FromMilliseconds(5));
        return world.TakeReply<T>(call);
    }

    /// <summary>The values of the reply, or the outcome of the failure.</summary>
    public static string TextOf(KvResult<OperationResult> result) => result.Error?.Outcome.ToString() ?? string.Join(' ', Encoding.UTF8
        .GetString(result.Value.Reply.Span).Split("\r\n").Where(line => line is [not ('$' or '*'), ..])).TrimStart(':', '+');

    public static string Finish(this TestWorld world, ulong call) => TextOf(world.Wait<GatewayOperationResponse>(call).Result);

    public static string Run(this TestWorld world, NodeId node, string line) => world.Finish(world.Start(node, CommandOf(line)));

    public static ulong StartAll(this TestWorld world, NodeId node, params string[] lines)
    {
        RunCommand[] commands = [.. lines.Select(CommandOf).Select(command => new RunCommand(StoreKey.Of(Key.Bucket, command.Parts[1]), command))];
        return world.Ask(node, caller => new GatewayRunRequest(Key.Bucket, commands, RequestOptions.Default, caller));
    }

    public static string[] FinishAll(this TestWorld world, ulong call) =>
        [.. world.Wait<GatewayRunResponse>(call).Results.Select(result => result == default ? Alone : TextOf(result))];

    public static string[] RunAll(this TestWorld world, NodeId node, params string[] lines) => world.FinishAll(world.StartAll(node, lines));

    /// <summary>Sends the commands without a result again, as a client's connection does.</summary>
    public static string[] RunToEnd(this TestWorld world, NodeId node, params string[] lines)
    {
        List<string> replies = [];
        while (replies.Count < lines.Length)
            replies.AddRange(world.RunAll(node, lines[replies.Count..]));
        return [.. replies];
    }

    /// <summary>The messages of logs that a message between two nodes has.</summary>
    public static IEnumerable<RaftMessage> RaftMessagesOf(Message message) =>
        (message as RaftEnvelopes)?.Envelopes.Select(envelope => envelope.Message) ?? [];

    public static bool IsAppend(Message message) => RaftMessagesOf(message).Any(one => one is AppendRequest);

    public static void Split(this TestWorld world, params NodeId[] side)
    {
        world.Loses = (from, to, _) => side.Contains(from.Node) != side.Contains(to.Node);
        foreach (NodeId other in world.Nodes.Except(side))
            Array.ForEach(side, node => world.Disconnect(node, other));
    }

    /// <summary>Mends all links, waits for the hints, and returns the key's values on all owners.</summary>
    public static string[] Heal(this TestWorld world, EntryKey? key = null)
    {
        world.Loses = (_, _, _) => false;
        foreach (NodeId node in world.Nodes)
            Array.ForEach([.. world.Nodes.Where(other => other > node)], other => world.Connect(node, other));
        world.Advance(new HintOptions().SpreadMax + TimeSpan.FromSeconds(1));
        return [.. world.Get(world.Nodes[0], key ?? Key, new RequestOptions(N: 3, R: 3)).Value.Siblings.Select(one => Encoding.UTF8.GetString(one.Value.Span))];
    }
}
