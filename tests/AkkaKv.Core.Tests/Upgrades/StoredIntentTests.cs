using AkkaKv.Core.Intents;

namespace AkkaKv.Core.Tests.Upgrades;

/// <summary>The intents and decision records that a release without logs has left.</summary>
public sealed class StoredIntentTests
{
    [Fact]
    public void Stored_intents_and_decisions_keep_their_bytes()
    {
        const string intent = "0101E807090000000000000002010001020364656C016B0000000000000000", decision = "0201E807020105036462306B";

        (Intent one, DecisionRecord other) = (Intent.Decode(BytesOf(intent))!, DecisionRecord.Decode(BytesOf(decision))!);

        (one.Decision, one.NowMillis, one.Commands[0].Deletes).ShouldBe((new DecisionId(9, 2), 1000, true));
        (other.Commits(one.Decision), $"{other.Keys[0]}").ShouldBe((true, "db0/k"));
        ReleasedIntents.Encode(one).ToArray().ShouldBe(BytesOf(intent));
        other.Encode().ToArray().ShouldBe(BytesOf(decision));

        static byte[] BytesOf(string hex) => Convert.FromHexString(hex);
    }

    [Fact]
    public void A_staged_record_keeps_its_bytes()
    {
        byte[] stored = Convert.FromHexString("0300E807020700000000000000040105036462306B");

        DecisionRecord record = DecisionRecord.Decode(stored)!;

        (record.Stages(new DecisionId(9, 2)), record.IsCommitted, record.Staged, $"{record.Keys[0]}").ShouldBe((true, false, new StagedCommit(7, 4), "db0/k"));
        record.Encode().ToArray().ShouldBe(stored);
    }

    [Fact]
    public void The_record_of_a_wide_commit_keeps_its_bytes()
    {
        byte[] stored = Convert.FromHexString("0301E807020105036462306B");

        DecisionRecord record = DecisionRecord.Decode(stored)!;

        (record.Commits(new DecisionId(9, 2)), record.IsWide, record.Staged, $"{record.Keys[0]}").ShouldBe((true, true, null, "db0/k"));
        record.Encode().ToArray().ShouldBe(stored);
    }

    [Theory]
    [InlineData("0403E807010300", true, 3, null)]
    [InlineData("0400E807000009000000000000000105036462306B", false, 0, 9UL)]
    public void Stored_roots_and_parts_keep_their_bytes(string hex, bool isCommitted, int parts, ulong? root)
    {
        DecisionRecord record = DecisionRecord.Decode(Convert.FromHexString(hex))!;

        (record.IsCommitted, record.IsWide, record.Parts, record.Root).ShouldBe((isCommitted, isCommitted, parts, root));
        Intent.DueMillisOf(record.Encode()).ShouldBe(31_000);
        Convert.ToHexString(record.Encode().Span).ShouldBe(hex);
    }

    [Fact]
    public void An_intent_with_a_draft_keeps_its_bytes()
    {
        byte[] stored = Convert.FromHexString("0103E807090000000000000002000002AABB");

        Intent intent = Intent.Decode(stored)!;

        (intent.Decision, intent.Grows, Convert.ToHexString(intent.Draft.Span)).ShouldBe((new DecisionId(9, 2), true, "AABB"));
        ReleasedIntents.Encode(intent).ToArray().ShouldBe(stored);
    }
}
