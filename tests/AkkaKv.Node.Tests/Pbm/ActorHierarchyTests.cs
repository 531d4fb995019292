using AkkaKv.Api;
using AkkaKv.Api.Pbm;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Tests.Hosting;

namespace AkkaKv.Node.Tests.Pbm;

public sealed class ActorHierarchyTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("akkakv-hierarchy-").FullName;
    private readonly int _port = FreePorts.TakeRow(1);

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task The_actors_of_all_event_loops_follow_those_of_Akka()
    {
        var settings = new Dictionary<string, string>
        {
            ["Akka:CommandPort"] = $"{_port}",
            ["Cluster:Partitions"] = "8",
            ["Node:Loops"] = "2",
            ["Limits:RequestTimeoutMillis"] = "30000",
        };
        await using var program = new ProgramNode(akka => akka.WithAkkaKvSingleNode(_directory, settings));
        await program.StartAsync();
        await AkkaKvExtension.Of(program.System).Started;

        string before = await HierarchyAsync();
        before.ShouldMatch(@"(?s)^/user\n/user/akkakv-gateway\n.*Count: \d+ actors\n[^\n]*event loops.*\nCount: \d+ types$");
        foreach (string single in new[] { "RingManagerActor", "MembershipActor", "AntiEntropyActor", "IdActor" })
            before.ShouldContain($"\n{single} | 1 running | 1 started\n");
        before.ShouldContain("\nGatewayActor | 2 running");
        before.ShouldContain("\nReplicaActor | 8 running");
        before.ShouldContain("\nHintActor | 8 running");
        before.ShouldContain("\nQuorumCoordinator | 0 running | 0 started\n");

        IAkkaKvClient client = AkkaKvExtension.Of(program.System).Client;
        (await client.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("v"u8.ToArray()))).Error.ShouldBeNull();

        (await HierarchyAsync()).ShouldMatch(@"\nQuorumCoordinator \| 0 running \| [1-9]\d* started\n");
        (await HierarchyAsync(new() { ["start"] = "/user" })).ShouldMatch(@"\nCount: \d+ actors$");
    }

    private async Task<string> HierarchyAsync(Dictionary<string, string>? options = null)
    {
        using var client = new CommandClient(_port);
        await client.ReadGreetingAsync();
        await client.SendAsync(new PbmRequest("actor hierarchy", options));
        (await client.ReadEndAsync()).End.ShouldBe(PbmEnd.Ok);
        return string.Join('\n', client.Printed);
    }
}
