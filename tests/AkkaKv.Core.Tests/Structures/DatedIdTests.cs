using AkkaKv.Api;
using AkkaKv.Api.Structures;
using AkkaKv.Core.Structures;

namespace AkkaKv.Core.Tests.Structures;

/// <summary>An id with a time counts once, however late its repetition is.</summary>
public sealed class DatedIdTests
{
    private const long Minute = 60_000;

    // So small that the key forgets each old id.
    private readonly Owner _owner = new(1) { BytesMax = 4 << 10 };

    [Theory]
    [InlineData(-5 * Minute)]
    [InlineData(0)]
    [InlineData(5 * Minute)]
    public void A_repetition_counts_once_or_is_refused(long clientAheadMillis)
    {
        string id = $"@{Owner.Start + clientAheadMillis}-a";
        Increment(id).Refusal.ShouldBeNull();
        Increment("undated").Refusal.ShouldBeNull();

        List<bool> refusals = [];
        for (; _owner.Now < Owner.Start + (30 * Minute); _owner.Now += Minute / 2)
        {
            _owner.Run(new Update().Set("/other", _owner.Now));
            refusals.Add(Increment(id).Refusal is not null);
        }

        _owner.Value.ShouldNotBeNull().ShouldContain("'n':{'$counter':2}");
        refusals[..21].ShouldAllBe(isRefused => !isRefused);
        refusals[^1].ShouldBeTrue();
    }

    [Theory]
    [InlineData(-6 * Minute)]
    [InlineData(6 * Minute)]
    public async Task A_client_with_a_wrong_clock_dates_its_own_id_by_the_refusal(long clientAheadMillis)
    {
        var clock = new FixedClock(DateTimeOffset.FromUnixTimeMilliseconds(Owner.Start + clientAheadMillis));
        int attempts = 0;

        KvResult<string> result = await RequestId.SendAsync<string>(clock, id => new(Increment(id, ref attempts) is { } error ? error : "done"));

        (result.Error, attempts, _owner.Value).ShouldBe((null, 2, "{'n':{'$counter':1}}"));
    }

    [Fact]
    public async Task A_refusal_after_an_unknown_outcome_gets_no_new_id()
    {
        int attempts = 0;

        KvResult<string> result = await RequestId.SendAsync<string>(
            new FixedClock(DateTimeOffset.UnixEpoch), id => new(Increment(id, ref attempts)! with { Outcome = KvOutcome.Indeterminate }));

        (result.Error!.Outcome, attempts).ShouldBe((KvOutcome.Indeterminate, 1));
    }

    private KvError? Increment(string id, ref int attempts)
    {
        attempts++;
        return Increment(id).Refusal;
    }

    private WriteEffect Increment(string id) => _owner.Write(new Update { Id = id }.Increment("/n").ToPut(), read: null);

    private sealed class FixedClock(DateTimeOffset now) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => now;
    }
}
