using AkkaKv.Api;
using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Raft;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Leaders;

public sealed class LeaderFormatTests
{
    private static readonly StoreKey Key = StoreKey.Of("db0", "k"u8);
    private static readonly ReadOnlyMemory<byte> Body = EntryBody.Encode(7, [new KeyWrite(Key, "object"u8.ToArray(), Includes: 9)]);

    [Fact]
    public void The_body_of_an_entry_keeps_its_bytes()
    {
        Convert.ToHexString(Body.Span).ShouldBe("010701" + "05036462306B" + "0900000000000000" + "066F626A656374");
        EntryBody body = EntryBody.Decode(Body).ShouldNotBeNull();
        (body.LastBallot, body.Writes[0].Key, body.Writes[0].Includes, body.Writes[0].Object.Length).ShouldBe((7UL, Key, 9UL, 6));
        ShouldRefuseEachPrefix(Body, EntryBody.Decode);
    }

    [Fact]
    public void A_prepare_keeps_its_groups_its_writes_and_the_replies_of_its_programs()
    {
        LogAddress[] groups = [new(new LogName(3, 0x4000), [new NodeId("a"), new NodeId("b")]), new(new LogName(3, 0), [new NodeId("c")])];
        var program = new RequestOutcome(new LogRequestId(1, 2, 3), "+OK"u8.ToArray());
        ReadOnlyMemory<byte> bytes = new PrepareRecord(PrepareState.Prepared, 42, groups, Body, [program, program]).Encode();

        PrepareRecord read = PrepareRecord.Decode(bytes).ShouldNotBeNull();

        (read.State, read.Transaction, read.Programs[1].Request).ShouldBe((PrepareState.Prepared, 42UL, program.Request));
        read.Participants.SelectMany(group => group.Voters).Select(voter => voter.Name).ShouldBe(["a", "b", "c"]);
        read.Encode().ToArray().ShouldBe(bytes.ToArray());
        ShouldRefuseEachPrefix(bytes, PrepareRecord.Decode);
    }

    [Fact]
    public void The_slots_of_a_partition_differ_and_stay_in_it()
    {
        StoreKey[] slots = [.. Enumerable.Range(0, 100).Select(slot => PrepareRecord.KeyOf(slot, partition: 5, partitions: 64))];

        slots.ShouldBeUnique();
        slots.ShouldAllBe(key => key.IsSystem && new Token(key.Hash).PartitionIn(64) == 5);
    }

    [Fact]
    public void Results_keep_every_field()
    {
        var full = new OperationResult(":1\r\n"u8.ToArray())
        {
            Change = KeyEventKind.Update,
            Seen = VersionVector.Of(new Dot(OrderBallot.Writer, 5)),
            Siblings = 2,
            SiblingsReplaced = 3,
            IsStructured = true,
            Version = 4,
        };
        ReadOnlyMemory<byte> bytes = StepResults.Encode([OperationResult.Stored, full], [(Key, OperationResult.Nothing)]);

        StepResults read = StepResults.Decode(bytes).ShouldNotBeNull();

        read.Results[0].ShouldBeSameAs(OperationResult.Stored);
        read.Results[1].Reply.ToArray().ShouldBe(full.Reply.ToArray());
        (read.Results[1] with { Reply = full.Reply }).ShouldBe(full);
        read.Written.ShouldHaveSingleItem().Key.ShouldBe(Key);
        ShouldRefuseEachPrefix(bytes, StepResults.Decode);
    }

    private static void ShouldRefuseEachPrefix(ReadOnlyMemory<byte> bytes, Func<ReadOnlyMemory<byte>, object?> decode)
    {
        for (int length = 0; length < bytes.Length; length++)
            decode(bytes[..length]).ShouldBeNull($"{length} of {bytes.Length} bytes");
    }
}
