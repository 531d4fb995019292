using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Hints;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Reaping;

/// <summary>Four nodes at the newest format level, and three owners of the key. The grace is 20 seconds, and a round may take one.</summary>
public sealed class ReapActorTests
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "alice");
    private static readonly StoreKey Stored = StoreKey.Of("carts", "alice"u8);
    private static readonly ReapOptions Options = new(TimeSpan.FromSeconds(20), TimeSpan.FromSeconds(2)) { AnswerTimeout = TimeSpan.FromSeconds(1) };

    private TestWorld _world = Start(nodes: 4);

    private NodeId[] Owners => _world.OwnersOf(Key);

    private NodeId Stranger => _world.Nodes.First(node => !Owners.Contains(node));

    [Fact]
    public void A_deleted_key_goes_after_the_grace_in_one_round()
    {
        Delete();
        HoldersAfter(20).ShouldBe(3);
        Why().ShouldBe(["the grace is running"]);
        HoldersAfter(4).ShouldBe(0);
        _world.Trace.Count(entry => entry.Message is DeadKeysRequest or DeadKeysAgreed or ReapCheckResponse).ShouldBe(3 * 4);
        _world.Counted[Counter.TombstonesReaped].ShouldBe(3);
    }

    [Theory]
    [InlineData("cut")]
    [InlineData("restart")]
    [InlineData("change")]
    [InlineData("delete")]
    public void A_disturbance_at_any_member_begins_the_grace_again(string disturbance)
    {
        Delete();
        HoldersAfter(15);
        switch (disturbance)
        {
            case "cut": _world.Disconnect(Stranger, Owners[2]); _world.Connect(Stranger, Owners[2]); break;
            case "restart": Restart(Stranger); break;
            case "change": _world.Post(Reaper(Stranger), new ReapingAllowed(false)); _world.Post(Reaper(Stranger), new ReapingAllowed(true)); break;
            default: Delete(); break;
        }

        HoldersAfter(20).ShouldBe(3);
        HoldersAfter(10).ShouldBe(0);
    }

    [Fact]
    public void A_member_that_returns_with_the_old_value_meets_the_tombstone()
    {
        _world.Put(Owners[0], Key, "milk", options: new RequestOptions(W: 3));
        NodeId[] others = [Owners[0], Owners[1], Stranger];
        Array.ForEach(others, other => _world.Disconnect(other, Owners[2]));
        Delete(w: 2);
        HoldersAfter(120).ShouldBe(3);
        Why().ShouldBe([$"not reachable: {Owners[2]}"]);
        Array.ForEach(others, other => _world.Connect(other, Owners[2]));
        HoldersAfter(40).ShouldBe(0);
    }

    [Fact]
    public void An_old_hint_keeps_the_key_for_a_grace_after_its_delivery()
    {
        _world.Put(Owners[0], Key, "milk", options: new RequestOptions(W: 3));
        ReadOnlyMemory<byte> old = _world.Stores[Owners[0]].Object(Stored);
        Delete();
        _world.Loses = (from, _, message) => message is ReplicaMergeRequest && from.Role == ActorRole.Hints;
        _world.Ask(Reaper(Stranger) with { Role = ActorRole.Hints }, caller => new HintStoreRequest(Owners[1], Stored, old, 0, caller));
        HoldersAfter(40).ShouldBe(3);
        Why().ShouldBe(["a hint of the key waits for its delivery"]);

        _world.Loses = (_, _, _) => false;
        for (int second = 0; second < 100 && _world.Stores[Stranger].Keys(StoreSpace.Hints) > 0; second++)
            HoldersAfter(1);
        HoldersAfter(19).ShouldBe(3);
        HoldersAfter(6).ShouldBe(0);
    }

    [Fact]
    public void An_old_value_on_any_member_keeps_the_key()
    {
        _world.Put(Owners[0], Key, "milk");
        _world.Stores[Stranger].Set(Stored, _world.Stores[Owners[0]].Object(Stored));
        Delete();
        HoldersAfter(60).ShouldBe(4);
    }

    [Fact]
    public void A_member_whose_disk_has_failed_keeps_the_key()
    {
        Delete();
        _world.Stores[Stranger].WriteOutcome = StoreOutcome.ReadOnly;
        HoldersAfter(60).ShouldBe(3);
    }

    [Fact]
    public void An_owner_that_misses_the_removal_repeats_it_without_a_repair()
    {
        Delete();
        _world.Loses = (from, to, message) => message is DeadKeysAgreed && from.Node == Owners[0] && to.Node == Owners[2];
        HoldersAfter(24).ShouldBe(1);
        HoldersAfter(10).ShouldBe(0);
    }

    [Fact]
    public void A_late_agreement_removes_no_key_that_was_created_again()
    {
        Delete();
        HoldersAfter(24).ShouldBe(0);
        Message agreed = _world.Trace.First(entry => entry.Message is DeadKeysAgreed).Message;
        _world.Put(Owners[0], Key, "bread", options: new RequestOptions(W: 3));
        Array.ForEach(Owners, owner => _world.Post(Reaper(owner), agreed));
        _world.Post(Reaper(Owners[0]), new DeadKeysAgreed([new DeadKey(Stored, _world.Stores[Owners[0]].VersionOf(Stored)!.Value)]));
        HoldersAfter(1).ShouldBe(3);
    }

    [Theory]
    [InlineData(1, 0)]
    [InlineData(3, 3)]
    public void Only_a_sole_member_reaps_although_it_restarts_within_each_grace(int nodes, int holders)
    {
        _world = Start(nodes);
        Delete(w: nodes);
        for (int restart = 0; restart < 3; restart++)
        {
            HoldersAfter(10).ShouldBe(nodes);
            _world.WallNow += TimeSpan.FromSeconds(10);
            Restart(Owners[0]);
        }

        HoldersAfter(10).ShouldBe(holders);
    }

    [Fact]
    public void No_wall_clock_ends_a_lease_and_no_grace_an_id()
    {
        RegisterContent locked = RegisterContent.Empty with { Locks = [new LockEntry("lock"u8.ToArray(), 1, [new LockLease("owner", 1, 600_000)])] };
        RegisterContent withId = RegisterContent.Empty with { Ids = [new RecordedId("id", 1, 1, default)] };
        (Retention lease, Retention id) = (RetentionOf(locked), RetentionOf(withId));

        lease.HasEnded(TimeSpan.FromMinutes(10), Options.Grace).ShouldBeFalse();
        lease.HasEndedAfterRestart(TimeSpan.FromMinutes(10), Options.Grace, DateTimeOffset.MaxValue).ShouldBeFalse();
        lease.HasEnded(TimeSpan.FromMinutes(11), Options.Grace).ShouldBeTrue();
        id.HasEnded(TimeSpan.FromSeconds(59), Options.Grace).ShouldBeFalse();
        id.HasEndedAfterRestart(TimeSpan.FromSeconds(59), Options.Grace, DateTimeOffset.UnixEpoch.AddHours(23)).ShouldBeFalse();
        id.HasEnded(StrongRequest.IdLifetime, Options.Grace).ShouldBeTrue();

        static Retention RetentionOf(RegisterContent content)
        {
            SiblingSet set = new RegisterState(1, RegisterState.StartOf(1) + 1, content.ToValue(nowMillis: 1)).ToSet();
            return Retention.Of(StoreKey.Of("strong:s", "lock"u8), set, Options);
        }
    }

    private static TestWorld Start(int nodes)
    {
        var world = new TestWorld(nodes, n: Math.Min(nodes, 3), reaping: Options);
        world.Adopt(world.Topology with { Epoch = 2 });
        world.Advance(TimeSpan.FromSeconds(30));
        return world;
    }

    private void Restart(NodeId node)
    {
        _world.Restart(node);
        _world.Adopt(_world.Topology with { Epoch = 2 }, node);
    }

    private Address Reaper(NodeId node) => new(node, ActorRole.Reaper, (ulong)_world.Ring.PartitionOf(Stored));

    private string[] Why() =>
        [.. _world.Reply<ReapStatusResponse>(_world.Ask(Reaper(Owners[0]), caller => new ReapStatusRequest(caller)))!.Waiting.Select(wait => wait.Reason)];

    private int HoldersAfter(int seconds)
    {
        _world.Run();
        _world.Advance(TimeSpan.FromSeconds(seconds));
        return _world.Nodes.Count(node => !_world.Stores[node].Object(Stored).IsEmpty);
    }

    private void Delete(int w = 3) =>
        _world.Reply<PutResponse>(_world.Ask(Owners[0], caller => new GatewayDeleteRequest(Key, null, new RequestOptions(R: w, W: w), caller)))!
            .Result.Error.ShouldBeNull();
}
