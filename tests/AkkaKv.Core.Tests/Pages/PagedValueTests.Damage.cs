using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Pages;

public sealed partial class PagedValueTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(int.MaxValue)]
    public void The_damage_in_a_snapshot_does_not_condemn_the_healed_value(int damagedPages)
    {
        Fill(2000, "hset", "field# value");
        Get(Owners[0], new() { Part = new() { BeginsSnapshot = true } }).Value.Part!.Snapshot.ShouldNotBeNull();
        TestStore store = _world.Stores[Owners[0]];
        StoreKey[] damaged = [.. store.KeysIn(StoreSpace.Pages).Take(damagedPages)];
        Array.ForEach(damaged, page => store.Damage(page, StoreSpace.Pages));

        Report();
        _world.Counted[Counter.DamagedRecordsHealed].ShouldBe(1);
        Report();

        _world.Counted[Counter.DamagedRecordsFound].ShouldBe(1);
        _world.Advance(Api.PartQuery.SnapshotLifetime);
        Rest();
        store.KeysIn(StoreSpace.Pages).Intersect(damaged).ShouldBeEmpty();
        RequireAgreement();

        void Report()
        {
            _world.Post(new(Owners[0], ActorRole.Gateway, 0), new StoreRecordDamaged(damaged[0], StoreSpace.Pages));
            _world.Advance(TimeSpan.FromSeconds(12));
        }
    }
}
