using System.Net;
using System.Net.Http.Json;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Api.Overview;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Metrics;
using AkkaKv.Node.PeerCalls;
using AkkaKv.Node.Runtime;
using AkkaKv.Node.Services;
using AkkaKv.Server.Tests.Metrics;
using AkkaKv.Serving.Overview;

namespace AkkaKv.Server.Tests.Overview;

/// <summary>All requests go to node a, and concern the others.</summary>
[Collection(nameof(ObservedCluster))]
public sealed class ClusterOverviewTests : IAsyncLifetime
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "..");

    private ObservedCluster _cluster = null!;
    private AkkaKvClient _client = null!;

    private KvNode B => _cluster.Nodes[1];

    public async ValueTask InitializeAsync() => _client = (_cluster = await ObservedCluster.StartAsync()).Connect();

    public async ValueTask DisposeAsync()
    {
        _client.Dispose();
        await _cluster.DisposeAsync();
    }

    [Fact]
    public async Task The_requests_keys_and_backups_of_another_member_are_shown()
    {
        (await B.PutAsync(Key, new PutRequest(new byte[5000]))).Error.ShouldBeNull();
        CheckpointInfo checkpoint = (await B.OpenCheckpointAsync()).Value;
        byte[] read = (await B.ReadCheckpointAsync(checkpoint.Id, checkpoint.Files[0].Name, 0)).Value;

        ClusterOverview seen = await UntilAsync(
            one => one is { Operations: [_], HotKeys: [_] }, () => InProcessNode.ClientOf(B).GetAsync(Key, null, default).AsTask());

        (seen.Operations[0].Protocol, seen.Operations[0].Operation, seen.HotKeys[0].Key).ShouldBe(("in-process", "get", ".."));
        seen.LargeKeys.ShouldHaveSingleItem().Bytes.ShouldBe(5000);
        BackupProgress backup = seen.Members[1].Details!.Backups.ShouldHaveSingleItem();
        (backup.State, backup.BytesDone).ShouldBe((BackupState.Running, read.Length));
        await B.CloseCheckpointAsync(checkpoint.Id);
        await UntilAsync(one => one.Members[1].Details?.Backups is [{ State: BackupState.Closed }]);
    }

    [Fact]
    public async Task A_dead_member_is_the_first_problem_at_once()
    {
        await UntilAsync(one => one.Problems.Count == 0);
        await B.DisposeAsync();
        _cluster.Nodes.Remove(B);

        ClusterOverview seen = await UntilAsync(one =>
            one.Members is [{ Details.Health.Ready: true }, { Member: { Reachable: false, Health.State: not MemberState.Reachable } },
                { Member.Reachable: true }]);

        (seen.Problems[0].Severity, seen.Problems[0].Text).ShouldBe((ProblemSeverity.Error, "b is unreachable."));
        seen.Problems[0].Advice.ShouldContain("Its writes wait as hints.");
        seen.Problems.ShouldContain(problem => problem.Text.EndsWith("for a quorum.", StringComparison.Ordinal));
        seen.Ring.UnderReplicated.ShouldBe(Enumerable.Range(0, 8).Where(partition => seen.Ring.Owners[partition].Contains("b")));
        (await ReplicasAsync("&n=3")).Single(replica => replica.Node == "b").State.ShouldBe(ReplicaState.Unreachable);
        (await _cluster.Http.PostAsync("/cluster/members/b/drain", null)).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
    }

    [Fact]
    public async Task A_key_that_refuses_writes_for_its_siblings_is_a_problem_until_it_is_resolved()
    {
        var put = new PutRequest(new byte[1]);
        for (int i = 0; i < B.Limits.SiblingsMax; i++)
            (await B.PutAsync(Key, put)).Error.ShouldBeNull();
        (await B.PutAsync(Key, put)).Error!.Code.ShouldBe(KvErrorCode.TooManySiblings);

        await UntilAsync(one => one.Problems is [{ Text: "b: it has recently refused writes of 1 key with too many siblings." }]);

        (await B.PutAsync(Key, put with { Context = (await B.GetAsync(Key)).Value.Context })).Error.ShouldBeNull();
        await UntilAsync(one => one.Problems.Count == 0);
    }

    [Fact]
    public async Task The_ring_of_a_staged_change_is_the_ring_after_its_commit()
    {
        await Wait.UntilAsync("the leave is staged", async () => (await B.StageAsync(new(ChangeKind.Leave, "c"))).IsSuccess);
        ClusterOverview staged = await UntilAsync(one => one.Plan is not null);
        staged.Ring.Moving.Count.ShouldBe(staged.Plan!.PartitionsMoved);

        await Wait.UntilAsync("it is committed", async () => (await B.CommitAsync((await B.StatusAsync()).Value.Epoch)).IsSuccess);

        (await UntilAsync(one => one.Ring.Next is null)).Ring.Owners.ShouldBe(staged.Ring.Next);
        (await _cluster.Nodes[0].RingAsync()).Value.Owners.ShouldBe(staged.Ring.Next);
    }

    // Anti-entropy compares only the two default owners, so the third stays behind.
    [Fact]
    public async Task Each_owner_shows_its_own_versions()
    {
        (await ReplicasAsync()).Select(replica => replica.State).ShouldBe([ReplicaState.Empty, ReplicaState.Empty]);
        string first = (await B.PutAsync(Key, new(new byte[3]), new(N: 3, W: 3, Mode: QuorumMode.Strict))).Value.Tag!;
        string second = (await B.PutAsync(Key, new(new byte[4000]), new(Mode: QuorumMode.Strict))).Value.Tag!;

        IReadOnlyList<KeyReplica> replicas = await ReplicasAsync("&n=3");

        replicas.Select(replica => replica.State).ShouldBe([ReplicaState.Current, ReplicaState.Current, ReplicaState.Behind]);
        replicas[1].Versions.Select(held => (held.Tag, held.Bytes)).ShouldBe([(first, 3), (second, 4000)], ignoreOrder: true);
        replicas[2].Seen.ShouldBe([first]);
    }

    [Fact]
    public async Task Another_member_is_drained_and_repaired()
    {
        (await _client.DrainAsync("b", isDrained: true, default)).Error.ShouldBeNull();
        (await B.HealthAsync()).Value.Ready.ShouldBeFalse();
        (await B.GetAsync(Key)).Error.ShouldBeNull();
        (await UntilAsync(one => one.Problems is [{ Severity: ProblemSeverity.Info }])).Problems[0].Advice.ShouldContain("drain b --undo");

        (await _client.DrainAsync("b", isDrained: false, default)).Error.ShouldBeNull();
        (await _client.DrainAsync("x", isDrained: true, default)).Error!.Code.ShouldBe(KvErrorCode.ChangeRefused);
        await UntilAsync(
            one => one.Members is [{ Details.Report.Repair: null }, { Details: { Health.Ready: true, Report.Repair: not null } }, _],
            () => _cluster.Http.PostAsync("/cluster/members/b/repair", null));
    }

    [Fact]
    public async Task No_call_stops_a_member()
    {
        foreach (string json in new[] { "", "{", "null", "{}", """{"action":99}""", """{"key":{}}""", """{"key":{"bucket":"?"}}""" })
            (await ((NodePeers)B.Peers).OverviewOfAsync("a", Encoding.UTF8.GetBytes(json), Wait.Long)).ShouldNotBeNull(json);

        _cluster.Nodes[0].Stopped.IsCompleted.ShouldBeFalse();
    }

    private async Task<IReadOnlyList<KeyReplica>> ReplicasAsync(string query = "") =>
        (await _cluster.Http.GetFromJsonAsync($"/cluster/replicas/carts?key=..{query}", MemberJson.Default.KeyReplicas))!.Replicas;

    private async Task<ClusterOverview> UntilAsync(Func<ClusterOverview, bool> holds, Func<Task>? beforeEach = null)
    {
        ClusterOverview seen = null!;
        await Wait.UntilAsync("the overview is as expected", async () =>
        {
            await (beforeEach?.Invoke() ?? Task.CompletedTask);
            return holds(seen = (await _client.OverviewAsync(default)).Value);
        });
        return seen;
    }
}
