using System.Text;
using AkkaKv.Core.Backups;
using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Upgrades;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Backups;

public sealed class SettledCopyTests
{
    private static readonly DecisionId Decision = new(Record: 9, Sequence: 2);
    private static readonly StoreKey Ordinary = StoreKey.Of("db0", "k"u8);
    private static readonly StoreKey Strong = StoreKey.Of("strong:db16", "k"u8);
    private static readonly ValueContent Ten = new("10"u8.ToArray(), null, 1);
    private static readonly SiblingSet Ordered = SiblingSet.Empty.Put(VersionVector.Empty, new Dot(OrderBallot.Writer, 5), Ten);

    private readonly Dictionary<StoreKey, SiblingSet> _backup = [];

    private SettledCopy Copy => new(key => _backup.GetValueOrDefault(key, SiblingSet.Empty), BucketCatalog.Empty);

    [Theory]
    [InlineData(2, true, "10ab")]
    [InlineData(2, false, "10")]
    [InlineData(1, true, "10")]
    [InlineData(3, true, "10")]
    [InlineData(null, false, "10")]
    public void An_intent_counts_only_with_the_commit_of_its_own_transaction(int? sequence, bool isCommitted, string expected)
    {
        _backup[Ordinary] = Ordered.WithIntent(IntentOf(basis: [0]));
        KeyEntry intent = new(default, 0, 0, new(IntentOf(basis: BitConverter.GetBytes(6L)), null, 1)), key = new(Strong.Name, 5, 0, Ten);
        _backup[Strong] = new RegisterState(1, RegisterState.StartOf(1), (RegisterContent.Empty with { Keys = [intent, key] }).ToValue(1)).ToSet();
        if (sequence is { } decided)
            _backup[DecisionRecord.KeyOf(Decision.Record)] = Ordered.WithIntent(new DecisionRecord((ulong)decided, isCommitted, 1, []).Encode());

        Encoding.ASCII.GetString(Copy.ObjectOf(Ordinary).Plain.ToArray().ShouldHaveSingleItem().Content.Payload.Span).ShouldBe(expected);
        Encoding.ASCII.GetString(Copy.RegisterOf(Strong).KeyOf(Strong.Name)!.Value.Payload.Span).ShouldBe(expected);
    }

    [Theory]
    [InlineData(true, "10ab")]
    [InlineData(false, "10")]
    public void A_staged_transaction_counts_only_with_all_its_intents(bool hasAll, string expected)
    {
        var other = StoreKey.Of("db0", "other"u8);
        _backup[Ordinary] = Ordered.WithIntent(IntentOf(basis: [0]));
        _backup[other] = hasAll ? _backup[Ordinary] : Ordered;
        var staged = new DecisionRecord(Decision.Sequence, IsCommitted: false, 1, [Ordinary, other]) { Staged = new(1, 0) };
        _backup[DecisionRecord.KeyOf(Decision.Record)] = Ordered.WithIntent(staged.Encode());

        Encoding.ASCII.GetString(Copy.ObjectOf(Ordinary).Plain[0].Content.Payload.Span).ShouldBe(expected);
    }

    [Theory]
    [InlineData(2, "staged", "10ab")]
    [InlineData(2, "committed", "10ab")]
    [InlineData(3, "staged", "10ab")]
    [InlineData(3, "committed", "10ab")]
    [InlineData(3, "aborted", "10ab")]
    [InlineData(2, "aborted", "10")]
    [InlineData(1, "staged", "10")]
    [InlineData(1, "committed", "10")]
    public void Copies_of_different_moments_keep_every_intent_that_may_be_acknowledged(ulong sequence, string state, string expected)
    {
        var applied = StoreKey.Of("db0", "copied later"u8);
        var record = new DecisionRecord(sequence, state == "committed", 1, [Ordinary, applied]) { Staged = state == "staged" ? new(1, 0) : null };
        (_backup[Ordinary], _backup[applied]) = (Ordered.WithIntent(IntentOf(basis: [0])), Ordered);
        _backup[DecisionRecord.KeyOf(Decision.Record)] = Ordered.WithIntent(record.Encode());

        var copy = new SettledCopy(key => _backup[key], BucketCatalog.Empty) { IsInstant = false };

        Encoding.ASCII.GetString(copy.ObjectOf(Ordinary).Plain[0].Content.Payload.Span).ShouldBe(expected);
    }

    [Fact]
    public void The_intent_of_a_newer_release_is_refused()
    {
        _backup[Ordinary] = Ordered.WithIntent(new byte[] { 99 });

        Should.Throw<FormatException>(() => Copy.ObjectOf(Ordinary));
    }

    private static ReadOnlyMemory<byte> IntentOf(byte[] basis) =>
        ReleasedIntents.Encode(new Intent(Decision, 2, basis, [Append("a"), Append("b")], Grows: true));

    private static CommandOperation Append(string text) => new([.. new[] { "append", "k", text }.Select(Encoding.ASCII.GetBytes)], false);
}
