using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Ordering;

public sealed class AcceptBatchTests
{
    private readonly TestWorld _world = OrderWorld.Of(nodes: 3);
    private readonly NodeId[] _owners;

    public AcceptBatchTests()
    {
        _owners = [.. _world.CandidatesOf(OrderWorld.Key)];
        Array.ForEach(_owners, owner => _world.RunAll(owner, "set k 0", "set j 0"));
        _world.Trace.Clear();
    }

    [Fact]
    public void The_usual_overwrite_reads_no_record_on_any_owner()
    {
        int before = _owners.Sum(owner => _world.Stores[owner].DirectReads);

        _world.RunAll(_owners[1], "set k 1", "set j 1").ShouldBe(["OK", "OK"]);

        _owners.Sum(owner => _world.Stores[owner].DirectReads).ShouldBe(before);
        _world.Trace.ShouldNotContain(sent => sent.Message is StoreReadRequest);
    }

    [Fact]
    public void A_batch_waits_for_one_sync_in_a_row()
    {
        Array.ForEach(_owners, owner => _world.Stores[owner].Holds = true);
        ulong call = _world.StartAll(_owners[1], "set k 1", "incr j");

        _owners.Select(owner => _world.Stores[owner].Held).ShouldBe([2, 2, 2]);
        Array.ForEach(_owners[..2], owner => _world.Stores[owner].Release());

        _world.FinishAll(call).ShouldBe(["OK", "1"]);
    }

    [Fact]
    public void An_accept_that_finds_another_version_is_merged_alone()
    {
        _world.Loses = (_, to, message) => to.Node == _owners[2] && message is AcceptsRequest;
        _world.RunAll(_owners[0], "set k 1");
        _world.Loses = (_, to, message) => to.Node == _owners[1] && message is AcceptsRequest;

        _world.RunAll(_owners[0], "set k 2", "set j 2").ShouldBe(["OK", "OK"]);

        _world.Trace.Select(sent => sent.Message).OfType<OrderVoteRequest>().ShouldHaveSingleItem().Key.ToString().ShouldBe("db0/k");
    }

    [Fact]
    public void A_change_waits_for_the_staged_accept_of_its_key()
    {
        (TestStore slow, StoreKey key) = (_world.Stores[_owners[2]], StoreKey.Of("db0", "k"u8));
        slow.Holds = true;
        _world.RunAll(_owners[0], "set k 1");
        _world.RunAll(_owners[0], "set k 2");
        slow.Held.ShouldBe(1);

        slow.Holds = false;
        slow.Release();
        _world.Run();

        slow.Object(key).ToArray().ShouldBe(_world.Stores[_owners[0]].Object(key).ToArray());
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 2)]
    public void A_batch_without_an_exception_has_one_vote(bool isOneKeyBehind, int votes)
    {
        _world.Loses = (_, to, message) => isOneKeyBehind && to.Node == _owners[1] && message is AcceptsRequest;
        _world.RunAll(_owners[0], "set i 0");
        _world.Loses = (_, to, message) => to.Node == _owners[2] && message is AcceptsRequest;
        _world.Trace.Clear();

        _world.RunAll(_owners[0], "set k 1", "set j 1", "set i 1").ShouldBe(["OK", "OK", "OK"]);

        _world.Trace.Where(sent => sent.From.Node == _owners[1]).Sum(sent => (sent.Message as AcceptsResponse)?.Tickets.Length ?? 0).ShouldBe(votes);
    }

    [Fact]
    public void An_object_with_an_intent_is_described_as_if_it_was_decoded_whichever_bit_is_changed()
    {
        (StoreKey key, var ballot) = (StoreKey.Of("db0", "k"u8), new Dot(OrderBallot.Writer, OrderBallot.StartOf(3) + 7));
        var intent = new Intent(new DecisionId(5, 6), NowMillis: 2000, new byte[1], [OrderWorld.CommandOf("set k 1")], Grows: true);
        SiblingSet lone = Layers.Overwritten(SiblingSet.Empty, ballot, new ValueContent(new byte[3], null, 1000, 5000))!;
        byte[] whole = SiblingSetCodec.Encode(Layers.WrittenBack(lone, ballot with { Counter = ballot.Counter + 2 }, default!).WithIntent(intent.Encode())).ToArray();
        SiblingSetCodec.TryReadClaimed(whole, out _, out _, out _).ShouldBeTrue();
        for (int bit = 0; bit < 8 * whole.Length; bit++)
        {
            byte[] bytes = [.. whole];
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));

            bool isTaken = AcceptTraits.TryDescribe(new Accept(key, bytes, 0, Term: 3, 0), null, 4096, out RecordLife life, out bool frees);

            isTaken.ShouldBe(SiblingSetCodec.TryDecode(bytes, out SiblingSet set) && OrderBallot.TermOf(set.Ballot) == 3, $"bit {bit}");
            if (isTaken)
                (life, frees).ShouldBe((WriteTraits.LifeOf(key, set) with { State = IndexStates.Of(key, set), IsReplaceable = Layers.IsReplaceable(set) }, !SpaceRules.NeedsSpace(key, SiblingSet.Empty, set)), $"bit {bit}");
        }
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5000)]
    public void An_object_is_described_as_if_it_was_decoded_whichever_bit_is_changed(long expiresAt)
    {
        (StoreKey key, var ballot) = (StoreKey.Of("db0", "k"u8), new Dot(OrderBallot.Writer, OrderBallot.StartOf(3) + 7));
        SiblingSet lone = Layers.Overwritten(SiblingSet.Empty, ballot, new ValueContent(new byte[3], null, 1000, expiresAt))!;
        SiblingSetCodec.EncodeLone(ballot.Counter, new byte[3], 1000, expiresAt).ToArray().ShouldBe(SiblingSetCodec.Encode(lone).ToArray());
        for (int bit = 0; bit < 8 * SiblingSetCodec.Encode(lone).Length; bit++)
        {
            byte[] bytes = SiblingSetCodec.Encode(lone).ToArray();
            bytes[bit / 8] ^= (byte)(1 << (bit % 8));

            bool isTaken = AcceptTraits.TryDescribe(new Accept(key, bytes, 0, Term: 3, 0), null, 4096, out RecordLife life, out _);

            isTaken.ShouldBe(SiblingSetCodec.TryDecode(bytes, out SiblingSet set) && OrderBallot.TermOf(set.Ballot) == 3, $"bit {bit}");
            if (isTaken)
                life.ShouldBe(WriteTraits.LifeOf(key, set) with { State = IndexStates.Of(key, set), IsReplaceable = true }, $"bit {bit}");
        }
    }
}
