using AkkaKv.Api;
using AkkaKv.Node.Runtime;

namespace AkkaKv.Node.Tests.Node;

/// <summary>Batches and conditional writes in the node's process.</summary>
public sealed class ComposedCallTests : IAsyncLifetime
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");
    private static readonly PutRequest Value = new("v"u8.ToArray());

    private readonly KvNode _node = OpenNode.Of(loops: 2);

    private IKeyValueStore Store => _node;

    public async ValueTask InitializeAsync() => await OpenNode.WaitReadyAsync(_node);

    public ValueTask DisposeAsync() => _node.DisposeAsync();

    [Fact]
    public async Task An_invalid_key_fails_alone()
    {
        var puts = await Store.PutManyAsync([new(new EntryKey("b", new byte[16_385]), Value), new(Key, Value)]);
        var gets = await Store.GetManyAsync([Key, EntryKey.FromText("b", "missing"), Key]);

        puts.Select(put => put.Error?.Code).ShouldBe([KvErrorCode.InvalidKey, null]);
        gets.Select(get => get.Value.Found).ShouldBe([true, false, true]);
        (await Store.DeleteManyAsync([new(Key, gets[0].Value.Context)])).Single().Value.Siblings.ShouldBe(0);
        (await Store.GetManyAsync([])).ShouldBeEmpty();
    }

    [Fact]
    public async Task A_refused_batch_writes_nothing()
    {
        BatchPut[] others = [.. Enumerable.Range(0, Batch.KeysMax).Select(number => new BatchPut(EntryKey.FromText("b", $"{number}"), Value))];

        (await Store.PutManyAsync([new(Key, Value), .. others])).Count(put => put.Error?.Code == KvErrorCode.InvalidCount).ShouldBe(129);
        (await Store.PutManyAsync([new(Key, Value), new(Key, Value)])).Count(put => put.Error?.Code == KvErrorCode.InvalidKey).ShouldBe(2);
        await Should.ThrowAsync<ArgumentException>(async () => await Store.PutManyAsync([new(Key, Value), new(others[0].Key, null!)]));

        (await Store.GetAsync(Key)).Value.Found.ShouldBeFalse();
    }

    [Fact]
    public async Task A_conditional_write_needs_the_tags_of_all_values()
    {
        string first = (await Store.PutIfReadMatchesAsync(Key, Value, [])).Value.Tag!;
        (await Store.PutIfReadMatchesAsync(Key, Value, [])).Error!.Tags.ShouldBe([first]);
        string second = (await Store.PutAsync(Key, Value)).Value.Tag!;

        (await Store.DeleteIfReadMatchesAsync(Key, [first])).Error!.Code.ShouldBe(KvErrorCode.PreconditionFailed);
        WriteReceipt merged = (await Store.PutIfReadMatchesAsync(Key, Value, [second, first])).Value;

        merged.Siblings.ShouldBe(1);
        (await Store.DeleteIfReadMatchesAsync(Key, [merged.Tag!])).Value.Siblings.ShouldBe(0);
    }

    [Fact]
    public async Task A_conditional_delete_of_a_key_without_a_value_succeeds()
    {
        (await Store.DeleteIfReadMatchesAsync(Key, [])).Error.ShouldBeNull();
        (await Store.GetAsync(Key)).Value.Found.ShouldBeFalse();
    }
}
