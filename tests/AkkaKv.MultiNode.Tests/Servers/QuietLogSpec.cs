using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>The log of servers with their own HOCON, and the dead letters that it does not show.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class QuietLogSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    // The node's log leaves some out, so Akka.NET's own logger also writes every warning and each dead letter.
    private const string EveryWarning = """
        akka {
          loglevel = INFO
          loggers = ["AkkaKv.Node.Hosting.NodeLogger, AkkaKv.Node", "Akka.Event.DefaultLogger"]
          log-dead-letters = on
          log-dead-letters-during-shutdown = on
        }
        """;

    private static readonly MultiNodeConfig Config = new() { Roles = 4, Partitions = 64, Hocon = EveryWarning };

    private ClusterObserver _observer = null!;

    [Fact]
    public Task A_healthy_start_restart_and_leave_print_no_warning_and_lose_no_message() => RunAsync(
        Must_start_quietly, () => Must_restart_quietly(Third), () => Must_restart_quietly(First), Must_leave_quietly);

    private protected override ClusterShape Adapt(ClusterShape shape) => shape with
    {
        Prepare = node => node.Arguments = [.. node.Arguments, $"--Node:LeaveOnStop={node.Name == "node-4"}"],
    };

    private async Task Must_start_quietly()
    {
        _observer = await JoinClusterAsync(Roles);
        await CheckAsync("joined", Roles);
    }

    private async Task Must_restart_quietly(Role role)
    {
        string coordinator = role == _observer.Oldest[0] ? "-with-the-shard-coordinator" : "";
        (await role.Process.TerminateAsync()).ShouldBe(0);
        await role.Process.RestartAsync();
        await TestConductor.Servers.WaitWholeAsync();
        await _observer.UntilMembersAsync(Roles);
        await CheckAsync($"{role}-restarted{coordinator}", Roles);
    }

    // Permanently: its data moves to the others first.
    private async Task Must_leave_quietly()
    {
        (Role leaving, Role[] others) = (Roles[3], Roles[..3]);
        (await leaving.Process.TerminateAsync()).ShouldBe(0);
        await TopologyView.UntilAsync(
            First.Process, $"{leaving} has left", view => view.IsSettledAs([.. others.Select(one => one.Process)]));
        await CheckAsync($"{leaving}-left", others);
        (await File.ReadAllTextAsync(Path.Combine(leaving.Process.DataDirectory, "audit.log")))
            .ShouldMatch("(?s)leave on stop.*stage leave of node-4.*leave on stop.*commit plan");
    }

    private async Task CheckAsync(string barrier, Role[] members)
    {
        Output.WriteLine(await _observer.UntilShardsFollowTheRingAsync(members));
        await EnterBarrierAsync(barrier);
        LogWarnings.In(TestConductor.Servers.Nodes, LogWarnings.OfLog).ShouldBeEmpty(barrier);
        LogWarnings.In(TestConductor.Servers.Nodes, LogWarnings.DeadLetters).Where(LogWarnings.IsForAkkaKv).ShouldBeEmpty(barrier);
    }
}
