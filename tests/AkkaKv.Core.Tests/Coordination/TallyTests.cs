using AkkaKv.Core.Coordination;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class TallyTests
{
    private static readonly SiblingSet Old = SiblingSet.Empty.Put(VersionVector.Empty, new Dot(1, 1), new ValueContent("old"u8.ToArray(), null, 0));
    private static readonly SiblingSet New = Old.Put(Old.Seen, new Dot(2, 1), new ValueContent("new"u8.ToArray(), null, 0));

    // The first half owns ranks 0, 1 and 2; the second owns 1, 2 and the new 3.
    private static WriteTally Joint(int w = 2) =>
        new(new JointQuorum(QuorumHalf.OfFirst(3, w), new QuorumHalf(0b1110, w)), 4);

    [Fact]
    public void A_joint_write_needs_the_quorum_of_each_half()
    {
        WriteTally tally = Joint();
        for (int rank = 0; rank < 4; rank++)
            tally.AskOwner(rank);
        tally.Acknowledge(0);
        tally.Acknowledge(1);
        (tally.Got, tally.GotOfSecond).ShouldBe((2, 1), "rank 1 is in both halves");
        tally.IsReached.ShouldBeFalse();
        tally.Quorum.MissingFrom(tally.Held).ShouldBe(1);
        tally.Acknowledge(3);
        tally.IsReached.ShouldBeTrue();
        tally.IsComplete.ShouldBeFalse();
        tally.Acknowledge(2);
        tally.IsComplete.ShouldBeTrue();
    }

    [Fact]
    public void Two_nodes_of_both_halves_are_enough_for_both()
    {
        WriteTally tally = Joint();
        tally.AskOwner(1);
        tally.AskOwner(2);
        tally.Acknowledge(1);
        tally.Acknowledge(2);
        tally.IsReached.ShouldBeTrue();
    }

    [Fact]
    public void A_fallback_counts_in_each_half_that_has_its_owner()
    {
        WriteTally tally = Joint();
        tally.AskOwner(1);
        tally.Acknowledge(1);
        int standIn = tally.AskStandIn(2);
        tally.Acknowledge(standIn);
        tally.IsReached.ShouldBeTrue();

        tally = Joint();
        tally.AskOwner(1);
        tally.Acknowledge(1);
        tally.Acknowledge(tally.AskStandIn(3));
        (tally.Got, tally.GotOfSecond).ShouldBe((1, 2), "rank 3 is only in the second half");
        tally.IsReached.ShouldBeFalse();
    }

    [Fact]
    public void A_write_is_hopeless_when_one_half_cannot_be_reached()
    {
        WriteTally tally = Joint();
        tally.GiveUp(3);
        tally.IsHopeless.ShouldBeFalse();
        tally.GiveUp(2);
        tally.IsHopeless.ShouldBeTrue("the second half has one of three ranks left, though the first has two");
        tally.Failed.ShouldBe(1);
    }

    [Fact]
    public void An_empty_second_half_is_always_reached()
    {
        WriteTally tally = Plain(1, 2);
        tally.AskOwner(0);
        tally.Acknowledge(0);
        tally.IsReached.ShouldBeTrue();
        tally.IsHopeless.ShouldBeFalse();
        tally.GotOfSecond.ShouldBe(0);
    }

    [Fact]
    public void A_read_reaches_its_quorum_with_R_answers()
    {
        var tally = new ReadTally(2, 3);
        tally.Add(0, SiblingSetCodec.Encode(Old));
        tally.IsReached.ShouldBeFalse();
        tally.Add(0, SiblingSetCodec.Encode(Old));
        tally.IsReached.ShouldBeFalse("a duplicate does not count");
        tally.Add(2, SiblingSetCodec.Encode(New));
        tally.IsReached.ShouldBeTrue();
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(1, 0)]
    public void An_owner_that_lacks_something_is_behind_in_every_order(int oldRank, int newRank)
    {
        var tally = new ReadTally(2, 3);
        for (int rank = 0; rank < 2; rank++)
            tally.Add(rank, SiblingSetCodec.Encode(rank == oldRank ? Old : New));
        tally.Add(2, default);
        tally.IsBehind(oldRank).ShouldBeTrue();
        tally.IsBehind(newRank).ShouldBeFalse();
        tally.IsBehind(2).ShouldBeTrue("an empty replica lacks everything");
        tally.Merged.Count.ShouldBe(1);
    }

    [Fact]
    public void A_replica_of_an_earlier_release_may_send_the_values_that_were_to_be_left_out()
    {
        var tally = new ReadTally(2, 3, withoutValues: true);
        tally.Add(0, SiblingSetCodec.Encode(New));
        tally.Add(1, SiblingSetCodec.Summarize(SiblingSetCodec.Encode(New)));
        tally.IsReached.ShouldBeTrue();
        tally.SawDifference.ShouldBeFalse();
        tally.Merged.Values[0].Content.Payload.IsEmpty.ShouldBeTrue();
        tally.Merged.Values[0].Content.OmittedBytes.ShouldBe(New.Values[0].Content.Payload.Length);
    }

    [Fact]
    public void A_replica_that_failed_is_never_behind()
    {
        var tally = new ReadTally(1, 2);
        tally.Add(0, SiblingSetCodec.Encode(New));
        tally.Fail(1);
        tally.IsBehind(1).ShouldBeFalse();
    }

    [Fact]
    public void A_fallback_counts_but_an_owner_must_be_among_the_answers()
    {
        var tally = new ReadTally(2, 2);
        tally.Add(tally.AskFallback(), default);
        tally.Add(tally.AskFallback(), default);
        tally.Got.ShouldBe(2);
        tally.IsReached.ShouldBeFalse("no owner has answered, so it is unknown whether the key exists");
        tally.Add(1, SiblingSetCodec.Encode(New));
        tally.IsReached.ShouldBeTrue();
        tally.Merged.Count.ShouldBe(1);
    }

    [Fact]
    public void A_fallback_without_a_hint_causes_no_repair()
    {
        var tally = new ReadTally(2, 2);
        tally.Add(0, SiblingSetCodec.Encode(New));
        tally.Add(tally.AskFallback(), default);
        tally.SawDifference.ShouldBeFalse();
        tally.IsBehind(0).ShouldBeFalse();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void An_owner_that_lacks_the_object_of_a_hint_is_behind(bool ownerFirst)
    {
        var tally = new ReadTally(2, 2);
        int fallback = tally.AskFallback();
        if (ownerFirst)
            tally.Add(0, SiblingSetCodec.Encode(Old));
        tally.Add(fallback, SiblingSetCodec.Encode(New));
        if (!ownerFirst)
            tally.Add(0, SiblingSetCodec.Encode(Old));
        tally.IsBehind(0).ShouldBeTrue();
        System.Text.Encoding.UTF8.GetString(tally.Merged.Values[0].Content.Payload.Span).ShouldBe("new");
    }

    [Fact]
    public void A_reply_with_an_unknown_slot_number_is_recognised()
    {
        var tally = new ReadTally(2, 2);
        tally.IsOpen(1).ShouldBeTrue();
        tally.IsOpen(2).ShouldBeFalse();
        tally.IsOpen(ulong.MaxValue).ShouldBeFalse();
        tally.Add(1, default);
        tally.IsOpen(1).ShouldBeFalse();
    }

    [Fact]
    public void Bytes_that_do_not_decode_count_as_a_corrupt_replica()
    {
        var tally = new ReadTally(1, 1);
        tally.Add(0, new byte[] { 9, 9 });
        tally.Got.ShouldBe(0);
        tally.SawCorruption.ShouldBeTrue();
    }

    [Fact]
    public void A_write_counts_each_replica_once()
    {
        WriteTally tally = Asked(2, 3);
        tally.Acknowledge(1);
        tally.Acknowledge(1);
        tally.Fail(1).ShouldBeFalse();
        tally.Got.ShouldBe(1);
        tally.Fail(0).ShouldBeTrue();
        tally.GiveUp(0);
        tally.IsHopeless.ShouldBeFalse();
        tally.Fail(2).ShouldBeTrue();
        tally.GiveUp(2);
        tally.IsHopeless.ShouldBeTrue();
        tally.IsComplete.ShouldBeTrue();
    }

    [Fact]
    public void An_owner_and_its_fallback_count_once()
    {
        WriteTally tally = Asked(2, 3);
        int standIn = tally.AskStandIn(1);
        tally.RankOf((ulong)standIn).ShouldBe(1);
        tally.Acknowledge(standIn);
        tally.Acknowledge(1);
        tally.Got.ShouldBe(1);
        tally.Quorum.MissingFrom(tally.Held).ShouldBe(1);
    }

    [Fact]
    public void A_rank_waits_while_a_request_for_it_is_unanswered()
    {
        WriteTally tally = Asked(2, 3);
        int standIn = tally.AskStandIn(1);
        tally.Fail(1).ShouldBeFalse("the fallback may hold it");
        tally.IsSilent(1).ShouldBeTrue();
        tally.Fail(standIn).ShouldBeTrue();
        tally.IsSilent(1).ShouldBeFalse();
        tally.GiveUp(1);
        tally.Failed.ShouldBe(1);
    }

    [Fact]
    public void A_slot_number_that_was_never_given_out_has_no_rank()
    {
        WriteTally tally = Asked(1, 2);
        tally.RankOf(2).ShouldBe(-1);
        tally.RankOf(ulong.MaxValue).ShouldBe(-1);
    }

    private static WriteTally Plain(int needed, int owners) =>
        new(new JointQuorum(QuorumHalf.OfFirst(owners, needed), QuorumHalf.Empty), owners);

    private static WriteTally Asked(int needed, int owners)
    {
        WriteTally tally = Plain(needed, owners);
        for (int rank = 0; rank < owners; rank++)
            tally.AskOwner(rank);
        return tally;
    }
}
