using AkkaKv.Commands.Values;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Versions;

public sealed class EditedStringTests
{
    [Fact]
    public void A_primary_another_owner_and_its_log_agree_with_an_array()
    {
        var random = new Random(1);
        byte[] model = random.GetItems<byte>([0, 1, 2], 4000);
        (SiblingSet primary, SiblingSet owner, int rewrites) = (Version(1, model.ToArray()), Version(1, model.ToArray()), 0);
        (ReadOnlyMemory<byte> record, ReadOnlyMemory<byte> patch) = (SiblingSetCodec.Encode(owner), default);
        for (int number = 2; number < 3000; number++)
        {
            ReadOnlyMemory<byte> text = PayloadOf(primary);
            for (int edits = random.Next(3); edits > 0; edits--)
                text = Edit(random, text, ref model);
            ObjectHead change = ChangeOf(primary, primary = Version(number, text));
            SiblingSet next = KeptPayload.Restore(change, owner).ShouldNotBeNull();
            patch = patch.IsEmpty ? KeptPayload.Between(owner, next, 0, 600) : KeptPayload.Extend(patch, owner, next, 0, 600);
            (owner, record, rewrites) = patch.IsEmpty ? (next, SiblingSetCodec.Encode(next), rewrites + 1) : (next, record, rewrites);

            byte[] buffer = [.. new byte[random.Next(3)], .. record.Span];
            KeptPayload.TryPatch(buffer.AsMemory(^record.Length), patch, buffer, out ReadOnlyMemory<byte> read).ShouldBe(!patch.IsEmpty);
            read.Span.SequenceEqual(SiblingSetCodec.Encode(Version(number, model)).Span).ShouldBeTrue($"version {number} of seed 1");
        }

        rewrites.ShouldBeInRange(10, 300);
    }

    [Fact]
    public void An_edit_applies_to_its_base_and_to_its_result_but_to_no_other_version()
    {
        SiblingSet before = Version(2, new byte[100]), after = Version(3, EditedString.With(PayloadOf(before), EditedString.RunOf(9, [7]), 100));
        ObjectHead change = ChangeOf(before, after);

        PayloadOf(KeptPayload.Restore(change, before)!).Span[9].ShouldBe((byte)7);
        PayloadOf(KeptPayload.Restore(change, after)!).Span[9].ShouldBe((byte)7);
        KeptPayload.Restore(change, Version(1, new byte[100])).ShouldBeNull();
    }

    [Fact]
    public void Two_edits_of_one_string_do_not_follow_each_other()
    {
        ReadOnlyMemory<byte> origin = new byte[100], left = EditedString.With(origin, EditedString.RunOf(1, [1]), 100);

        EditedString.TryGetRuns(left, EditedString.With(origin, EditedString.RunOf(2, [1, 1]), 100), out _).ShouldBeFalse();
        EditedString.TryGetRuns(origin[..99], left[..99], out _).ShouldBeFalse();
    }

    [Theory]
    [InlineData("00000000")]
    [InlineData("00000000" + "02000000" + "07")]
    [InlineData("0A000000" + "01000000" + "07")]
    [InlineData("FFFFFFFF" + "01000000" + "07")]
    [InlineData("FFFFFF7F" + "01000000" + "07")]
    [InlineData("00000000" + "F8FFFFFF")]
    public void A_run_that_is_cut_or_outside_its_string_is_invalid(string run) =>
        EditedString.AreValid(Convert.FromHexString(run), length: 10).ShouldBeFalse();

    private static ReadOnlyMemory<byte> Edit(Random random, ReadOnlyMemory<byte> text, ref byte[] model)
    {
        (int offset, byte[] part) = (random.Next(model.Length + 50), random.GetItems<byte>([0, 3, 4], random.Next(20)));
        Array.Resize(ref model, Math.Max(model.Length, offset + part.Length));
        part.CopyTo(model, offset);
        text = EditedString.With(text, EditedString.RunOf(offset, part), model.Length);
        int start = Math.Max(0, offset + random.Next(-20, 20));
        EditedString.Read(text, start, 20).ShouldBe(model.Skip(start).Concat(new byte[20]).Take(20));
        if (random.Next(30) == 0)
            text.Span.SequenceEqual(model).ShouldBeTrue();
        return text;
    }

    private static ObjectHead ChangeOf(SiblingSet before, SiblingSet after)
    {
        ObjectHead.TryDecode(KeptPayload.Between(before, after, aboveBytes: 0, int.MaxValue), out ObjectHead change).ShouldBeTrue();
        return change;
    }

    private static ReadOnlyMemory<byte> PayloadOf(SiblingSet set) => set.Plain[0].Content.Payload;

    private static SiblingSet Version(int number, ReadOnlyMemory<byte> payload) =>
        SiblingSet.Empty.Put(VersionVector.Empty, new Dot(77, (ulong)number), new ValueContent(payload, null, 1));
}
