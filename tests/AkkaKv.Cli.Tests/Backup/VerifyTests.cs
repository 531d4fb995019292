using AkkaKv.Api;
using AkkaKv.Backup.Folders;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Versions;
using AkkaKv.Storage;
using AkkaKv.Storage.Disk;

namespace AkkaKv.Cli.Tests.Backup;

public sealed class VerifyTests
{
    [Theory]
    [InlineData(true, 0, "decoded the values of 1 keys")]
    [InlineData(true, 0, "KEYS counts each node's replicas")]
    [InlineData(false, 10, "b/k cannot be restored")]
    public async Task A_value_with_a_right_checksum_must_also_decode(bool isValid, int code, string text)
    {
        using var files = new ScratchDirectory();
        SiblingSet set = SiblingSet.Empty.Put(VersionVector.Empty, new Dot(1, 1), new ValueContent("v"u8.ToArray(), null, 1));
        var options = new StoreOptions { Node = "n", Cluster = "c", Time = TimeProvider.System, DrawId = () => 7, SegmentBytes = 1 << 20 };
        using (var store = LogStore.OpenInline(new LocalDisk(files.File("n")), options, loops: 1, _ => 0))
        {
            IStorePort port = store.OpenPort(0, _ => { });
            port.Submit(new StoreWriteRequest(StoreKey.Of("b", "k"u8), SiblingSetCodec.Encode(set)[..^(isValid ? 0 : 1)], 0, default), (_, _) => { });
            port.EndTurn();
        }

        var backup = new BackupFolder("", new(1, DateTimeOffset.UnixEpoch, "c", [new CheckpointInfo("id", "n", 1, [])], []), Instant: false);
        await File.WriteAllBytesAsync(files.File("backup.json"), backup.EncodeManifest());

        CliRun run = await CliRun.RunAsync(["backup", "verify", Path.GetDirectoryName(files.File("n"))!]);

        run.Error.ShouldContain(text);
        run.Code.ShouldBe(code);
    }
}
