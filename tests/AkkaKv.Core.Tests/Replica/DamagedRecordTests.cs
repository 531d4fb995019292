using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;
using static AkkaKv.Core.Tests.Harness.ReadResults;

namespace AkkaKv.Core.Tests.Replica;

/// <summary>One node's disk has damaged its record of a key while the node runs.</summary>
public sealed class DamagedRecordTests
{
    private static readonly EntryKey Key = new("carts", "alice"u8.ToArray());
    private static readonly StoreKey Stored = StoreKey.Of("carts", "alice"u8);
    private static readonly RequestOptions All = new(N: 3, R: 3, W: 3);

    private readonly TestWorld _world = new();
    private readonly NodeId[] _owners;

    public DamagedRecordTests() => _owners = _world.OwnersOf(Key);

    private TestStore Damaged => _world.Stores[_owners[0]];

    [Fact]
    public void The_record_is_not_healed_from_an_owner_that_has_given_up_waiting_for_its_log()
    {
        TestWorld world = OrderWorld.Of(nodes: 3);
        NodeId[] owners = world.OwnersOf(Key);
        TestStore store = world.Stores[owners[0]];
        Address ReplicaOn(int owner) => new(owners[owner], ActorRole.Replica, (ulong)world.Ring.PartitionOf(Stored));
        world.Put(owners[0], Key, "old", options: All);
        CausalContext? context = world.Get(owners[0], Key, All).Value.Context;
        world.Loses = (_, to, message) => message is ReplicaMergeRequest && to.Node != owners[0];
        world.Put(owners[0], Key, "new", context, new RequestOptions(W: 1));
        (ReadOnlyMemory<byte> inTail, Message? waiting) = (store.Object(Stored), null);
        world.Loses = (_, to, message) => message is ReplicaMergeRequest
            || (message is ReplicaReadRequest && to.Node == owners[1] && (waiting = message) is not null);
        store.Damage(Stored);
        world.Post(ReplicaOn(0), new StoreRecordDamaged(Stored, StoreSpace.Objects));
        world.Advance(LogTails.Patience);

        world.Post(ReplicaOn(1), new TailPassed(waiting.ShouldNotBeNull(), IsLate: true));
        world.Run();

        store.IsDamaged(Stored).ShouldBeTrue();
        world.Loses = static (_, _, _) => false;
        world.Post(ReplicaOn(1), new ReplicaMergeRequest(Stored, inTail, 0, new Address(owners[1], ActorRole.Request, 12345)));
        world.Advance(TimeSpan.FromSeconds(60));
        store.Object(Stored).ToArray().ShouldBe(inTail.ToArray());
    }

    [Fact]
    public void A_read_is_served_by_other_owners_and_heals_the_record()
    {
        _world.Put(_owners[0], Key, "milk", options: All);
        Damaged.Damage(Stored);
        Values(_world.Get(_owners[0], Key)).ShouldBe(["milk"]);
        Damaged.IsDamaged(Stored).ShouldBeFalse();
        Values(_world.Get(_owners[1], Key, All)).ShouldBe(["milk"]);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public void A_write_to_all_replicas_succeeds_at_once_and_heals_the_record(int through)
    {
        _world.Put(_owners[0], Key, "milk", options: All);
        CausalContext? context = _world.Get(_owners[1], Key).Value.Context;
        Damaged.Damage(Stored);
        _world.Put(_owners[through], Key, "bread", context, All).Error.ShouldBeNull();
        Values(_world.Get(_owners[2], Key, All)).ShouldBe(["bread"]);
        foreach (NodeId owner in _owners)
            _world.Stores[owner].Object(Stored).ShouldBe(Damaged.Object(Stored));
    }

    // The replica made a write that only a message or a hint still has. Its next write must not cover that one.
    [Fact]
    public void A_write_after_the_healing_does_not_cover_a_forgotten_one()
    {
        _world.Put(_owners[0], Key, "seen by all", options: All);
        _world.Loses = (_, to, message) => message is ReplicaMergeRequest && to.Node != _owners[0];
        _world.Put(_owners[0], Key, "forgotten", options: new RequestOptions(W: 1));
        ReadOnlyMemory<byte> forgotten = Damaged.Object(Stored);
        _world.Loses = static (_, _, _) => false;
        Damaged.Damage(Stored);
        _world.Put(_owners[0], Key, "later", options: All).Error.ShouldBeNull();
        Values(_world.Get(_owners[1], Key, All)).ShouldBe(["later", "seen by all"], ignoreOrder: true);

        _world.Post(
            new Address(_owners[1], ActorRole.Replica, (ulong)_world.Ring.PartitionOf(Stored)),
            new ReplicaMergeRequest(Stored, forgotten, 0, new Address(_owners[1], ActorRole.Request, 12345)));
        _world.Run();
        Values(_world.Get(_owners[1], Key, All)).ShouldBe(["forgotten", "later", "seen by all"], ignoreOrder: true);
    }

    // With W = 2 the write is on the damaged replica and on one other. Healed from the third one alone, the replica would let
    // a quorum of two miss the write.
    [Fact]
    public void The_record_is_healed_only_when_all_other_owners_answer()
    {
        _world.Put(_owners[0], Key, "old", options: All);
        CausalContext? context = _world.Get(_owners[0], Key, All).Value.Context;
        _world.Loses = (_, to, message) => message is ReplicaMergeRequest && to.Node == _owners[2];
        _world.Put(_owners[0], Key, "new", context).Error.ShouldBeNull();
        Damaged.Damage(Stored);
        _world.Loses = (from, to, _) => from.Node != to.Node && (from.Node == _owners[1] || to.Node == _owners[1]);
        _world.Ask(_owners[2], caller => new Core.Gateway.GatewayGetRequest(Key, RequestOptions.Default, caller));
        _world.Advance(TimeSpan.FromSeconds(5));
        Damaged.IsDamaged(Stored).ShouldBeTrue();
        _world.Loses = static (_, _, _) => false;
        _world.Advance(TimeSpan.FromSeconds(60));
        Damaged.IsDamaged(Stored).ShouldBeFalse();
        Values(_world.Get(_owners[0], Key)).ShouldBe(["new"]);
    }

    [Fact]
    public void While_it_cannot_be_healed_another_owner_takes_the_writes()
    {
        _world.Put(_owners[0], Key, "milk", options: All);
        Damaged.Damage(Stored);
        _world.Loses = (_, _, message) => message is ReplicaReadRequest;
        ulong call = _world.StartPut(_owners[0], Key, "bread");
        _world.Advance(TimeSpan.FromSeconds(1.5));
        WriteReceipt receipt = _world.Reply<Core.Coordination.PutResponse>(call)!.Result.Value;
        receipt.Quorum!.Coordinator.ShouldNotBe(_owners[0].Name);
    }

    [Fact]
    public void A_write_under_way_replaces_a_record_that_is_damaged_meanwhile()
    {
        _world.Put(_owners[0], Key, "milk", options: All);
        CausalContext? context = _world.Get(_owners[0], Key).Value.Context;
        Damaged.Holds = true;
        _world.StartPut(_owners[0], Key, "bread", context);
        Damaged.Damage(Stored);
        Values(_world.Get(_owners[0], Key)).ShouldBe(["milk"]);
        Damaged.Holds = false;
        Damaged.Release();
        _world.Run();
        Values(_world.Get(_owners[0], Key, All)).ShouldBe(["bread"]);
        _world.Counted[Counter.DamagedRecordsFound].ShouldBe(1);
        _world.Counted[Counter.DamagedRecordsHealed].ShouldBe(1);
    }

    [Fact]
    public void A_record_that_no_other_owner_has_is_removed()
    {
        _world.Stores[_owners[0]].Set(Stored, SiblingSetCodec.Encode(SiblingSet.Empty.Put(
            VersionVector.Empty, new Dot(42, 1), new ValueContent("x"u8.ToArray(), null, 0))));
        Damaged.Damage(Stored);
        _world.Get(_owners[0], Key).Value.Found.ShouldBeFalse();
        Damaged.Keys().ShouldBe(0);
    }

    /// <summary>Its values are lost, as with all disks. Before, it could be neither read nor written from then on.</summary>
    [Fact]
    public void A_key_whose_copies_are_all_damaged_becomes_absent_and_can_be_written()
    {
        _world.Put(_owners[0], Key, "milk", options: All);
        foreach (NodeId owner in _owners)
            _world.Stores[owner].Damage(Stored);
        _world.Get(_owners[0], Key, All);
        _world.Run();

        _world.Get(_owners[1], Key, All).Value.Found.ShouldBeFalse();
        _world.Put(_owners[2], Key, "bread", options: All);
        Values(_world.Get(_owners[0], Key, All)).ShouldBe(["bread"]);
    }
}
