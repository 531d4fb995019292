using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Groups;

/// <summary>The order and the syncs of numbered writes, on the real store.</summary>
public class WriteSequenceTests
{
    [Theory]
    [InlineData(Durability.Always, SyncNeed.Default, true)]
    [InlineData(Durability.Always, SyncNeed.Later, false)]
    [InlineData(Durability.Interval, SyncNeed.Default, false)]
    [InlineData(Durability.Interval, SyncNeed.Now, true)]
    [InlineData(Durability.None, SyncNeed.Default, false)]
    [InlineData(Durability.None, SyncNeed.Now, true)]
    public void A_write_is_synced_at_once_or_within_the_interval(Durability durability, SyncNeed need, bool isSyncedAtOnce)
    {
        var rig = new LogRig(new FakeDisk(), StoreDriver.Options() with { Durability = durability });
        WriteSequence writes = rig.Groups.Writes;
        writes.Add(new StoreWriteRequest(StoreDriver.Key("a"), new byte[] { 1 }, 0, default) { Sync = need });
        rig.Settle();
        (writes.Written, writes.Synced == 1).ShouldBe((1UL, isSyncedAtOnce));
        rig.Restart().ValueOf("a").Length.ShouldBe(isSyncedAtOnce ? 1 : 0);
        rig.Restart(Survival.All).ValueOf("a").ShouldBe([1]);

        rig.Wait(rig.Options.SyncInterval);

        writes.Synced.ShouldBe(1UL);
        rig.Restart().ValueOf("a").ShouldBe([1]);
    }

    [Fact]
    public void An_applied_strong_key_waits_for_no_sync_and_its_loss_keeps_the_writer_id()
    {
        var rig = new LogRig(new FakeDisk());
        rig.WriteKey("register", [1]);
        rig.Settle();

        LogRig reopened = rig.Restart();

        reopened.ValueOf("register").ShouldBeEmpty();
        reopened.Store.Identity.WriterId.ShouldBe(rig.Store.Identity.WriterId);
    }

    [Fact]
    public void A_small_batch_does_not_overtake_a_large_one()
    {
        var rig = new LogRig(new FakeDisk(), StoreDriver.Options() with { PendingBytesMax = 64 << 10 });
        rig.WriteKey("large", new byte[1000]);
        rig.Pass();
        rig.WriteKey("small", [1]);
        rig.Settle();
        (rig.Groups.Writes.Written, rig.Groups.Writes.State).ShouldBe((2UL, SequenceState.Writing));
    }

    [Fact]
    public void A_busy_store_takes_no_later_write_until_the_refused_one_is_repeated()
    {
        var rig = new LogRig(new FakeDisk(), StoreDriver.Options() with { PendingBytesMax = 1000 });
        rig.WriteKey("first", new byte[600]);
        rig.WriteKey("refused", new byte[600]);
        rig.WriteKey("small", [1]);
        rig.Settle();
        (rig.Groups.Writes.Written, rig.Groups.Writes.State).ShouldBe((1UL, SequenceState.Busy));
        rig.Restart(Survival.All).ValueOf("small").ShouldBeEmpty();

        rig.Wait(rig.Groups.Writes.Deadline.ShouldNotBeNull());

        (rig.Groups.Writes.Written, rig.Groups.Writes.State).ShouldBe((3UL, SequenceState.Writing));
    }

    [Fact]
    public void A_full_disk_stops_the_sequence_until_it_has_space()
    {
        var rig = new LogRig(new FakeDisk());
        rig.Disk.CapacityBytes = rig.Disk.UsedBytes + 4000;
        rig.WriteKey("refused", new byte[20_000]);
        rig.WriteKey("small", [1]);
        rig.Wait(TimeSpan.FromSeconds(1));
        (rig.Groups.Writes.Written, rig.Groups.Writes.State).ShouldBe((0UL, SequenceState.Full));
        rig.Restart(Survival.All).ValueOf("small").ShouldBeEmpty();

        rig.Disk.CapacityBytes = long.MaxValue;
        rig.Wait(TimeSpan.FromSeconds(1));

        (rig.Groups.Writes.Written, rig.Groups.Writes.State).ShouldBe((2UL, SequenceState.Writing));
    }

    [Fact]
    public void A_sync_that_fails_after_the_response_is_reported()
    {
        var rig = new LogRig(new FakeDisk());
        rig.WriteKey("a", [1]);
        rig.Disk.FailSyncs = true;
        rig.Wait(rig.Options.SyncInterval);

        WriteSequence writes = rig.Groups.Writes;
        (writes.Written, writes.Synced, writes.State, writes.Deadline).ShouldBe((1UL, 0UL, SequenceState.ReadOnly, null));
    }

    [Fact]
    public void A_history_gets_an_applied_key_after_its_sync_and_never_an_entry()
    {
        var rig = new LogRig(new FakeDisk(), StoreDriver.Options() with { ScheduleRead = static read => read() });
        rig.Fill(last: 3, applied: 3);
        rig.WriteKey("a", [1]);
        rig.Settle();
        rig.HistoryKeys().ShouldBeEmpty();

        rig.Wait(rig.Options.SyncInterval);

        rig.HistoryKeys().ShouldBe([StoreDriver.Key("a")]);
    }
}
