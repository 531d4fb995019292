using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Harness.ReadResults;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class ReadCoordinatorTests
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "alice");
    private static readonly StoreKey Stored = StoreKey.Of("carts", "alice"u8);
    private readonly TestWorld _world = new();

    [Fact]
    public void A_key_that_was_never_written_has_neither_value_nor_context()
    {
        KvResult<EntrySnapshot> reply = _world.Get(_world.Nodes[0], Key);
        reply.Error.ShouldBeNull();
        reply.Value.Found.ShouldBeFalse();
        reply.Value.Context.ShouldBeNull();
    }

    [Fact]
    public void An_object_larger_than_the_read_may_load_is_refused_with_its_size()
    {
        _world.Put(_world.Nodes[0], Key, new string('m', 500));
        KvError error = _world.Get(_world.Nodes[1], Key, new RequestOptions { ObjectBytesMax = 499 }).Error!;
        error.Code.ShouldBe(KvErrorCode.ObjectTooLarge);
        error.ObjectBytes.ShouldBeGreaterThan(499);
        Values(_world.Get(_world.Nodes[1], Key, new RequestOptions { ObjectBytesMax = error.ObjectBytes })).ShouldBe([new string('m', 500)]);
    }

    [Fact]
    public void A_read_without_values_gets_their_sizes_and_no_replica_sends_them()
    {
        _world.Put(_world.Nodes[0], Key, new string('m', 500));
        _world.Put(_world.Nodes[1], Key, new string('n', 700));
        EntrySnapshot whole = _world.Get(_world.Nodes[2], Key).Value;
        _world.Trace.Clear();

        EntrySnapshot read = _world.Get(_world.Nodes[2], Key, new RequestOptions(R: 3) { WithoutValues = true }).Value;

        read.Siblings.Select(sibling => sibling.ValueBytes).ShouldBe([500, 700], ignoreOrder: true);
        read.Siblings.ShouldAllBe(sibling => sibling.Value.IsEmpty);
        read.Siblings.Select(sibling => sibling.Tag).ShouldBe(whole.Siblings.Select(sibling => sibling.Tag));
        read.Context.ShouldBe(whole.Context);
        ReplicaReadResponse[] sent = [.. _world.Trace.Select(message => message.Message).OfType<ReplicaReadResponse>()];
        sent.Length.ShouldBe(3);
        sent.ShouldAllBe(response => response.Object.Length < 200);
    }

    [Fact]
    public void A_read_without_values_repairs_no_replica()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        TestStore behind = _world.Stores[_world.Nodes[2]];
        behind.Set(Stored, default);
        _world.Get(_world.Nodes[0], Key, new RequestOptions(R: 3) { WithoutValues = true }).Value.Found.ShouldBeTrue();
        behind.Object(Stored).IsEmpty.ShouldBeTrue();
        _world.Get(_world.Nodes[0], Key, new RequestOptions(R: 3)).Value.Found.ShouldBeTrue();
        behind.Object(Stored).IsEmpty.ShouldBeFalse();
    }

    [Fact]
    public void A_written_value_is_read_from_every_node()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        foreach (NodeId node in _world.Nodes)
            Values(_world.Get(node, Key)).ShouldBe(["milk"]);
    }

    [Fact]
    public void Concurrent_writes_are_all_read_and_one_write_resolves_them()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        _world.Put(_world.Nodes[1], Key, "bread");
        KvResult<EntrySnapshot> read = _world.Get(_world.Nodes[2], Key);
        Values(read).ShouldBe(["milk", "bread"], ignoreOrder: true);
        _world.Put(_world.Nodes[2], Key, "milk and bread", read.Value.Context).Value.Siblings.ShouldBe(1);
        Values(_world.Get(_world.Nodes[0], Key)).ShouldBe(["milk and bread"]);
    }

    [Fact]
    public void A_deleted_key_is_not_found_and_keeps_its_context()
    {
        KvResult<WriteReceipt> put = _world.Put(_world.Nodes[0], Key, "milk");
        _world.Ask(_world.Nodes[0], caller => new GatewayDeleteRequest(Key, put.Value.Context, RequestOptions.Default, caller));
        KvResult<EntrySnapshot> reply = _world.Get(_world.Nodes[1], Key);
        reply.Value.Found.ShouldBeFalse();
        reply.Value.Context.ShouldNotBeNull();
        Values(_world.Get(_world.Nodes[1], Key)).ShouldBeEmpty();
        _world.Put(_world.Nodes[1], Key, "again", reply.Value.Context).Value.Siblings.ShouldBe(1);
    }

    [Fact]
    public void A_delete_without_context_removes_what_the_coordinating_replica_holds()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        _world.Ask(_world.Nodes[0], caller => new GatewayDeleteRequest(Key, null, RequestOptions.Default, caller));
        _world.Get(_world.Nodes[1], Key).Value.Found.ShouldBeFalse();
    }

    [Fact]
    public void A_value_that_a_delete_did_not_cover_is_read_alone()
    {
        KvResult<WriteReceipt> first = _world.Put(_world.Nodes[0], Key, "milk");
        _world.Put(_world.Nodes[0], Key, "bread", first.Value.Context);
        ulong call = _world.Ask(
            _world.Nodes[0], caller => new GatewayDeleteRequest(Key, first.Value.Context, RequestOptions.Default, caller));
        WriteReceipt delete = _world.Reply<PutResponse>(call)!.Result.Value;
        delete.Siblings.ShouldBe(1, "the value that is left");
        delete.Context.ShouldBeNull("it would cover a value that the client has not read");

        KvResult<EntrySnapshot> reply = _world.Get(_world.Nodes[1], Key);
        Values(reply).ShouldBe(["bread"]);
        _world.Put(_world.Nodes[1], Key, "eggs", reply.Value.Context).Value.Siblings.ShouldBe(1);
    }

    [Fact]
    public void A_replica_that_was_behind_is_repaired_after_the_answer()
    {
        _world.Loses = (_, to, message) => message is ReplicaMergeRequest && to.Node == _world.Nodes[2];
        _world.Put(_world.Nodes[0], Key, "milk", options: new RequestOptions(Timeout: TimeSpan.FromMilliseconds(100)));
        _world.Advance(TimeSpan.FromSeconds(1));
        _world.Loses = (_, _, _) => false;
        _world.Stores[_world.Nodes[2]].Object(Stored).IsEmpty.ShouldBeTrue();

        _world.Trace.Clear();
        Values(_world.Get(_world.Nodes[2], Key)).ShouldBe(["milk"]);
        _world.Stores[_world.Nodes[2]].Object(Stored).ToArray().ShouldBe(_world.Stores[_world.Nodes[0]].Object(Stored).ToArray());
        int answered = _world.Trace.FindIndex(entry => entry.Message is GetResponse);
        int repaired = _world.Trace.FindIndex(entry => entry.Message is ReplicaMergeRequest);
        answered.ShouldBeLessThan(repaired);
        _world.Trace.Count(entry => entry.Message is ReplicaMergeRequest).ShouldBe(1);
    }

    [Fact]
    public void A_read_asks_no_more_replicas_than_it_needs_while_they_are_well()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        _world.Trace.Clear();
        for (int i = 0; i < 100; i++)
            _world.Get(_world.Nodes[0], Key).Value.Quorum!.Got.ShouldBe(2);
        int asked = _world.Trace.Count(entry => entry.Message is ReplicaReadRequest);
        asked.ShouldBeInRange(201, 230, "about one read in ten asks all three");
        _world.TimersUnderWay.ShouldBe(0);
    }

    [Fact]
    public void A_replica_that_is_late_is_not_waited_for()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        NodeId late = _world.OwnersOf(Key).First(node => node != _world.Nodes[0]);
        _world.Loses = (_, to, message) => message is ReplicaReadRequest && to.Node == late;
        ulong call = _world.Ask(_world.Nodes[0], caller => new GatewayGetRequest(Key, RequestOptions.Default, caller));
        _world.Reply<GetResponse>(call).ShouldBeNull();
        _world.Advance(TimeSpan.FromMilliseconds(20));
        _world.Reply<GetResponse>(call)!.Result.Value.Quorum!.Got.ShouldBe(2);
        _world.Advance(TimeSpan.FromSeconds(2));
        _world.RequestsUnderWay.ShouldBe(0);
    }

    [Fact]
    public void A_replica_that_cannot_answer_is_replaced_at_once()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        NodeId damaged = _world.OwnersOf(Key).First(node => node != _world.Nodes[0]);
        _world.Stores[damaged].Damage(Stored);
        Values(_world.Get(_world.Nodes[0], Key)).ShouldBe(["milk"]);
        _world.RequestsUnderWay.ShouldBe(0);
    }

    [Fact]
    public void A_read_that_misses_R_names_the_silent_nodes()
    {
        _world.Loses = (_, to, message) => message is ReplicaReadRequest && to.Node != _world.Nodes[0];
        ulong call = _world.Ask(_world.Nodes[0], caller => new GatewayGetRequest(Key, RequestOptions.Default, caller));
        _world.Advance(TimeSpan.FromSeconds(2));
        KvError error = _world.Reply<GetResponse>(call)!.Result.Error!;
        error.Code.ShouldBe(KvErrorCode.QuorumNotReached);
        error.Outcome.ShouldBe(KvOutcome.NotAttempted);
        error.Got.ShouldBe(1);
        error.Nodes!.OrderBy(name => name).ShouldBe(["node-2", "node-3"]);
        _world.RequestsUnderWay.ShouldBe(0);
    }

    [Fact]
    public void Damaged_replicas_do_not_count()
    {
        _world.Put(_world.Nodes[0], Key, "milk");
        _world.Stores[_world.Nodes[0]].Damage(Stored);
        _world.Stores[_world.Nodes[1]].Damage(Stored);
        KvError error = _world.Get(_world.Nodes[0], Key).Error!;
        error.Code.ShouldBe(KvErrorCode.DataCorrupt);
        error.Nodes.ShouldBe(["node-1", "node-2"], ignoreOrder: true);
        Values(_world.Get(_world.Nodes[0], Key)).ShouldBe(["milk"], "the third copy has healed the other two");
    }

    [Fact]
    public void A_value_that_expired_is_not_there()
    {
        var put = new PutRequest("milk"u8.ToArray(), ExpiresAt: _world.WallNow.AddSeconds(10));
        _world.Ask(_world.Nodes[0], caller => new GatewayPutRequest(Key, put, RequestOptions.Default, caller));
        _world.Get(_world.Nodes[1], Key).Value.Found.ShouldBeTrue();
        _world.WallNow = _world.WallNow.AddSeconds(10);
        KvResult<EntrySnapshot> reply = _world.Get(_world.Nodes[1], Key);
        reply.Value.Found.ShouldBeFalse();
        reply.Value.Context.ShouldNotBeNull();
    }
}
