using System.Diagnostics;
using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Akka;

/// <summary>Members of the Akka cluster that come and go change AkkaKv's topology without an operator.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class MemberEventSpecs(ITestOutputHelper output)
{
    [Fact]
    public Task With_commit_a_dead_server_leaves_and_a_new_one_joins() => ProcessCluster.RunAsync(
        output,
        AkkaShape.Of(nodes: 4, AkkaShape.QuickDowning, "--Akka:MemberEvents=commit", "--Akka:LeaveAfterMillis=1000"),
        async cluster =>
        {
            await using AkkaObserver observer = await AkkaObserver.JoinAsync(cluster, AkkaShape.QuickDowning);
            NodeProcess killed = observer.Oldest[^1];
            NodeProcess[] others = [.. cluster.Nodes.Except([killed])];
            await using var load = await SteadyLoad.StartAsync(others);

            var watch = Stopwatch.StartNew();
            TimeSpan before = load.Now;
            await killed.KillAsync();
            var kill = new FaultInstant(before, load.Now);
            await TopologyView.UntilAsync(others[0], "the three others are the members", topology => topology.IsSettledAs(others));
            output.WriteLine($"{killed.Name} killed: no member {watch.Elapsed.TotalSeconds:0.0} s later");
            await load.StopAsync();
            OnlyWritesThatTheOwnerHadAcceptedFail(load, killed, kill);
            await Wait.UntilAsync("the leave is audited", () => others.Any(
                node => node.Text.Contains($"\"member event\",\"detail\":\"stage leave of {killed.Name}", StringComparison.Ordinal)));

            watch.Restart();
            NodeProcess joiner = cluster.Join(at: others[1]);
            NodeProcess[] everyone = [.. others, joiner];
            await TopologyView.UntilAsync(others[0], $"{joiner.Name} is a member", topology => topology.IsSettledAs(everyone));
            output.WriteLine($"{joiner.Name} started: a member {watch.Elapsed.TotalSeconds:0.0} s later");
            await joiner.WaitReadyAsync();
            output.WriteLine($"shards: {await observer.UntilShardsFollowTheRingAsync(everyone)}");
            foreach (LoadKey key in load.Keys)
                load.Ledger.ErrorsOfEnd(key.Name, (await joiner.Http.GetAsync($"{key.Path}?r=3&quorum=strict")).Texts).ShouldBeEmpty();
        });

    // An owner that dies with a forwarded write may have stored it, so no other owner may repeat it (ADR 7). The busier the machine, the
    // more writes are in that state at any moment.
    private void OnlyWritesThatTheOwnerHadAcceptedFail(SteadyLoad load, NodeProcess killed, FaultInstant kill)
    {
        LoadFigures.Print(output, "one node killed and removed", load.Done);
        foreach (LoadRequest failed in load.Done.Where(request => request.Failed))
        {
            output.WriteLine($"  failed: {failed}");
            (failed.StartedAt < kill.To && failed.EndedAt >= kill.From).ShouldBeTrue($"it was not pending at the kill: {failed}");
            failed.Refusal!.ShouldMatch($"forwarded to {killed.Name}.*\"outcome\":\"indeterminate\"");
        }

        load.Errors.ShouldBeEmpty();
    }
}
