using AkkaKv.Core.Directories;
using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Tests.Directories;

public sealed class DirectoryMarkTests
{
    // Version 1 of the fact. It must stay readable.
    private const string Fixture = "0101" + "0161" + "0700000000000000" + "020001" + "0100000000000000" + "0100" + "05"
        + "0100" + "01" + "016101" + "0700000000000000" + "0302640405" + "4009020103";

    private static readonly NodeId Node = new("a");
    private static readonly DirectoryMark Snapshot = new DirectoryMark(Node, Directory: 7, Epoch: 2, Start: 0, []).Next(process: 1);

    [Fact]
    public void A_directory_includes_all_its_earlier_marks_however_often_it_restarts()
    {
        List<DirectoryMark> marks = [Snapshot];
        for (ulong step = 0; step < 100; step++)
            marks.Add(marks[^1].Next(process: 1 + (step / 3)));
        marks.ShouldAllBe(earlier => !marks.Last().IsOutdatedBy(earlier));
        marks[^1].Openings.Count.ShouldBe(DirectoryMark.OpeningsMax);
    }

    [Fact]
    public void A_snapshot_stays_outdated_when_it_overtakes_its_original()
    {
        DirectoryMark original = Snapshot.Next(process: 1);
        DirectoryMark reset = Snapshot.Next(process: 2).Next(process: 2).Next(process: 3);
        reset.IsOutdatedBy(original).ShouldBeTrue();
        TableOf(original).Merge(TableOf(reset), _ => true).MarkOf(Node).ShouldBe(original);

        DirectoryMark kept = reset.Above(original).Next(process: 4);
        TableOf(original).Merge(TableOf(kept), _ => true).MarkOf(Node).ShouldBe(kept);
    }

    [Fact]
    public void A_directory_is_outdated_by_its_successor_only_once_the_members_have_accepted_that()
    {
        DirectoryMark empty = Snapshot with { Directory = 8, Epoch = 0 };
        (empty.IsOutdatedBy(Snapshot), Snapshot.IsOutdatedBy(empty)).ShouldBe((false, false));
        DirectoryMark accepted = empty with { Epoch = 3 };
        (accepted.IsOutdatedBy(Snapshot), Snapshot.IsOutdatedBy(accepted)).ShouldBe((false, true));
    }

    [Fact]
    public void The_stored_format_stays_and_each_part_of_it_is_refused()
    {
        var claim = new CounterClaim(Node, CounterKind.Increment, 7, Step: 3, Index: 2, Ceiling: 100) { Inherited = 4, Retired = 5 };
        var record = new DirectoryRecord(DirectoryStage.CatchingUp, Snapshot, 5, new([], [claim], new CopyLoss(64, 9, [1, 3])));
        byte[] bytes = Convert.FromHexString(Fixture);
        DirectoryCodec.Encode(record).ToArray().ShouldBe(bytes);
        DirectoryCodec.Encode(DirectoryCodec.DecodeRecord(bytes)!).ToArray().ShouldBe(bytes);
        for (int length = 0; length < bytes.Length; length++)
            DirectoryCodec.DecodeRecord(bytes.AsMemory(0, length)).ShouldBeNull();
    }

    [Fact]
    public void A_second_loss_raises_the_floor_even_with_an_earlier_clock()
    {
        const long Now = 1_800_000_000_000;
        CopyLoss first = CopyLoss.None.After([1], NumberFloors.None, Now);
        CopyLoss second = first.After([2], NumberFloors.None, Now - 3_600_000);
        second.Round.ShouldBeGreaterThan(first.Round);
        second.Partitions.ShouldBe([1, 2]);
        second.After([3], NumberFloors.None, Now + (48 * 3_600_000)).Merge(second).Partitions.ShouldBe([3]);
    }

    [Fact]
    public void An_older_copy_of_the_leases_extends_none_that_may_have_gone_to_another_holder()
    {
        (var table, var holder) = (new ClientLeaseTable(), new Guid(1, 0, 0, new byte[8]));
        table.Include(worker: 9, fromMillis: 0);
        table.Lease(holder, 1_000, 1_000, leaseMillis: 60_000).ShouldNotBeNull();
        table.FollowLoss(lossMillis: 100_000, leaseMillis: 60_000);
        table.Lease(holder, 101_000, 101_000, leaseMillis: 60_000).ShouldBeNull();
        table.Lease(holder, 300_000, 300_000, leaseMillis: 60_000).ShouldNotBeNull().FromMillis.ShouldBe(299_999);
    }

    private static DirectoryTable TableOf(DirectoryMark mark) => DirectoryTable.Empty with { Marks = [mark] };
}
