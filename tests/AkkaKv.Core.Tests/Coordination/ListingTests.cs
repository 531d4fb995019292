using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class ListingTests
{
    private readonly TestWorld _world = new(partitions: 1);

    public ListingTests() => Array.ForEach(["b/a", "b/b", "b/c", "other/a"], Put);

    [Fact]
    public void Owners_that_agree_count_without_a_read()
    {
        Delete("b/a");
        _world.Trace.Clear();

        Ask(null, new(IndexView.Sums, 1)).Buckets.Select(one => (one.Bucket, one.Sum.Keys)).ShouldBe([("b", 2), ("other", 1)]);

        _world.Trace.ShouldNotContain(one => one.Message is StoreReadRequest);
    }

    [Fact]
    public void Only_the_keys_that_an_owner_has_missed_are_unsure_although_all_count_the_same()
    {
        _world.Loses = (_, to, message) => to.Node == _world.Nodes[2] && message is ReplicaMergeRequest;
        Delete("b/a");
        Put("b/c");
        Put("b/d");

        Ask(null, new(IndexView.Sums, 1)).Disputed.ShouldBe(["b"]);
        Shown(Ask("b", new(IndexView.ByName, 9))).ShouldBe("b/a? b/b b/c? b/d?");
        Shown(Ask("b", new(IndexView.ByName, 2))).ShouldBe("b/a? b/b");
    }

    [Fact]
    public void Owners_that_agree_confirm_the_keys_of_the_coordinators_own_replica_and_the_others_list_theirs()
    {
        Shown(Ask("b", new(IndexView.ByHash, 9))).Split(' ').ShouldBe(["b/a", "b/b", "b/c"], ignoreOrder: true);
        KeysSent().ShouldBe([3, 0, 0]);

        _world.Loses = (_, to, message) => to.Node == _world.Nodes[2] && message is ReplicaMergeRequest;
        Delete("b/a");
        Put("b/c");
        _world.Trace.Clear();

        Shown(Ask("b", new(IndexView.ByHash, 9))).Split(' ').ShouldBe(["b/a?", "b/b", "b/c?"], ignoreOrder: true);
        KeysSent().ShouldBe([2, 0, 3], ignoreOrder: true);

        int[] KeysSent() => [.. _world.Trace.Select(one => one.Message).OfType<ReplicaScanResponse>().Select(done => done.Part!.Keys.Count)];
    }

    [Fact]
    public void A_listing_does_without_the_coordinators_own_replica_if_that_is_silent()
    {
        _world.Loses = (_, to, message) => to.Node == _world.Nodes[0] && message is ReplicaScanRequest;

        ulong caller = _world.Ask(_world.Nodes[0], replyTo => new GatewayScanRequest("b", 0, replyTo) { Query = new(IndexView.ByHash, 9) });
        _world.Advance(TimeSpan.FromMinutes(1));

        Shown(_world.Reply<ListingResponse>(caller)!.Result.Value).Split(' ').ShouldBe(["b/a", "b/b", "b/c"], ignoreOrder: true);
    }

    [Fact]
    public void With_an_owner_of_an_earlier_release_keys_are_listed_by_hash_and_read()
    {
        _world.Stores[_world.Nodes[2]].KeysPerScan = 100;
        _world.Loses = (_, to, message) =>
        {
            if (to.Node != _world.Nodes[2] || message is not ReplicaScanRequest { Query: not null } scan)
                return false;
            _world.Post(to, scan with { Query = null });
            return true;
        };

        Ask("b", new(IndexView.Sums, 1)).IsUnavailable.ShouldBeTrue();
        Ask("b", new(IndexView.ByName, 1)).IsUnavailable.ShouldBeTrue();
        Shown(Ask("b", new(IndexView.ByHash, 9) { From = "c"u8.ToArray() })).ShouldBe("b/c?");
    }

    [Fact]
    public void After_the_time_has_gone_back_keys_are_listed_by_hash_and_read()
    {
        _world.Stores[_world.Nodes[2]].KeysPerScan = 100;
        _world.Stores[_world.Nodes[2]].FirstQueryMillis = long.MaxValue;

        Ask("b", new(IndexView.Sums, 1)).IsUnavailable.ShouldBeTrue();
        Shown(Ask("b", new(IndexView.ByHash, 9) { From = "c"u8.ToArray() })).ShouldBe("b/c?");
    }

    private static string Shown(Listing listing) => string.Join(' ', listing.Keys.Select(one => $"{one.Key}{(one.HasValue ? "" : "?")}"));

    private static EntryKey KeyOf(string path) => EntryKey.FromText(path[..^2], path[^1..]);

    private void Put(string path) => _world.Put(_world.Nodes[0], KeyOf(path), "v").Error.ShouldBeNull();

    private void Delete(string path) => _world.Ask(_world.Nodes[0], caller => new GatewayDeleteRequest(KeyOf(path), null, RequestOptions.Default, caller));

    private Listing Ask(string? bucket, IndexQuery query) =>
        _world.Reply<ListingResponse>(_world.Ask(_world.Nodes[0], caller => new GatewayScanRequest(bucket, 0, caller) { Query = query }))!.Result.Value;
}
