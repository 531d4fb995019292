using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Registers;

/// <summary>Requests to a strong bucket of a <see cref="TestWorld"/>. Nodes are given by their index.</summary>
internal static class RegisterWorld
{
    public const string Bucket = "strong:test";

    public static StrongStep Step(StepKind kind, string key = "key") => new(kind, Encoding.UTF8.GetBytes(key));

    public static StrongStep Put(string value, string key = "key") => Step(StepKind.Put, key) with { Value = Encoding.UTF8.GetBytes(value) };

    public static ulong Start(this TestWorld world, int node, StrongStep[] steps, string? id = null) =>
        world.Ask(world.Nodes[node], caller => new GatewayStrongRequest(new(Bucket, steps) { Id = id }, caller));

    public static ulong Start(this TestWorld world, int node, StrongStep step, CommandOperation operation) =>
        world.Ask(world.Nodes[node], caller => new GatewayStrongRequest(new(Bucket, [step]), caller) { Operation = operation });

    /// <summary>The owners of "key" in their order, and then the other nodes.</summary>
    public static int[] Ranked(this TestWorld world) =>
        [.. world.CandidatesOf(EntryKey.FromText(Bucket, "key")).Union(world.Nodes).Select(node => Array.IndexOf(world.Nodes, node))];

    public static KvResult<StrongResult> Await(this TestWorld world, ulong call)
    {
        for (int millis = 0; millis < 3000 && world.Reply<RegisterResponse>(call) is null; millis++)
            world.Advance(TimeSpan.FromMilliseconds(1));
        return world.TakeReply<RegisterResponse>(call).Result;
    }

    public static KvResult<StrongResult> Execute(this TestWorld world, int node, StrongStep step, string? id = null) =>
        world.Await(world.Start(node, [step], id));

    public static string Read(this TestWorld world, int node, string key = "key") => world.Execute(node, Step(StepKind.Get, key)).Text();

    public static string Text(this KvResult<StrongResult> result) => Encoding.UTF8.GetString(result.Value.Steps[0].Value.Span);
}
