using System.IO.Compression;
using System.Text;
using AkkaKv.Core.Kernel;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Tests.Disk;
using AkkaKv.Storage.Tests.Encryption;
using AkkaKv.Storage.Tests.Faults;

namespace AkkaKv.Storage.Tests.Golden;

/// <summary>
/// Directories of older releases: three keys in bucket "bucket", written through a single-node cluster, the third deleted, the node
/// stopped. Release 1 has protocol version 1 and no agreed configuration; release 2 has protocol version 2 and stores one. The logs
/// are compressed, because most of their bytes are zeros.
/// </summary>
public class OlderReleaseTests
{
    [Theory]
    [InlineData("release-1", 0xad027f6c51ee23e5UL, false)]
    [InlineData("release-2", 0x4a4725551ed85ecfUL, true)]
    public void A_directory_of_an_older_release_opens_with_all_its_data(string release, ulong writer, bool hasConfiguration)
    {
        using var directory = new TemporaryDirectory();
        Unpack(release, directory.Path);

        using (LogStore store = Open(directory.Path))
        {
            store.Identity.Node.ShouldBe("node-1");
            store.Identity.WriterId.ShouldBe(writer);
            store.Status.Keys.ShouldBe(3);
            store.Status.CutBytes.ShouldBe(0);
            store.TryReadFact("topology", out _).ShouldBe(hasConfiguration);
            var loops = new RealStore(store, loops: 1);
            Encoding.ASCII.GetString(loops.Read("key-1")!).ShouldContain("value-1");
            Encoding.ASCII.GetString(loops.Read("key-2")!).ShouldContain("value-2");
            Encoding.ASCII.GetString(loops.Read("key-3")!).ShouldNotContain("value-3");
            loops.Submit(0, "key-4", [4]);
            loops.EndTurn(0);
            loops.CompleteNext();
        }

        using LogStore again = Open(directory.Path);
        again.Status.Keys.ShouldBe(4);
        new RealStore(again, loops: 1).Read("key-4").ShouldBe([4]);
    }

    [Theory]
    [InlineData("release-1")]
    [InlineData("release-2")]
    public void A_directory_of_an_older_release_keeps_its_format_until_it_is_compacted(string release)
    {
        FakeDisk disk = DiskOf(release);
        var driver = new StoreDriver(disk);
        while (driver.Store.Status.Segments < 3)
        {
            disk.Content("manifest")[8].ShouldBe((byte)1);
            driver.Write("garbage", new byte[100_000]);
        }

        // The power fails in each call of the conversion, and at last in none.
        StoreOptions inFewCalls = StoreDriver.Options() with { CompactionPieceBytes = 4 << 20 };
        for ((int calls, bool isOver) = (1, false); !isOver; calls++)
        {
            var converting = new StoreDriver(disk.Restart(Survival.All), inFewCalls);
            converting.Disk.CallsUntilPowerCut = calls;
            isOver = Record.Exception(converting.Compact)?.ShouldBeOfType<PowerCutException>() is null;
            FakeDisk left = converting.Disk.Restart(isOver ? Survival.Nothing : Survival.AnyPieces, new RandomSource((ulong)calls));
            using var reopened = new StoreDriver(left, inFewCalls);
            if (!isOver)
                reopened.Compact();
            reopened.Disk.Content("manifest")[8].ShouldBe((byte)2);
            reopened.Disk.List().ShouldNotContain("segment-0000000001.log");
            reopened.Store.Status.Keys.ShouldBe(4);
            Encoding.ASCII.GetString(reopened.Value("key-1")!).ShouldContain("value-1");
            Encoding.ASCII.GetString(reopened.Value("key-2")!).ShouldContain("value-2");
            (reopened.Fact("topology").Length > 0).ShouldBe(release == "release-2");
        }
    }

    [Theory]
    [InlineData("release-1")]
    [InlineData("release-2")]
    public void A_directory_of_an_older_release_can_be_encrypted(string release)
    {
        FakeDisk disk = DiskOf(release);
        HasValue().ShouldBeTrue();
        var log = new EncryptedLog(EncryptedLog.New);
        using (var driver = new StoreDriver(disk, log.Options with { CompactionPieceBytes = 4 << 20, Compacts = false }))
            driver.Compact();
        HasValue().ShouldBeFalse();
        Encoding.ASCII.GetString(log.Open(disk).Value("key-1")!).ShouldContain("value-1");

        bool HasValue() => disk.List().Any(name => disk.Content(name).AsSpan().IndexOf("value-"u8) >= 0);
    }

    private static FakeDisk DiskOf(string release)
    {
        using var directory = new TemporaryDirectory();
        Unpack(release, directory.Path);
        var disk = new FakeDisk();
        foreach (string path in Directory.EnumerateFiles(directory.Path))
        {
            IStoreFile file = disk.Create(Path.GetFileName(path));
            file.WriteAt(0, File.ReadAllBytes(path));
            file.Sync();
        }

        disk.SyncDirectory();
        return disk;
    }

    private static LogStore Open(string directory) =>
        LogStore.Open(directory, RealStore.Options() with { SegmentBytes = 2 << 20 }, 1, _ => 0);

    private static void Unpack(string release, string directory)
    {
        string golden = Path.Combine(AppContext.BaseDirectory, "Golden", release);
        File.Copy(Path.Combine(golden, "manifest.bin"), Path.Combine(directory, "manifest"));
        using FileStream packed = File.OpenRead(Path.Combine(golden, "segment-0000000001.log.gz"));
        using var unpacking = new GZipStream(packed, CompressionMode.Decompress);
        using FileStream log = File.Create(Path.Combine(directory, "segment-0000000001.log"));
        unpacking.CopyTo(log);
    }
}
