using AkkaKv.Persistence.Sql.Hints;

namespace AkkaKv.Persistence.Sql.Tests.Hints;

/// <summary>The bytes of the journal's events.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class HintEventTests
{
    [Fact]
    public void Events_are_read_back_and_other_bytes_are_refused()
    {
        HintEdit[] edits = [new(HintRig.Key(1), new byte[] { 1, 2 }), new(HintRig.Key(2), default)];
        byte[] bytes = HintEvents.Encode(edits);
        HintEvents.Decode(bytes).Select(edit => (edit.Key, Convert.ToHexString(edit.Object.Span)))
            .ShouldBe([(edits[0].Key, "0102"), (edits[1].Key, "")]);
        for (int length = 0; length < bytes.Length; length++)
            Should.Throw<InvalidDataException>(() => HintEvents.Decode(bytes[..length]));
        Should.Throw<InvalidDataException>(() => HintEvents.Decode([.. bytes, 0]));
        Should.Throw<InvalidDataException>(() => HintEvents.Decode([9, .. bytes[1..]]));
    }
}
