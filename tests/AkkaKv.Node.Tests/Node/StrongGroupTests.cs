using System.Text;
using AkkaKv.Api;
using AkkaKv.Testing;

namespace AkkaKv.Node.Tests.Node;

/// <summary>Requests on strong keys with different tags, through all nodes at once.</summary>
public sealed class StrongGroupTests
{
    private const string Bucket = "strong:b";

    [Theory]
    [InlineData(3)]
    [InlineData(5)]
    public async Task Each_request_finds_the_values_and_versions_of_its_predecessor(int nodes)
    {
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = nodes, Settings = { ["Node:Loops"] = "2" } });
        StrongResult last = await SwapAsync(-1);

        StrongResult[] results = await Task.WhenAll(Enumerable.Range(0, 40).Select(SwapAsync));

        string value = "-1";
        foreach ((int at, StrongResult next) in results.Index().OrderBy(one => one.Item.Steps[2].Version))
        {
            next.Steps.Take(2).Select(read => (read.Version, Encoding.ASCII.GetString(read.Value.Span)))
                .ShouldBe(last.Steps.Skip(2).Select(written => (written.Version, value)));
            (last, value) = (next, $"{at}");
        }

        // A repeated id shows what the registers have stored.
        foreach ((int at, StrongResult first) in results.Index())
            (await SwapAsync(at)).Steps.Select(step => step.Version).ShouldBe(first.Steps.Select(step => step.Version));

        async Task<StrongResult> SwapAsync(int at) => (await store.Nodes[(at + 1) % nodes].Client.ExecuteAsync(
            new StrongRequest(Bucket, [Get("{x}a"), Get("b"), Put("{x}a", $"{at}"), Put("b", $"{at}")]) { Id = $"swap {at}" })).Value;
    }

    [Fact]
    public async Task A_refused_request_and_a_failed_condition_concern_no_other_client()
    {
        await using TestStore store = await TestStore.StartAsync();
        (await store.Client.ExecuteAsync(new(Bucket, [Put("a", "1"), Put("b", "1")]) { Id = "used" })).Value.Succeeded.ShouldBeTrue();

        KvResult<StrongResult>[] results = await Task.WhenAll(Enumerable.Range(0, 18).Select(at => store.Nodes[at / 6].Client.ExecuteAsync(
            new(Bucket, [Put("a", $"{at % 3}"), Put("b", "2") with { IfVersion = at % 3 == 1 ? 0 : null }]) { Id = at % 3 == 2 ? "used" : $"{at}" }).AsTask()));

        results.Chunk(3).ShouldAllBe(three => three[0].Value.Succeeded && !three[1].Value.Succeeded && three[2].Error!.Code == KvErrorCode.InvalidUpdate);
        (await store.Client.ExecuteAsync(new(Bucket, [Get("a")]))).Value.Steps[0].Value.ToArray().ShouldBe([.. "0"u8]);
    }

    [Fact]
    public async Task Keys_with_different_tags_get_the_default_lifetime_of_their_bucket()
    {
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 1 });
        var earlier = new StrongRequest(Bucket, [Put("c", "1"), Put("d", "1")]) { Id = "earlier" };
        long version = (await store.Client.ExecuteAsync(earlier)).Value.Steps[0].Version;
        (await store.Client.Buckets.ConfigureAsync(Bucket, new() { DefaultTtl = TimeSpan.FromHours(1) })).Error.ShouldBeNull();

        (await store.Client.ExecuteAsync(new(Bucket, [Put("a", "1"), Put("b", "1")]))).Value.Succeeded.ShouldBeTrue();

        foreach (StepResult read in (await store.Client.ExecuteAsync(new(Bucket, [Get("a"), Get("b")]))).Value.Steps)
            (read.ExpiresAt - read.WrittenAt).ShouldNotBeNull().ShouldBe(TimeSpan.FromHours(1), tolerance: TimeSpan.FromMinutes(1));
        (await store.Client.ExecuteAsync(earlier)).Value.Steps[0].Version.ShouldBe(version);
    }

    private static StrongStep Get(string key) => new(StepKind.Get, Encoding.ASCII.GetBytes(key));

    private static StrongStep Put(string key, string value) => Get(key) with { Kind = StepKind.Put, Value = Encoding.ASCII.GetBytes(value) };
}
