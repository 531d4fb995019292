using System.Buffers.Binary;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Log;
using AkkaKv.Storage.Tests.Encryption;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Identity;

public class IdentityTests
{
    [Fact]
    public void The_writer_id_and_the_dots_continue_after_a_close_and_after_a_crash()
    {
        var disk = new FakeDisk();
        var first = new StoreDriver(disk);
        StoreIdentity identity = first.Store.Identity;
        identity.WriterId.ShouldNotBe(0UL);
        (first.ReserveDots() with { Session = 0 }).ShouldBe(new StoreReserveDotsResponse(StoreOutcome.Done, identity.WriterId, 1, 10));
        first.ReserveDots().First.ShouldBe(11UL);
        first.Dispose();

        var second = new StoreDriver(disk, StoreDriver.Options(2));
        second.Store.Identity.ShouldBe(identity);
        second.ReserveDots().First.ShouldBe(31UL);

        var third = new StoreDriver(disk.Restart(Survival.Nothing), StoreDriver.Options(3));
        third.Store.Identity.ShouldBe(identity);
        third.ReserveDots().First.ShouldBe(61UL);
    }

    [Fact]
    public void The_session_of_dots_outlives_a_close_but_neither_a_crash_nor_a_write_that_the_log_lacks()
    {
        var disk = new FakeDisk();
        var first = new StoreDriver(disk);
        ulong original = first.ReserveDots().Session;
        first.Dispose();
        var closed = new StoreDriver(disk);
        closed.ReserveDots().Session.ShouldBe(original);

        closed.Stage("lost", [1]);
        closed.Dispose();
        ulong afterLoss = new StoreDriver(disk).ReserveDots().Session;
        ulong afterCrash = new StoreDriver(disk.Restart(Survival.Nothing)).ReserveDots().Session;

        new[] { 0UL, original, afterLoss, afterCrash }.ShouldBeUnique();
    }

    [Fact]
    public void A_block_within_the_reservation_needs_no_sync()
    {
        var disk = new FakeDisk();
        var driver = new StoreDriver(disk);
        driver.ReserveDots();
        int syncs = disk.Syncs;
        driver.ReserveDots();
        driver.ReserveDots();
        disk.Syncs.ShouldBe(syncs);
        driver.ReserveDots().First.ShouldBe(31UL);
        disk.Syncs.ShouldBe(syncs + 1);
    }

    [Theory]
    [InlineData(Durability.Interval, false, true)]
    [InlineData(Durability.Interval, true, false)]
    [InlineData(Durability.None, false, true)]
    [InlineData(Durability.None, true, false)]
    [InlineData(Durability.Always, false, false)]
    public void The_writer_id_is_new_when_acknowledged_writes_may_be_lost(Durability durability, bool clean, bool renewed)
    {
        var disk = new FakeDisk();
        var first = new StoreDriver(disk, StoreDriver.Options() with { Durability = durability });
        ulong dot = first.ReserveDots().First;
        first.Write("a", [1]).ShouldBe(StoreOutcome.Done);
        if (clean)
            first.Dispose();

        var second = new StoreDriver(disk.Restart(Survival.Nothing), StoreDriver.Options(2));
        (second.Store.Identity.WriterId != first.Store.Identity.WriterId).ShouldBe(renewed);
        (second.Store.Identity.RenewedBecause is not null).ShouldBe(renewed);
        second.ReserveDots().First.ShouldBeGreaterThan(dot);
        second.Value("a").ShouldBe(clean || durability == Durability.Always ? [1] : null);
    }

    [Fact]
    public void A_clean_close_whose_sync_failed_is_not_clean()
    {
        var disk = new FakeDisk();
        var first = new StoreDriver(disk, StoreDriver.Options() with { Durability = Durability.Interval });
        first.Write("a", [1]).ShouldBe(StoreOutcome.Done);
        disk.FailSyncs = true;
        first.Dispose();
        using var second = new StoreDriver(disk.Restart(Survival.All), StoreDriver.Options(2));
        second.Store.Identity.RenewedBecause.ShouldNotBeNull();
    }

    [Fact]
    public void A_restored_directory_can_take_a_new_writer_id()
    {
        var disk = new FakeDisk();
        var first = new StoreDriver(disk);
        first.Dispose();
        var second = new StoreDriver(disk, StoreDriver.Options(2) with { RenewWriter = true });
        second.Store.Identity.WriterId.ShouldNotBe(first.Store.Identity.WriterId);
        second.Store.Identity.StoreId.ShouldBe(first.Store.Identity.StoreId);
    }

    [Theory]
    [InlineData("node-2", "test")]
    [InlineData("node-1", "other")]
    public void Another_nodes_directory_is_refused(string node, string cluster)
    {
        var disk = new FakeDisk();
        new StoreDriver(disk).Dispose();
        StoreOptions other = StoreDriver.Options() with { Node = node, Cluster = cluster };
        var error = Should.Throw<StoreOpenException>(() => new StoreDriver(disk, other));
        error.Message.ShouldContain($"'{node}' in cluster '{cluster}'");
        error.Message.ShouldContain("'node-1' in cluster 'test'");
        // The directory is unlocked again.
        new StoreDriver(disk).Dispose();
    }

    [Theory]
    [InlineData("manifest", 6)]
    [InlineData("segment-0000000001.log", 3)]
    public void A_newer_format_is_refused_as_newer_and_not_as_corrupt(string name, byte version)
    {
        var disk = new FakeDisk();
        new StoreDriver(disk).Dispose();
        byte[] bytes = disk.Content(name);
        int checksum = name == "manifest" ? bytes.Length - 4 : 60;
        bytes[8] = version;
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(checksum), Crc32C.Of(bytes.AsSpan(0, checksum)));
        var error = Should.Throw<StoreOpenException>(() => new StoreDriver(disk));
        error.Message.ShouldContain(name);
        error.Message.ShouldContain($"format version {version}");
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, 3)]
    public void A_fenced_directory_keeps_manifest_version_4(bool isEncrypted, byte unfenced)
    {
        var disk = new FakeDisk();
        StoreOptions options = (isEncrypted ? new EncryptedLog(EncryptedLog.Old) : new EncryptedLog()).Options;
        StoreIdentity identity;
        using (var first = new StoreDriver(disk, options))
            identity = first.Store.Identity;
        disk.Content("manifest")[8].ShouldBe(unfenced);

        foreach (bool fences in new[] { true, false })
        {
            using var reopened = new StoreDriver(disk, options with { FencesEarlierReleases = fences });
            reopened.Store.Identity.ShouldBe(identity);
            disk.Content("manifest")[8].ShouldBe((byte)4);
        }
    }

    [Fact]
    public void A_flipped_byte_in_the_manifest_is_an_error()
    {
        var disk = new FakeDisk();
        new StoreDriver(disk).Dispose();
        for (int offset = 0; offset < disk.Content("manifest").Length; offset++)
        {
            disk.Flip("manifest", offset);
            Should.Throw<StoreOpenException>(() => new StoreDriver(disk)).Message.ShouldContain("manifest");
            disk.Flip("manifest", offset);
        }
    }

    [Fact]
    public void A_missing_manifest_or_a_segment_of_another_store_is_an_error()
    {
        var disk = new FakeDisk();
        new StoreDriver(disk).Dispose();
        FakeDisk lost = disk.Restart(Survival.All);
        lost.Delete("manifest");
        Should.Throw<StoreOpenException>(() => new StoreDriver(lost)).Message.ShouldContain("the manifest is missing");

        var other = new FakeDisk();
        new StoreDriver(other, StoreDriver.Options(5)).Dispose();
        other.Content("segment-0000000001.log").CopyTo(disk.Content("segment-0000000001.log"), 0);
        Should.Throw<StoreOpenException>(() => new StoreDriver(disk)).Message.ShouldContain("belongs to store");
    }

    [Fact]
    public void Options_out_of_range_are_refused()
    {
        StoreOptions options = StoreDriver.Options() with { SegmentBytes = 100 };
        Should.Throw<StoreOpenException>(() => new StoreDriver(new FakeDisk(), options)).Message.ShouldContain("found 100");
    }
}
