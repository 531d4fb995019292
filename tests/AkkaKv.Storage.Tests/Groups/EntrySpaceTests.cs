using AkkaKv.Storage.Backup;
using AkkaKv.Storage.Identity;
using AkkaKv.Storage.Inspection;
using AkkaKv.Storage.Tests.Backup;
using AkkaKv.Storage.Tests.Encryption;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Groups;

/// <summary>The records of replicated logs in the other parts of the store.</summary>
public class EntrySpaceTests
{
    [Fact]
    public void The_first_entry_raises_the_manifest_and_nothing_lowers_it()
    {
        var rig = new LogRig(new FakeDisk());
        rig.WriteKey("a", [1]);
        rig.Settle();
        Manifest.Load(rig.Disk).FormatVersion.ShouldBe(1u);

        rig.Fill(last: 60, applied: 60, bytes: 200).Purge();
        rig.Compact();
        rig.Store.Status.Compaction!.Runs.ShouldBePositive();
        rig = new LogRig(rig.Disk.Restart(Survival.Nothing), rig.Options with { FencesEarlierReleases = true });

        Manifest.Load(rig.Disk).FormatVersion.ShouldBe(Manifest.EntriesVersion);
    }

    [Fact]
    public void The_manifest_of_a_directory_with_entries_keeps_its_bytes()
    {
        const string stored = "414B564D414E4946" + "05000000" + "32000000" + "0700000000000000" + "0900000000000000" + "E803000000000000"
            + "010061" + "010063" + "A0B2A649";
        var manifest = new Manifest(StoreId: 7, WriterId: 9, CreatedUnixMillis: 1000, "a", "c") { FormatVersion = Manifest.EntriesVersion };

        Convert.ToHexString(manifest.ToBytes()).ShouldBe(stored);
    }

    [Fact]
    public void A_backup_has_the_entries_and_lists_only_the_objects()
    {
        var rig = new LogRig(new FakeDisk());
        rig.WriteKey("a", [1]);
        rig.Fill(last: 3, applied: 1);
        StoreCheckpoint? checkpoint = null;
        rig.Store.TryBeginCheckpoint(made => checkpoint = made);
        rig.Settle();

        FakeDisk disk = StoreCheckpointTests.CopyOf(checkpoint!);
        using var copy = new StoreCopy(disk, keys: null);

        Manifest.Load(disk).FormatVersion.ShouldBe(Manifest.EntriesVersion);
        copy.Entries.Select(copy.KeyOf).ShouldBe([StoreDriver.Key("a")]);
        var entry = KeyPrint.Of(LogRig.Name.KeyOf(3).Span);
        Enum.GetValues<CopyKind>().Where(kind => copy.Find(entry, kind) is not null).ShouldBe([CopyKind.Entry]);
    }

    [Fact]
    public void An_inspection_names_the_entries_and_counts_no_key_for_them()
    {
        var rig = new LogRig(new FakeDisk());
        rig.Fill(last: 3, applied: 2).Purge();
        rig.Settle();
        (rig.Store.Status.Keys, rig.Store.Status.PageKeys).ShouldBe((0, 0));

        using StoppedStore store = StoppedStore.Open(rig.Disk.Restart(Survival.All));

        string[] types = [.. store.Records(static _ => { }).Select(static record => record.Type).Distinct()];
        types.ShouldBe(["opened", "entry-put", "entry-removed"]);
        store.Use(static _ => { }).Sum(static file => file.Keys).ShouldBe(0);
    }

    [Fact]
    public void Entries_are_encrypted_and_get_a_new_key()
    {
        var keys = new EncryptedLog();
        var rig = new LogRig(new FakeDisk(), keys.Options);
        byte[] body = [.. Enumerable.Repeat((byte)7, 200)];
        rig.Fill(last: 30, applied: 1, bytes: 200);
        foreach (var ring in new[] { [EncryptedLog.Old], new[] { EncryptedLog.New, EncryptedLog.Old } })
        {
            keys.Keys = ring;
            rig = new LogRig(rig.Disk.Restart(Survival.Nothing), keys.Options);
            rig.Compact();
            rig.Disk.List().ShouldAllBe(name => !Has(rig.Disk.Content(name), body));
        }

        EncryptedLog.HasTraceOf(rig.Disk, EncryptedLog.Old).ShouldBeFalse();
        Manifest.Load(rig.Disk).FormatVersion.ShouldBe(Manifest.EntriesVersion);
        rig = new LogRig(rig.Disk.Restart(Survival.Nothing), new EncryptedLog(EncryptedLog.New).Options);
        rig.Groups.Open(LogRig.Name).Stored.Tail[5].Body.ToArray().ShouldBe(body);
    }

    private static bool Has(byte[] file, byte[] bytes) => file.AsSpan().IndexOf(bytes) >= 0;
}
