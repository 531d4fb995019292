using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Structures;

public sealed class PlainExpiryTests
{
    private static readonly PutRequest Expire = new Update { Id = "id" }.Expire("", TimeSpan.FromMinutes(1)).ToPut();

    private readonly Owner _a = new(1);
    private readonly Owner _b = new(2);

    public PlainExpiryTests()
    {
        _a.Write(new PutRequest("old"u8.ToArray()), null);
        Owner.Sync(_a, _b);
    }

    [Fact]
    public void An_owner_that_has_missed_a_delete_does_not_bring_the_value_back()
    {
        _a.Delete(_a.Set.Seen);

        _b.Write(Expire, null).Refusal!.Detail.ShouldContain("context of a read");
        _b.Write(Expire, _a.Set.Seen).Refusal!.Retryable.ShouldBeTrue();

        Owner.Sync(_a, _b);
        _b.Set.VisibleAt(_b.Now).ShouldBe(0);
    }

    [Fact]
    public void A_repetition_with_the_same_id_does_not_prolong_the_value_again()
    {
        _a.Write(Expire, _a.Set.Seen).Refusal.ShouldBeNull();
        _a.Now += 1000;

        _a.Write(Expire, _a.Set.Seen).Refusal.ShouldBeNull();

        _a.Set.WithoutHidden(_a.Now).Plain.ToArray().ShouldHaveSingleItem().Content.ExpiresAtMillis.ShouldBe(Owner.Start + 60_000);
    }

    [Fact]
    public void The_value_that_the_owner_holds_gets_the_expiry_and_stays_as_it_was_written()
    {
        VersionVector read = _a.Set.Seen;
        _a.Write(new PutRequest("new"u8.ToArray(), "text/plain"), read);
        (ValueContent written, Dot origin) = (_a.Set.Values[0].Content, _a.Set.Values[0].Dot);
        _a.Now += 1000;

        _a.Write(Expire, read).Refusal.ShouldBeNull();

        Owner.Sync(_a, _b);
        ValueContent changed = _b.Set.Plain.ToArray().ShouldHaveSingleItem().Content;
        Owner.Text(changed.Payload).ShouldBe("new");
        changed.ShouldBe(new RenewedContent(written with { Payload = changed.Payload, ExpiresAtMillis = _a.Now + 60_000, IsRenewed = true }, origin));
    }
}
