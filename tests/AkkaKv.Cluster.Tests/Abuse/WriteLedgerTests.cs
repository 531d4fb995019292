namespace AkkaKv.Cluster.Tests.Abuse;

/// <summary>The ledger must detect every kind of wrong result and accept the right ones.</summary>
[Trait(Tier.Name, Tier.Quick)]
public sealed class WriteLedgerTests
{
    private readonly WriteLedger _ledger = new();

    [Fact]
    public void A_lost_acknowledged_write_is_detected()
    {
        Write("first", WriteOutcome.Acknowledged);
        Write("blind", WriteOutcome.Acknowledged);
        _ledger.ErrorsOfEnd("k", ["blind"]).ShouldHaveSingleItem().ShouldContain("first was acknowledged and not replaced");
        _ledger.ErrorsOfEnd("k", ["blind", "first"]).ShouldBeEmpty();
    }

    [Fact]
    public void A_write_may_be_replaced_by_an_indeterminate_write_but_not_by_a_refused_one()
    {
        Write("first", WriteOutcome.Acknowledged);
        Write("refused", WriteOutcome.NotAttempted, "first");
        _ledger.MayBeGone("first").ShouldBeFalse();
        Write("unknown", WriteOutcome.Unknown, "first");
        _ledger.MayBeGone("first").ShouldBeTrue();
        _ledger.ErrorsOfEnd("k", ["unknown"]).ShouldBeEmpty();
        _ledger.ErrorsOfEnd("k", ["first"]).ShouldBeEmpty();
    }

    [Fact]
    public void A_value_that_returns_is_detected()
    {
        Write("first", WriteOutcome.Acknowledged);
        Write("second", WriteOutcome.Acknowledged, "first");
        Write("third", WriteOutcome.Acknowledged, "second");
        _ledger.ErrorsOfEnd("k", ["first", "third"]).ShouldHaveSingleItem().ShouldContain("is returned again");
        _ledger.ErrorsOfRead("k", ["first", "second"]).ShouldHaveSingleItem().ShouldContain("together with first");
        _ledger.ErrorsOfRead("k", ["third"]).ShouldBeEmpty();
    }

    [Fact]
    public void A_value_that_was_refused_or_never_written_is_detected()
    {
        Write("refused", WriteOutcome.NotAttempted);
        _ledger.ErrorsOfRead("k", ["refused"]).ShouldHaveSingleItem().ShouldContain("was refused, but is returned");
        _ledger.ErrorsOfRead("k", ["invented"]).ShouldHaveSingleItem().ShouldContain("never written");
        Write("elsewhere", WriteOutcome.Acknowledged);
        _ledger.ErrorsOfRead("other key", ["elsewhere"]).ShouldHaveSingleItem().ShouldContain("never written there");
    }

    [Fact]
    public void A_value_that_is_returned_twice_is_detected()
    {
        Write("once", WriteOutcome.Acknowledged);
        _ledger.ErrorsOfRead("k", ["once", "once"]).ShouldHaveSingleItem().ShouldContain("twice");
    }

    private void Write(string value, WriteOutcome outcome, params string[] covers) =>
        _ledger.Begin(new LedgerWrite("k", value, IsDelete: false, covers.ToHashSet())).Outcome = outcome;
}
