using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class ScanCoordinatorTests
{
    private readonly TestWorld _world = new();

    [Theory]
    [InlineData(null)]
    [InlineData("even")]
    public void Every_key_is_listed_once_although_the_owners_hold_different_keys(string? bucket)
    {
        _world.Loses = (_, _, message) => message is ReplicaMergeRequest or HintStoreRequest;
        EntryKey[] keys = [.. Enumerable.Range(0, 200).Select(number => EntryKey.FromText(number % 2 == 0 ? "even" : "odd", $"{number}"))];
        foreach ((int number, EntryKey key) in keys.Index())
            _world.Put(_world.Nodes[number % 3], key, "v", options: new RequestOptions(W: 1)).Error.ShouldBeNull();
        foreach ((int number, TestStore store) in _world.Stores.Values.Index())
            store.KeysPerScan = 2 + number;

        var pages = new List<KeyPage>();
        for (ulong? cursor = 0; cursor is { } from; cursor = pages[^1].NextCursor)
            pages.Add(Page(Ask(bucket, from)).Value);

        pages.Count.ShouldBeGreaterThan(_world.Ring.Partitions);
        pages.ShouldAllBe(page => page.IsComplete);
        pages.SelectMany(page => page.Keys).ShouldBe(keys.Where(key => bucket is null || key.Bucket == bucket), ignoreOrder: true);
    }

    [Theory]
    [InlineData(1, true)]
    [InlineData(2, false)]
    public void A_page_is_complete_when_R_owners_respond(int silent, bool isComplete)
    {
        _world.Loses = (_, to, message) => message is ReplicaScanRequest && _world.Nodes.TakeLast(silent).Contains(to.Node);
        ulong call = Ask(null, 0);
        _world.Advance(TimeSpan.FromSeconds(2));

        KeyPage page = Page(call).Value;
        page.IsComplete.ShouldBe(isComplete);
        page.MissingOwners.ShouldBe(_world.Nodes.TakeLast(silent).Select(node => node.Name), ignoreOrder: true);
        _world.RequestsUnderWay.ShouldBe(0);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void One_owner_completes_a_page_only_if_no_other_is_reachable(bool isAlone)
    {
        var world = new TestWorld(gateway: new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [], Quorum = new(3, 1, 1) });
        world.Loses = (_, to, message) => message is ReplicaScanRequest && to.Node != world.Nodes[0];
        foreach (var other in world.Nodes.Skip(1).Where(_ => isAlone))
            world.Disconnect(world.Nodes[0], other);

        ulong call = world.Ask(world.Nodes[0], caller => new GatewayScanRequest(null, 0, caller));
        world.Advance(TimeSpan.FromSeconds(2));

        world.Reply<ScanResponse>(call)!.Result.Value.IsComplete.ShouldBe(isAlone);
    }

    [Fact]
    public void Owners_with_a_newer_ring_do_not_count()
    {
        _world.Adopt(_world.TopologyOf(_world.Ring.Epoch + 1, [1, 2]), _world.Nodes[1], _world.Nodes[2]);
        ulong call = Ask(null, 0);
        _world.Advance(TimeSpan.FromSeconds(3));

        Page(call).Value.IsComplete.ShouldBeFalse();
    }

    [Theory]
    [InlineData("")]
    [InlineData("a,b")]
    public void An_invalid_bucket_is_refused(string bucket) => Page(Ask(bucket, 0)).Error!.Code.ShouldBe(KvErrorCode.InvalidBucket);

    private ulong Ask(string? bucket, ulong cursor) => _world.Ask(_world.Nodes[0], caller => new GatewayScanRequest(bucket, cursor, caller));

    private KvResult<KeyPage> Page(ulong call) => _world.Reply<ScanResponse>(call)!.Result;
}
