using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Cluster.Sharding;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Settings;

namespace AkkaKv.Cluster.Tests.Pbm;

/// <summary>The command host of nodes in Akka.NET programs.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class PbmProgramTests
{
    [Fact]
    public async Task Programs_join_show_their_own_entities_and_leave()
    {
        await using PbmProgram a = await PbmProgram.StartAsync();
        await using PbmProgram b = await PbmProgram.StartAsync(node => node.NodeName = "b");
        await using PbmProgram c = await PbmProgram.StartAsync(node => node.NodeName = "c");
        await a.Pbm.ExpectAsync($"cluster join -a {a.Node.Address}", "founds a new", code: 4);
        await a.Pbm.ExpectAsync("cluster join -a akka.tcp://other@127.0.0.1:1", "must be akka.tcp://program@", code: 2);
        await a.JoinAsync(a);
        await a.Pbm.ExpectAsync($"cluster join -a {b.Node.Address}", "must leave", code: 2);
        await ClusterSharding.Get(a.Node.System).ShardRegion("echo").Ask<string>("ü*/hello", Wait.Long);
        await a.Pbm.ExpectAsync("cluster-sharding entities -r echo", @"^ü\* \| shard \d\nCount: 1 entities$");
        await a.Pbm.ExpectAsync("cluster-sharding shards", "no region akkakv-replica", code: 1);
        await a.Pbm.ExpectAsync("actor hierarchy -s /system/sharding/echo -d 1", @"^(/system/sharding/echo)\n\1/\d\nCount: 2 actors$");
        await b.Pbm.ExpectAsync("cluster join -a akka.tcp://program@127.0.0.1:1 -t 200ms", "Nothing has changed", code: 5);
        await Task.WhenAll(b.JoinAsync(a), c.JoinAsync(a));
        await b.Pbm.WaitForAsync("cluster-sharding where -r echo -i ü*", $@"\| {a.Node.Address} \| running$");
        await a.Pbm.WaitUpAsync(3);

        // Each program has a store of its own.
        await a.Pbm.ExpectAsync("cluster leave", "0 of the store's 1 nodes", code: 4);
        await a.Pbm.ExpectAsync("cluster down -a d", "d is not in", code: 1);
        await a.Pbm.ExpectAsync("cluster down-unreachable", "^Count: 0 nodes$");
        await a.Pbm.ExpectAsync("cluster leave -a c", "has left");
        await a.Pbm.ExpectAsync("cluster show", "Count: 2 nodes");
        await b.Pbm.ExpectAsync($"cluster down -a {b.Node.Address} -y", "is down");
        await Task.WhenAll(b.Node.System.WhenTerminated, c.Node.System.WhenTerminated).WaitAsync(Wait.Long);
        await c.Pbm.ExpectAsync("cluster show", "No command host.*Akka:CommandPort", code: 5);
    }

    [Fact]
    public async Task Malformed_requests_change_nothing_and_other_clients_cannot_block_a_leave()
    {
        const string Leave = """{"command":"cluster leave","confirm":"yes"}""";
        await using PbmProgram program = await PbmProgram.StartAsync();
        PbmTool pbm = program.Pbm;
        await program.JoinAsync(program);
        string[] requests =
        [
            $"POST / HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: text/plain\r\nContent-Length: {Leave.Length + 1}\r\n\r\n{Leave}\n",
            Leave.PadRight(32 << 10), "null\n", "{}\n", "{\"command\":\"halt\"}\n", "{\"command\":\"cluster down\",\"confirm\":\"yes\"}\n",
            With("\"address\":\"b\""), With("\"options\":{\"adress\":\"b\"}"), With("\"options\":{\"address\":null}"),
            With("\"options\":{\"timeout\":\"soon\"}"), With("\"options\":{\"address\":\"\\ud800\"}"),
        ];
        foreach (string request in requests)
            await RefusedAsync(request, "invalid");
        await RefusedAsync("{\"command\":\"cluster leave\",\"confirm\":\"another\"}\n", "unconfirmed");
        await pbm.ExpectAsync("cluster leave", "0 of 1 members", code: 4);

        var open = new List<RawConnection>();
        while (open.Count < 4 + Math.Min(64, NodeBudget.OfProcess.Handshakes) + 1)
            open.Add(await (open.Count < 4 ? RawConnection.TailAsync(pbm.Port) : RawConnection.OpenAsync(pbm.Port)));
        await open[4].ExpectEndAsync();
        await pbm.ExpectAsync("cluster show", "already runs 4", code: 5);
        await pbm.ExpectAsync("cluster leave --yes", "has left");
        open.ForEach(connection => connection.Dispose());

        static string With(string field) => $"{Leave[..^1]},{field}}}\n";

        async Task RefusedAsync(string request, string end)
        {
            using RawConnection connection = await RawConnection.OpenAsync(pbm.Port, request);
            await connection.ExpectAsync($"\"end\":\"{end}\"");
            await connection.ExpectEndAsync();
        }
    }

    [Fact]
    public async Task A_prompt_continues_after_an_error_and_a_script_does_not()
    {
        const string Input = "help\n\nakkakv where -k \"a b\"\ncluster shwo\nactor system\nexit\ncluster show\n";
        await using PbmProgram program = await PbmProgram.StartAsync();
        CliRun typed = await program.Pbm.RunAsync("", Input, isTerminal: true);
        typed.Out.ShouldMatch(@"(?s)cluster down-unreachable.*default/a b is in.*\| up [\d.:]+$");
        typed.Error.ShouldMatch("(?s)pbm> .*shwo");
        CliRun piped = await program.Pbm.RunAsync("", Input);
        piped.Out.ShouldEndWith("| owner\n");
        (typed.Code, piped.Code).ShouldBe((0, 2));
        await program.Pbm.ExpectAsync("cluster show -o json", """^{"text":"Count: 0 nodes"}$""");
        await program.Pbm.ExpectAsync("cluster leave b", "b", code: 2);
        await program.Pbm.ExpectAsync("cluster leave -e http://127.0.0.1:1", "HOST:PORT", code: 2);
        (await CliRun.RunAsync(["pbm", "cluster", "leave", "127.0.0.1:1"])).Code.ShouldBe(2);
    }

    [Fact]
    public async Task A_node_runs_although_another_program_has_its_command_port()
    {
        using Socket other = FreePorts.Hold();
        await using PbmProgram program = await PbmProgram.StartAsync(
            node => node.Settings["Akka:CommandPort"] = $"{((IPEndPoint)other.LocalEndPoint!).Port}");
        await Wait.UntilAsync("the node is ready", async () => (await program.Node.Api.HealthAsync()).Value.Ready);
    }
}
