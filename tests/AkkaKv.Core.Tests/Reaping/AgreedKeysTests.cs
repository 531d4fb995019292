using AkkaKv.Core.Kernel;
using AkkaKv.Core.Reaping;
using AkkaKv.Core.Reaping.Legacy;

namespace AkkaKv.Core.Tests.Reaping;

public sealed class AgreedKeysTests
{
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);
    private static readonly DeadKey Key = new(StoreKey.Of("carts", "alice"u8), 7);
    private readonly AgreedKeys _agreed = new(Grace, keysMax: 2);

    [Fact]
    public void A_second_agreement_after_the_grace_period_confirms_and_an_earlier_one_does_not()
    {
        _agreed.Confirm(Key, views: 1, At(0)).ShouldBeFalse("once is not enough");
        _agreed.EndSweep();
        _agreed.IsWaiting(Key, At(9)).ShouldBeTrue();
        _agreed.EndSweep();
        _agreed.IsWaiting(Key, At(10)).ShouldBeFalse("the grace has passed");
        _agreed.Confirm(Key, views: 1, At(10)).ShouldBeTrue();
    }

    [Fact]
    public void A_changed_view_restarts_the_grace_period()
    {
        _agreed.Confirm(Key, views: 1, At(0));
        _agreed.EndSweep();
        _agreed.Confirm(Key, views: 2, At(10)).ShouldBeFalse();
        _agreed.EndSweep();
        _agreed.IsWaiting(Key, At(19)).ShouldBeTrue();
        _agreed.EndSweep();
        _agreed.Confirm(Key, views: 2, At(20)).ShouldBeTrue();
    }

    [Fact]
    public void Another_version_restarts_the_grace_period()
    {
        DeadKey newer = Key with { Version = 8 };
        _agreed.Confirm(Key, views: 1, At(0));
        _agreed.EndSweep();
        _agreed.IsWaiting(newer, At(5)).ShouldBeFalse();
        _agreed.Confirm(newer, views: 1, At(10)).ShouldBeFalse();
    }

    [Fact]
    public void A_key_that_a_sweep_did_not_find_or_confirm_restarts_its_grace_period()
    {
        _agreed.Confirm(Key, views: 1, At(0));
        _agreed.EndSweep();
        _agreed.EndSweep();
        _agreed.Confirm(Key, views: 1, At(10)).ShouldBeFalse();
    }

    [Fact]
    public void The_number_of_agreed_keys_is_limited()
    {
        DeadKey[] keys = [.. Enumerable.Range(0, 3).Select(i => new DeadKey(StoreKey.Of("carts", new[] { (byte)i }), 1))];
        foreach (DeadKey key in keys)
            _agreed.Confirm(key, views: 1, At(0));
        _agreed.EndSweep();
        keys.Count(key => _agreed.IsWaiting(key, At(1))).ShouldBe(2);
    }

    private static TimeSpan At(int seconds) => TimeSpan.FromSeconds(seconds);
}
