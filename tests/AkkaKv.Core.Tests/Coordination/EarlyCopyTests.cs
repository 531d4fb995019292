using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class EarlyCopyTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 3);

    public EarlyCopyTests()
    {
        (Own.WriterId, Own.Session) = (1UL << 60, 100);
        Replace("first");
        _world.Trace.Clear();
    }

    private static EntryKey Key => EntryKey.FromText("b", "k");

    private NodeId Node => _world.Nodes[0];

    private TestStore Own => _world.Stores[Node];

    [Fact]
    public void The_other_owners_store_a_put_unread_while_its_own_node_syncs()
    {
        Own.Holds = true;
        ulong call = _world.StartPut(Node, Key, "second");

        _world.Trace.Count(sent => sent.Message is StoreWriteResponse).ShouldBe(2);
        _world.Trace.Count(sent => sent.Message is StoreReadRequest && sent.To.Node != Node).ShouldBe(0);
        _world.Reply<PutResponse>(call).ShouldBeNull();
        Own.Release();
        _world.Wait<PutResponse>(call).Result.IsSuccess.ShouldBeTrue();
        _world.RequestsUnderWay.ShouldBe(0);
    }

    [Fact]
    public void A_put_that_only_the_other_owners_have_stored_is_indeterminate_and_survives_the_next_one()
    {
        Own.Holds = true;
        ulong call = _world.StartPut(Node, Key, "second");
        Own.WriteOutcome = StoreOutcome.InsufficientStorage;
        Own.Release();
        _world.Wait<PutResponse>(call).Result.Error!.Outcome.ShouldBe(KvOutcome.Indeterminate);

        (Own.Holds, Own.WriteOutcome) = (false, StoreOutcome.Done);
        _world.Put(Node, Key, "third");

        _world.Heal(Key).ShouldBe(["first", "second", "third"], ignoreOrder: true);
    }

    [Fact]
    public void Crashes_lengthen_a_vector_only_up_to_a_limit()
    {
        for (int crash = 0; crash < 20; crash++)
        {
            Own.Session++;
            _world.Restart(Node);
            _world.Adopt(_world.Topology with { Epoch = 2 }, Node);
            Replace($"{crash}");
        }

        SiblingSetCodec.TryDecode(Own.Object(StoreKey.Of(Key.Bucket, Key.Name.Span)), out SiblingSet set).ShouldBeTrue();
        (set.Count, set.Seen.Newest.Length).ShouldBe((1, 13));
    }

    [Theory]
    [InlineData(1, 2, 3, 4)]
    [InlineData(20_000, 2, 3, 4)]
    [InlineData(1, 20_000, 3, 4)]
    public void Siblings_that_one_node_writes_in_one_millisecond_keep_their_order(params int[] sizes)
    {
        var key = EntryKey.FromText(Key.Bucket, "tied");
        foreach (int size in sizes)
            _world.Put(Node, key, new string('x', size));

        IReadOnlyList<Sibling> siblings = _world.Get(Node, key).Value.Siblings;
        siblings.DistinctBy(sibling => sibling.WrittenAt).Count().ShouldBe(1);
        siblings.Select(sibling => sibling.Value.Length).ShouldBe(sizes);
    }

    private void Replace(string value) => _world.Put(Node, Key, value, _world.Get(Node, Key).Value.Context).IsSuccess.ShouldBeTrue();
}
