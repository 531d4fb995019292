using System.Text;
using AkkaKv.Api;
using AkkaKv.Testing;

namespace AkkaKv.Extensions.Tests.Clients;

public sealed class BucketAdminTests
{
    private static readonly RequestOptions All = new(R: 3, W: 3);

    [Fact]
    public async Task Nothing_returns_from_a_node_that_was_away_and_later_writes_stay()
    {
        await using TestStore store = await TestStore.StartAsync();
        (IAkkaKvClient near, TestNode away) = (store.Nodes[0].Client, store.Nodes[2]);
        await PutAsync(near, "b/both", "old", All);
        await PutAsync(near, "other/k", "stays", All);
        await store.CutAsync(away);
        await PutAsync(near, "b/hinted", "old");
        await PutAsync(away.Client, "b/unseen", "old", RequestOptions.One);

        BucketReceipt receipt = (await near.Buckets.EmptyAsync("b", new(W: 2))).Value;
        await PutAsync(near, "b/both", "new");
        await store.HealAsync();
        await PutAsync(away.Client, "b/returned", "new");

        (receipt.Unconfirmed.ShouldHaveSingleItem(), receipt.DeletedKeys).ShouldBe((away.Name, null));
        (await ReadAsync(away.Client, "b/both", "b/hinted", "b/unseen", "b/returned", "other/k")).ShouldBe(["new", "", "", "new", "stays"]);
        (await away.Client.Buckets.ListAsync()).Value.Select(one => $"{one.Name} {one.Keys}").ShouldBe(["b 2", "other 1"]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Keys_are_deleted_one_by_one_while_an_absent_node_can_take_writes(bool isSetting)
    {
        await using TestStore store = await TestStore.StartAsync();
        (IAkkaKvClient near, TestNode away) = (store.Nodes[0].Client, store.Nodes[2]);
        (await near.Buckets.ConfigureAsync("b", new() { W = isSetting ? 1 : null })).Error.ShouldBeNull();
        RequestOptions? named = isSetting ? null : new(W: 1);
        await PutAsync(near, "b/before", "old", All);
        await store.CutAsync(away);

        (await near.Buckets.EmptyAsync("b", isSetting ? new(W: 2) : null)).Value.DeletedKeys.ShouldBe(1);
        await PutAsync(away.Client, "b/after", "new", named);
        await store.HealAsync();

        (await ReadAsync(near, "b/before", "b/after")).ShouldBe(["", "new"]);
    }

    [Fact]
    public async Task A_minority_changes_nothing()
    {
        await using TestStore store = await TestStore.StartAsync();
        await PutAsync(store.Client, "b/k", "stays", All);
        await store.CutAsync(store.Nodes[0]);

        (await store.Nodes[0].Api.Buckets.EmptyAsync("b")).Error!.Outcome.ShouldBe(KvOutcome.NotAttempted);
        (await store.Nodes[0].Api.Buckets.ConfigureAsync("b", new())).Error!.Detail.ShouldContain(store.Nodes[1].Name);
        (await store.Nodes[0].Api.Buckets.GetAsync("b")).Value.Keys.ShouldBeNull();

        await store.HealAsync();
        (await ReadAsync(store.Client, "b/k")).ShouldBe(["stays"]);
    }

    [Fact]
    public async Task A_strong_bucket_keeps_its_locks_and_its_versions_and_tokens_rise()
    {
        await using TestStore store = await TestStore.StartAsync();
        var put = new StrongStep(StepKind.Put, "{t}key"u8.ToArray());
        var acquire = new StrongStep(StepKind.Acquire, "{t}lock"u8.ToArray()) { Owner = "first", Lease = TimeSpan.FromMinutes(5) };
        (long version, long token) = ((await RunAsync(put)).Version, (await RunAsync(acquire)).Version);
        await store.CutAsync(store.Nodes[2]);

        (await store.Nodes[0].Client.Buckets.EmptyAsync("strong:b")).Value.DeletedKeys.ShouldBe(1);
        await store.HealAsync();

        (await RunAsync(put with { IfVersion = 0 })).Version.ShouldBeGreaterThan(version);
        (await RunAsync(acquire with { Owner = "second" })).Holder.ShouldBe("first");
        await RunAsync(new StrongStep(StepKind.Release, acquire.Key) { Owner = "first" });
        (await RunAsync(acquire with { Owner = "second" })).Version.ShouldBeGreaterThan(token);

        async Task<StepResult> RunAsync(StrongStep step) => (await store.Nodes[2].Client.ExecuteAsync(new("strong:b", [step]))).Value.Steps[0];
    }

    [Fact]
    public async Task A_request_overrides_the_agreed_settings_and_these_override_the_nodes_own()
    {
        var options = new TestStoreOptions { Settings = { ["Buckets:b:R"] = "3", ["Buckets:b:W"] = "1" } };
        await using TestStore store = await TestStore.StartAsync(options);
        IAkkaKvClient other = store.Nodes[1].Client;

        (await store.Nodes[0].Client.Buckets.ConfigureAsync("b", new() { W = 3, LastWriteWins = true })).Value.Unconfirmed.ShouldBeEmpty();

        (await PutAsync(other, "b/k", "1")).Quorum!.Needed.ShouldBe(3);
        (await PutAsync(other, "b/k", "2", new(W: 2))).Quorum!.Needed.ShouldBe(2);
        (await other.GetAsync(KeyOf("b/k"))).Value.Quorum!.Needed.ShouldBe(3);
        (await other.Buckets.ConfigureAsync("b", settings: null)).Error.ShouldBeNull();
        (await PutAsync(other, "b/k", "3")).Quorum!.Needed.ShouldBe(1);
        (await ReadAsync(other, "b/k")).ShouldBe(["2,3"]);
    }

    [Fact]
    public async Task An_emptying_tells_only_its_own_watchers_and_leaves_contexts_valid()
    {
        await using TestStore store = await TestStore.StartAsync(new() { Nodes = 1 });
        WriteReceipt old = await PutAsync(store.Client, "b/k", "old");
        string cursor = (await store.Client.PollEventsAsync(new("b"))).Value.Cursor;

        (await store.Client.Buckets.EmptyAsync("b")).Error.ShouldBeNull();

        (await store.Client.PollEventsAsync(new("b") { Cursor = cursor })).Value.Events.ShouldHaveSingleItem().Kind.ShouldBe(KeyEventKind.Lost);
        (await store.Client.PollEventsAsync(new("c") { Cursor = cursor, Wait = TimeSpan.Zero })).Value.Events.ShouldBeEmpty();
        await PutAsync(store.Client, "b/k", "unseen");
        (await store.Client.PutAsync(KeyOf("b/k"), new PutRequest("late"u8.ToArray(), null, old.Context))).Value.Siblings.ShouldBe(2);
    }

    private static EntryKey KeyOf(string path) => EntryKey.FromText(path.Split('/')[0], path.Split('/')[1]);

    private static async Task<WriteReceipt> PutAsync(IAkkaKvClient client, string path, string text, RequestOptions? options = null) =>
        (await client.PutAsync(KeyOf(path), new PutRequest(Encoding.UTF8.GetBytes(text)), options)).Value;

    private static async Task<IEnumerable<string>> ReadAsync(IAkkaKvClient client, params string[] paths) =>
        (await client.GetManyAsync([.. paths.Select(KeyOf)], All))
        .Select(read => string.Join(',', read.Value.Siblings.Select(one => Encoding.UTF8.GetString(one.Value.Span)).Order(StringComparer.Ordinal)));
}
