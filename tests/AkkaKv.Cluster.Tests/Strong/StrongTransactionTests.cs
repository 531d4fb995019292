using System.Globalization;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Client;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Strong;

/// <summary>Requests on strong keys with different tags, by the .NET client over HTTP.</summary>
[Collection(nameof(SharedCluster))]
[Trait(Tier.Name, Tier.Full)]
public sealed class StrongTransactionTests(ITestOutputHelper output, SharedCluster shared) : IDisposable
{
    private readonly string _bucket = $"strong:{Guid.NewGuid():N}";
    private AkkaKvClient _client = null!;

    public void Dispose() => _client?.Dispose();

    [Fact]
    public Task All_steps_run_or_none_and_the_results_have_the_stored_versions() => RunAsync(async () =>
    {
        StrongResult written = await ExecuteAsync(id: null, Put("{x}a", 1), Put("b", 2), Get("{x}a"), Put("{x}c", 3));
        StrongResult failed = await ExecuteAsync(id: null, Put("{x}a", 7), Put("b", 7, ifVersion: 0));
        StrongResult read = await ExecuteAsync(id: null, Get("{x}a"), Get("b"), Get("{x}a"), Get("{x}c"));

        (written.Succeeded, failed.Succeeded, NumberOf(written.Steps[2])).ShouldBe((true, false, 1));
        failed.Steps.Select(NumberOf).ShouldBe([1, 2]);
        read.Steps.Select(NumberOf).ShouldBe([1, 2, 1, 3]);
        read.Steps.Select(step => step.Version).ShouldBe(written.Steps.Select(step => step.Version));
    });

    [Fact]
    public Task A_repeated_id_has_its_first_outcome_although_its_condition_has_changed() => RunAsync(async () =>
    {
        StrongStep[] steps = [Put("a", 1), Get("guard") with { IfVersion = 0 }];
        StrongResult first = await ExecuteAsync("passed", steps);
        await ExecuteAsync(id: null, Put("guard", 1), Put("a", 2));

        (await ExecuteAsync("passed", steps)).Steps[0].Version.ShouldBe(first.Steps[0].Version);
        (await ExecuteAsync("failed", steps)).Succeeded.ShouldBeFalse();
        await ExecuteAsync(id: null, Get("guard") with { Kind = StepKind.Delete });
        (await ExecuteAsync("failed", steps)).Succeeded.ShouldBeFalse();
        (await _client.ExecuteAsync(new(_bucket, [steps[0], Put("other", 1)]) { Id = "passed" })).Error!.Code.ShouldBe(KvErrorCode.InvalidUpdate);
        NumberOf((await ExecuteAsync(id: null, Get("a"))).Steps[0]).ShouldBe(2);
    });

    [Fact]
    public Task Concurrent_transfers_each_count_once() => RunAsync(async () =>
    {
        await ExecuteAsync(id: null, Put("from", 0), Put("to", 0));

        await Task.WhenAll(Enumerable.Range(0, 4).Select(async _ =>
        {
            for (int done = 0; done < 10;)
            {
                IReadOnlyList<StepResult> both = (await ExecuteAsync(id: null, Get("from"), Get("to"))).Steps;
                both.Sum(NumberOf).ShouldBe(0);
                StrongStep[] transfer = [Put("from", NumberOf(both[0]) - 1, both[0].Version), Put("to", NumberOf(both[1]) + 1)];
                done += (await ExecuteAsync(id: null, transfer)).Succeeded ? 1 : 0;
            }
        }));

        (await ExecuteAsync(id: null, Get("from"), Get("to"))).Steps.Select(NumberOf).ShouldBe([-40, 40]);
    });

    private static StrongStep Get(string key) => new(StepKind.Get, Encoding.ASCII.GetBytes(key));

    private static StrongStep Put(string key, int number, long? ifVersion = null) =>
        Get(key) with { Kind = StepKind.Put, Value = Encoding.ASCII.GetBytes($"{number}"), IfVersion = ifVersion };

    private static int NumberOf(StepResult step) => int.Parse(step.Value.Span, CultureInfo.InvariantCulture);

    private async Task<StrongResult> ExecuteAsync(string? id, params StrongStep[] steps) => (await _client.ExecuteAsync(new(_bucket, steps) { Id = id })).Value;

    private Task RunAsync(Func<Task> test) => shared.RunAsync(output, async cluster =>
    {
        using (_client = new AkkaKvClient(new() { Endpoints = [.. cluster.Nodes.Select(node => node.Url)] }, TimeProvider.System, new Random(1)))
            await test();
    });
}
