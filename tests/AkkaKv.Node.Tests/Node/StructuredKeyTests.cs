using System.Text.Json.Nodes;
using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Node.Runtime;

namespace AkkaKv.Node.Tests.Node;

/// <summary>The typed keys, in the node's process.</summary>
public sealed class StructuredKeyTests : IAsyncLifetime
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");

    private readonly KvNode _node = OpenNode.Of(loops: 2);

    private Bucket Bucket => _node.Bucket("b");

    public async ValueTask InitializeAsync() => await OpenNode.WaitReadyAsync(_node);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task Concurrent_increments_each_get_another_value()
    {
        CounterKey visits = Bucket.Counter("visits");
        (await visits.GetAsync()).Value.Value.ShouldBe(0);

        var results = await Task.WhenAll(Enumerable.Range(0, 200).Select(_ => visits.IncrementAsync().AsTask()));

        results.Select(result => (int)result.Value.Value).Order().ShouldBe(Enumerable.Range(1, 200));
        await visits.ResetAsync();
        await visits.IncrementAsync(-3, id: "once");
        await visits.IncrementAsync(-3, id: "once");
        (await visits.GetAsync()).Value.Value.ShouldBe(-3);
    }

    [Fact]
    public async Task A_removal_with_the_context_of_a_read_keeps_a_later_addition_and_with_that_of_an_update_it_does_not()
    {
        SetKey tags = Bucket.Set("tags");
        Observed<bool> added = (await tags.AddAsync("red")).Value;
        CausalContext? read = (await tags.GetAsync()).Value.Context;
        (added.Value, (await tags.AddAsync("red")).Value.Value).ShouldBe((true, false));

        (await tags.RemoveAsync("red", read)).Value.Value.ShouldBeFalse();
        (await tags.GetAsync()).Value.Value.ShouldBe(["red"]);
        (await tags.RemoveAsync("red", added.Context)).Value.Value.ShouldBeTrue();
    }

    [Fact]
    public async Task A_list_is_changed_by_position()
    {
        ListKey list = Bucket.List("l");
        (await list.SetAsync(0, "x")).Error!.Code.ShouldBe(KvErrorCode.UpdateFailed);
        await list.PushAsync("a", id: "once");
        await list.PushAsync("a", id: "once");
        await list.InsertAsync(0, "b");
        await list.InsertAsync(2, "c");
        await list.SetAsync(1, "d");
        await list.MoveAsync(0, 2);
        await list.RemoveAtAsync(1);

        (await list.RemoveAtAsync(2)).Error!.Code.ShouldBe(KvErrorCode.UpdateFailed);
        (await list.GetAsync()).Value.Value.ToJsonString().ShouldBe("""["d","b"]""");
    }

    [Fact]
    public async Task Lists_flags_and_documents_are_read_as_their_types()
    {
        await Bucket.List("l").PushAsync("a");
        (await Bucket.List("l").PushAsync(2)).Value.Value.ShouldBe(2);
        (await Bucket.List("l").PopAsync(front: true)).Value.Value.ToJsonString().ShouldBe("""["a"]""");
        (await Bucket.List("l").GetAsync()).Value.Value.ToJsonString().ShouldBe("[2]");
        await Bucket.Flag("f").SetAsync(true);
        (await Bucket.Flag("f").GetAsync()).Value.Value.ShouldBeTrue();
        await Bucket.Document("d").UpdateAsync(new Update().Merge("", new JsonObject { ["a"] = 1 }));
        (await Bucket.Document("d").GetAsync()).Value.Value!.ToJsonString().ShouldBe("""{"a":1}""");

        (await Bucket.Counter("l").GetAsync()).Error!.Detail.ShouldContain("no counter");
    }

    [Fact]
    public async Task The_context_of_an_update_cannot_delete_or_replace_the_key()
    {
        CausalContext? context = (await _node.UpdateAsync(Key, new Update().Include("", "a"))).Value.Context;

        (await _node.DeleteAsync(Key, context)).Error.ShouldBe(ReplicaErrors.ContextOfUpdate());
        (await _node.PutAsync(Key, new PutRequest(default, Context: context))).Error.ShouldBe(ReplicaErrors.ContextOfUpdate());
        (await _node.DeleteAsync(Key, (await _node.GetAsync(Key)).Value.Context)).Value.Siblings.ShouldBe(0);
        (await _node.GetAsync(Key)).Value.Found.ShouldBeFalse();
    }

    [Fact]
    public async Task An_update_is_never_stored_as_bytes_and_never_loses_its_results()
    {
        PutRequest update = new Update().Pop("").ToPut();

        (await _node.PutAsync(Key, update with { ContentType = ContentTypes.Update + "; charset=utf-8" })).Error!.Code
            .ShouldBe(KvErrorCode.InvalidMetadata);
        (await ((IKeyValueStore)_node).PutManyAsync([new(Key, update)])).Single().Error!.Code.ShouldBe(KvErrorCode.InvalidUpdate);
    }

    [Theory]
    [InlineData(5)]
    [InlineData(500_000)]
    public async Task The_expiry_of_a_plain_value_is_set_and_removed_without_sending_the_value(int bytes)
    {
        Update hour = new Update { Id = "hour" }.Expire("", TimeSpan.FromHours(1));
        var later = new DateTimeOffset(2200, 1, 1, 0, 0, 0, TimeSpan.Zero);
        (await _node.UpdateAsync(Key, hour)).Error!.Detail.ShouldContain("no value");
        await _node.PutAsync(Key, new PutRequest(new byte[bytes], "a/b"));

        CausalContext? context = (await _node.UpdateAsync(Key, hour)).Value.Context;
        (await OnlyAsync()).ExpiresAt!.Value.ShouldBeGreaterThan(DateTimeOffset.UtcNow.AddMinutes(30));
        await _node.PutAsync(Key, new Update { Context = context }.ToPut() with { ExpiresAt = later });
        (await OnlyAsync()).ExpiresAt.ShouldBe(later);
        (await Task.WhenAll(Enumerable.Range(0, 8).Select(_ => _node.UpdateAsync(Key, new Update().Expire("", null)).AsTask())))
            .ShouldAllBe(result => result.IsSuccess);
        Sibling kept = await OnlyAsync();
        (kept.ExpiresAt, kept.ContentType, kept.Value.Length).ShouldBe((null, "a/b", bytes));

        await _node.PutAsync(Key, new PutRequest("concurrent"u8.ToArray()));
        (await _node.UpdateAsync(Key, new Update().Expire("", null))).Error!.Detail.ShouldContain("2 concurrent values");

        async Task<Sibling> OnlyAsync() => (await _node.GetAsync(Key)).Value.Siblings.ShouldHaveSingleItem();
    }

    [Fact]
    public async Task A_watch_of_a_node_that_has_stopped_is_refused()
    {
        await _node.DisposeAsync();

        (await _node.PollEventsAsync(new WatchQuery("b"))).Error!.Detail.ShouldContain("stopped");
    }

    [Fact]
    public async Task A_read_without_values_has_the_tag_and_the_size_of_a_whole_one()
    {
        await _node.UpdateAsync(Key, new Update().Set("/a", "text"));
        await _node.PutAsync(Key, new PutRequest("plain"u8.ToArray()));

        EntrySnapshot whole = (await _node.GetAsync(Key)).Value;
        EntrySnapshot summary = (await _node.GetAsync(Key, new RequestOptions { WithoutValues = true })).Value;

        whole.Siblings.Select(sibling => sibling.ContentType).ShouldBe([null, ContentTypes.Structured], ignoreOrder: true);
        summary.Siblings.Select(one => (one.Tag, one.OmittedBytes)).ShouldBe(whole.Siblings.Select(one => (one.Tag, one.Value.Length)));
    }
}
