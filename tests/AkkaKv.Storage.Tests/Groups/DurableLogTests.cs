using AkkaKv.Core.Groups;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Groups;

public class DurableLogTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Applied_entries_are_read_up_to_a_size_until_they_are_purged(bool hasDisk)
    {
        var rig = new LogRig(hasDisk ? new FakeDisk() : null);
        DurableLog log = rig.Fill(last: 12, applied: 10);
        log.TakeProgress().ShouldBe((3UL, 3UL));

        EntriesRead read = rig.Read(log, after: 1, bytesMax: 100).ShouldNotBeNull();
        read.Previous.ShouldBe(new EntryId(1, 1));
        read.Entries.Select(static entry => entry.Id.Index).ShouldBe([2, 3, 4]);
        rig.Read(log, after: 8)!.Entries.Select(static entry => entry.Id.Index).ShouldBe([9, 10]);
        rig.Read(log, after: 10).ShouldBeNull();

        log.Purge();
        log.HasGarbage.ShouldBeTrue();
        rig.Wait(Second);

        log.HasGarbage.ShouldBeFalse();
        rig.Records().ShouldBe([0, 11, 12]);
        rig.Read(log, after: 8).ShouldBeNull();
    }

    [Fact]
    public void The_mark_is_lazy_and_the_budget_holds_across_a_restart()
    {
        const int entryBytes = 168;
        var rig = new LogRig(new FakeDisk(), keptBytesMax: 10 * entryBytes);
        rig.Fill(last: 140, applied: 70);
        rig.Wait(Second);

        rig = new LogRig(rig.Disk.Restart(Survival.Nothing), keptBytesMax: 70 * entryBytes);
        (DurableLog log, StoredLog stored) = rig.Groups.Open(LogRig.Name);
        (stored.Applied.Last.Index, stored.Tail.Count, rig.Records()[1]).ShouldBe((65, 75, 56));
        rig.Read(log, after: 54).ShouldBeNull();
        rig.Read(log, after: 55)!.Entries.Length.ShouldBe(10);

        stored.Tail.ToList().ForEach(log.OnApplied);
        rig.Settle();
        rig.Records()[1].ShouldBe(60);
    }

    [Fact]
    public void After_a_loss_each_earlier_log_opens_as_recovering_until_it_is_admitted()
    {
        var loss = new DiskLoss(Id: 7, LogRig.Name.Epoch);
        var rig = new LogRig(new FakeDisk());
        rig.Fill(last: 4, applied: 2);

        rig = new LogRig(rig.Disk.Restart(Survival.Nothing), loss: loss);
        rig.Groups.Open(LogRig.Name with { FirstPartition = 0 }).Stored.State.IsRecovering.ShouldBeTrue("a log without records");
        rig.Groups.Open(LogRig.Name with { Epoch = loss.Epoch + 1 }).Stored.State.IsRecovering.ShouldBeFalse("a log of a later ring");
        (DurableLog log, StoredLog stored) = rig.Groups.Open(LogRig.Name);
        stored.State.ShouldBe(new HardState(1, IsRecovering: true));
        log.Write(new SaveState(1, new HardState(1, IsRecovering: false)));
        rig.Settle();

        new LogRig(rig.Disk.Restart(Survival.Nothing), loss: loss).Groups.Open(LogRig.Name).Stored.State.IsRecovering.ShouldBeFalse();
    }

    [Fact]
    public void The_mark_of_a_seal_is_stored_at_once()
    {
        var rig = new LogRig(new FakeDisk());
        DurableLog log = rig.Fill(last: 2, applied: 2);
        var seal = new LogEntry(new EntryId(1, 3), EntryKind.Seal, default, []);
        log.Write(new SaveEntries(4, [seal]));
        log.OnApplied(seal);
        rig.Settle();
        rig.Restart(Survival.All).Groups.Open(LogRig.Name).Stored.Applied.ShouldBe(new LogPrefix(seal.Id, SealTerm: 1));
    }

    [Fact]
    public void The_removal_of_a_log_continues_after_a_restart_and_spares_other_logs()
    {
        var rig = new LogRig(new FakeDisk());
        LogName other = LogRig.Name with { Epoch = 4 };
        rig.Groups.Open(other).Log.Write(new SaveState(1, new HardState(5, IsRecovering: false)));
        rig.Fill(last: 400, applied: 100).Remove();
        rig.Pass();
        rig.Commit();

        rig = rig.Restart(Survival.All);
        rig.Records().Length.ShouldBeGreaterThan(100);
        rig.Groups.Names.ShouldBe([other]);
        rig.Settle();

        rig.Records().ShouldBeEmpty();
        rig.Groups.Open(other).Stored.State.Term.ShouldBe(5UL);
    }

    [Theory]
    [InlineData(5, true, 3)]
    [InlineData(5, false, 3)]
    [InlineData(LogName.HeadIndex, true, 0)]
    [InlineData(LogName.HeadIndex, false, 0)]
    public void A_damaged_or_missing_record_makes_the_member_recovering(long index, bool isDamaged, int tailEntries)
    {
        var rig = new LogRig(new FakeDisk());
        rig.Fill(last: 40, applied: 1, bytes: 200);
        rig.Compact();
        if (isDamaged)
            Damage(rig, index);
        else
            rig.Groups.Writes.Remove(LogRig.Name.KeyOf(index), StoreSpace.Entries);
        rig.Settle();

        // The second opening finds no gap.
        for (int opening = 0; opening < 2; opening++)
        {
            rig = rig.Restart(Survival.All);
            StoredLog stored = rig.Groups.Open(LogRig.Name).Stored;
            (stored.State.IsRecovering, stored.Tail.Count).ShouldBe((true, tailEntries));
            rig.Settle();
            rig.Records().Length.ShouldBe(1 + tailEntries);
        }
    }

    [Fact]
    public void A_scrub_removes_a_damaged_applied_entry_and_replaces_its_file()
    {
        var rig = new LogRig(new FakeDisk());
        DurableLog log = rig.Fill(last: 40, applied: 30, bytes: 200);
        Damage(rig, index: 5);
        rig.Store.StartScrub();
        rig.Compact();

        rig.Store.Status.Scrub.ShouldBe(new(1, 0));
        rig.Read(log, after: 4).ShouldBeNull();
        rig.Read(log, after: 5)!.Entries.Length.ShouldBe(25);
        rig.Restart().Groups.Open(LogRig.Name).Stored.State.IsRecovering.ShouldBeFalse();
    }

    [Fact]
    public void A_log_of_a_newer_release_is_left_as_it_is()
    {
        var rig = new LogRig(new FakeDisk());
        rig.Fill(last: 4, applied: 1);
        rig.Groups.Writes.Add(new StoreWriteRequest(LogRig.Name.KeyOf(3), new byte[] { 2 }, 0, default, StoreSpace.Entries));
        rig.Settle();

        rig = rig.Restart();
        rig.Settle();

        rig.Groups.State.ShouldBe(LoadState.Newer);
        rig.Records().ShouldBe([0, 2, 3, 4]);
    }

    [Fact]
    public void A_reset_below_the_applied_entries_leaves_none_of_them()
    {
        var rig = new LogRig(new FakeDisk());
        DurableLog log = rig.Fill(last: 20, applied: 15);
        log.Purge();
        log.Write(new SaveState(4, new HardState(9, IsRecovering: false)));
        log.Write(new ResetLog(5, new LogPrefix(new EntryId(9, 4))));
        log.Write(new SaveEntries(6, [LogRig.Entry(term: 9, index: 5)]));
        rig.Wait(Second);

        rig.Records().ShouldBe([0, 5]);
        rig.Restart().Groups.Open(LogRig.Name).Stored.Tail.ShouldHaveSingleItem().Id.ShouldBe(new EntryId(9, 5));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Full)]
    public void A_follower_reads_a_million_entries_in_full_messages()
    {
        const int last = 1_000_001;
        var rig = new LogRig(disk: null, StoreDriver.Options() with { PendingBytesMax = 1 << 30 });
        DurableLog log = rig.Fill(last, applied: last);
        int reads = 0;
        for (long after = 1; after < last; reads++)
            after = rig.Read(log, after).ShouldNotBeNull().Entries[^1].Id.Index;
        reads.ShouldBeLessThan(1000);

        log.Purge();
        rig.Settle();
        rig.Records().ShouldBe([0]);
    }

    // The newest record of the key is in the first segment.
    private static void Damage(LogRig rig, long index)
    {
        const string file = "segment-0000000001.log";
        rig.Disk.Flip(file, rig.Disk.Content(file).AsSpan().LastIndexOf(LogRig.Name.KeyOf(index).Span));
    }
}
