using AkkaKv.Core.Reaping;
using AkkaKv.Core.Versions;

namespace AkkaKv.Core.Tests.Reaping;

public sealed class DeadRuleTests
{
    private static readonly DateTimeOffset Now = DateTimeOffset.UnixEpoch.AddYears(50);
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    [Fact]
    public void A_tombstone_alone_is_dead() => DeadRule.IsDead(SetOf(Tombstone()), Now, Grace).ShouldBeTrue();

    [Fact]
    public void A_tombstone_beside_a_value_is_not_dead() => DeadRule.IsDead(SetOf(Tombstone(), Value(0)), Now, Grace).ShouldBeFalse();

    [Theory]
    [InlineData(-10_001, true)]
    [InlineData(-10_000, false)]
    [InlineData(-1, false)]
    [InlineData(1, false)]
    public void A_value_is_dead_when_it_has_been_expired_for_longer_than_the_grace_period(long expiresInMillis, bool isDead)
    {
        SiblingSet set = SetOf(Value(Now.ToUnixTimeMilliseconds() + expiresInMillis), Tombstone());
        DeadRule.IsDead(set, Now, Grace).ShouldBe(isDead);
    }

    [Fact]
    public void A_value_without_expiry_is_not_dead() => DeadRule.IsDead(SetOf(Value(0)), Now, Grace).ShouldBeFalse();

    [Fact]
    public void An_empty_set_is_not_dead() => DeadRule.IsDead(SiblingSet.Empty, Now, Grace).ShouldBeFalse();

    internal static ValueContent Tombstone() => new(default, null, 0, IsTombstone: true);

    internal static ValueContent Value(long expiresAtMillis) => new("v"u8.ToArray(), null, 0, expiresAtMillis);

    // Concurrent values, each of its own writer.
    internal static SiblingSet SetOf(params ReadOnlySpan<ValueContent> values)
    {
        SiblingSet set = SiblingSet.Empty;
        for (int i = 0; i < values.Length; i++)
            set = set.Put(VersionVector.Empty, new Dot((ulong)i + 1, 1), values[i]);
        return set;
    }
}
