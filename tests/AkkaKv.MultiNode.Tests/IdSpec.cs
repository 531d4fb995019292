using System.Collections.Concurrent;
using System.Globalization;
using AkkaKv.Api;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.MultiNode.Tests.Harness;

namespace AkkaKv.MultiNode.Tests;

/// <summary>Snowflake ids: each node has its own worker number, and issues ids without asking another.</summary>
public sealed class IdSpec(ITestOutputHelper output) : MultiNodeSpec(new MultiNodeConfig(), output)
{
    private const int Batches = 10;
    private const int BatchIds = 1000;

    private readonly ConcurrentDictionary<Role, List<long>> _issued = new();

    [Fact]
    public Task Ids_are_unique_among_nodes_and_rise_through_a_restart() => RunAsync(
        Must_issue_ids_on_all_nodes_at_once,
        Must_put_the_time_and_a_worker_number_of_its_own_into_each_id,
        Must_continue_above_its_last_id_after_a_kill,
        Must_issue_ids_without_a_majority);

    private async Task Must_issue_ids_on_all_nodes_at_once()
    {
        RunOn(TakeIdsAsync, Roles);
        await EnterBarrierAsync("issued");
        _issued.Values.SelectMany(ids => ids).Distinct().Count().ShouldBe(Roles.Length * Batches * BatchIds);
    }

    private async Task Must_put_the_time_and_a_worker_number_of_its_own_into_each_id()
    {
        var workers = new List<(int, int)>();
        foreach (List<long> ids in _issued.Values)
        {
            SnowflakeInfo parts = (await Client.Ids.DecodeAsync(ids[^1])).Value;
            workers.Add((parts.Datacenter, parts.Machine));
        }

        workers.ShouldBeUnique();

        DateTimeOffset before = DateTimeOffset.UtcNow.AddMilliseconds(-1);
        long id = Parse((await Client.NextIdsAsync(IdScheme.Snowflake)).Ids.ShouldHaveSingleItem());
        (await Client.Ids.DecodeAsync(id)).Value.Time.ShouldBeInRange(before, DateTimeOffset.UtcNow);
        await EnterBarrierAsync("decoded");
    }

    private async Task Must_continue_above_its_last_id_after_a_kill()
    {
        await TestConductor.ExitAsync(Third);
        await TestConductor.RestartAsync(Third);
        RunOn(TakeIdsAsync, Roles);
        await EnterBarrierAsync("third-restarted");
    }

    private async Task Must_issue_ids_without_a_majority()
    {
        await TestConductor.ExitAsync(Second, Third);
        KvIdsResponse alone = await Client.NextIdsAsync(IdScheme.Snowflake, BatchIds);
        alone.Error.ShouldBeNull();
        long[] all = [.. _issued.Values.SelectMany(ids => ids), .. alone.Ids.Select(Parse)];
        all.Distinct().Count().ShouldBe(((2 * Roles.Length * Batches) + 1) * BatchIds);
        await EnterBarrierAsync("first-alone");
    }

    private async Task TakeIdsAsync(Role role)
    {
        // A new process refuses ids until the members have confirmed its worker number.
        await EventuallyAsync(async () => (await NextAsync(role, 1)).Error.ShouldBeNull());
        List<long> ids = _issued.GetOrAdd(role, static _ => []);
        for (int batch = 0; batch < Batches; batch++)
        {
            KvIdsResponse response = await NextAsync(role, BatchIds);
            response.Error.ShouldBeNull();
            ids.AddRange(response.Ids.Select(Parse));
        }

        ids.ShouldBeInOrder();
    }

    private static Task<KvIdsResponse> NextAsync(Role role, int count) =>
        role.AskAsync<KvIdsResponse>(role.Gateway, new KvNextIds(IdScheme.Snowflake, count));

    private static long Parse(string id) => long.Parse(id, CultureInfo.InvariantCulture);
}
