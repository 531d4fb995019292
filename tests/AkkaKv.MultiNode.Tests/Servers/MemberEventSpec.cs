using AkkaKv.Cluster.Tests.Faults.Loads;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests.Servers;

/// <summary>Members of the Akka cluster that come and go change AkkaKv's topology without an operator.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class MemberEventSpec(ITestOutputHelper output) : MultiNodeSpec(Config, output)
{
    private static readonly MultiNodeConfig Config = new()
    {
        Roles = 4,
        Partitions = 64,
        Hocon = MultiNodeConfig.QuickDowning,
        Settings = ["--Akka:MemberEvents=commit", "--Akka:LeaveAfterMillis=1000"],
    };

    [Fact]
    public Task With_commit_a_dead_server_leaves_and_a_new_one_joins() => RunAsync(async () =>
    {
        ClusterObserver observer = await JoinClusterAsync(Roles);
        Role killed = observer.Oldest[^1];
        Role[] others = [.. Roles.Except([killed])];
        await using var load = await SteadyLoad.StartAsync([.. others.Select(role => role.Process)]);
        await EnterBarrierAsync("loaded");

        TimeSpan before = load.Now;
        await killed.Process.KillAsync();
        var kill = new FaultInstant(before, load.Now);
        RunOn(role => AwaitMembersAsync(role, others), others);
        await EnterBarrierAsync($"{killed}-has-left");
        await load.StopAsync();
        OnlyWritesThatTheOwnerHadAcceptedFail(load, killed.Process, kill);
        await Wait.UntilAsync("the leave is audited", () => others.Any(
            role => role.Process.Text.Contains($"\"member event\",\"detail\":\"stage leave of {killed}", StringComparison.Ordinal)));

        Role joiner = TestConductor.Join();
        Role[] everyone = [.. others, joiner];
        RunOn(role => AwaitMembersAsync(role, everyone), everyone);
        RunOn(role => role.Process.WaitReadyAsync(), joiner);
        await EnterBarrierAsync($"{joiner}-has-joined");
        Output.WriteLine($"shards: {await observer.UntilShardsFollowTheRingAsync(everyone)}");
        foreach (LoadKey key in load.Keys)
        {
            var values = (await joiner.Process.Http.GetAsync($"{key.Path}?r=3&quorum=strict")).Texts;
            load.Ledger.ErrorsOfEnd(key.Name, values).ShouldBeEmpty();
        }
    });

    private static Task AwaitMembersAsync(Role at, Role[] members) => TopologyView.UntilAsync(
        at.Process, $"{at} has {members.Length} members", view => view.IsSettledAs([.. members.Select(one => one.Process)]));

    // An owner that dies with a forwarded write may have stored it, so no other owner may repeat it (ADR 7). The busier the machine, the
    // more writes are in that state at any moment.
    private void OnlyWritesThatTheOwnerHadAcceptedFail(SteadyLoad load, NodeProcess killed, FaultInstant kill)
    {
        LoadFigures.Print(Output, "one node killed and removed", load.Done);
        foreach (LoadRequest failed in load.Done.Where(request => request.Failed))
        {
            Output.WriteLine($"  failed: {failed}");
            (failed.StartedAt < kill.To && failed.EndedAt >= kill.From).ShouldBeTrue($"it was not pending at the kill: {failed}");
            failed.Refusal!.ShouldMatch($"forwarded to {killed.Name}.*\"outcome\":\"indeterminate\"");
        }

        load.Errors.ShouldBeEmpty();
    }
}
