using System.Runtime.Versioning;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Inspection;
using AkkaKv.Tests;

namespace AkkaKv.Storage.Tests.Disk;

[UnsupportedOSPlatform("windows")]
public sealed class PrivateFilesTests : IDisposable
{
    private readonly TemporaryDirectory _work = new();

    public void Dispose() => _work.Dispose();

    [FactExcept(Systems.Windows, "needs file modes")]
    public void Only_the_owner_can_use_the_files_of_a_store()
    {
        string data = Path.Combine(_work.Path, "data");
        LogStore.Open(data, RealStore.Options(), 1, _ => 0).Dispose();
        ModeOf(data).ShouldBe("700");
        Directory.GetFiles(data).Select(ModeOf).Distinct().ShouldBe(["600"]);
    }

    [Fact]
    public void A_file_stays_open_when_its_stream_is_collected()
    {
        using IStoreFile file = new LocalDisk(_work.Path).Create("file");
        GC.Collect();
        GC.WaitForPendingFinalizers();
        file.WriteAt(0, [1]);
        file.Length.ShouldBe(1);
    }

    [TheoryExcept(Systems.Windows, "needs file modes")]
    [InlineData("755", "known", "700")]
    [InlineData("755", "foreign", "755")]
    [InlineData("1777", "known", "1777")]
    public void A_directory_is_restricted_unless_it_has_other_uses(string before, string folder, string after)
    {
        Directory.CreateDirectory(Path.Combine(_work.Path, folder));
        File.SetUnixFileMode(_work.Path, (UnixFileMode)Convert.ToInt32(before, 8));
        PrivateFiles.TryRestrict(_work.Path, ["known"]).ShouldBe(before != after);
        ModeOf(_work.Path).ShouldBe(after);
    }

    [TheoryExcept(Systems.Windows, "needs file modes")]
    [InlineData("segment-0000000001.index", "700")]
    [InlineData("notes.log", "755")]
    public void The_directory_of_a_store_is_restricted_unless_it_has_a_foreign_file(string file, string after)
    {
        LogStore.Open(_work.Path, RealStore.Options(), 1, _ => 0).Dispose();
        File.WriteAllText(Path.Combine(_work.Path, file), "");
        File.SetUnixFileMode(_work.Path, (UnixFileMode)Convert.ToInt32("755", 8));
        PrivateFiles.TryRestrict(_work.Path, [.. StoreFiles.Kinds.Select(static kind => kind.Pattern)]).ShouldBe(after == "700");
        ModeOf(_work.Path).ShouldBe(after);
    }

    [Fact]
    public void The_store_leaves_the_files_of_users_and_audit_alone()
    {
        string[] names = ["access.json", "access.json.new", "audit.log", "audit.log.1"];
        foreach (string name in names.Append("index.new"))
            File.WriteAllText(Path.Combine(_work.Path, name), name);
        LogStore.Open(_work.Path, RealStore.Options(), 1, _ => 0).Dispose();
        using (StoppedStore store = StoppedStore.Open(_work.Path))
            store.Check().Damage.ShouldBeEmpty();
        DamagedLog.SetAside(_work.Path);
        names.Select(name => File.ReadAllText(Path.Combine(_work.Path, name))).ShouldBe(names);
        File.Exists(Path.Combine(_work.Path, "index.new")).ShouldBeFalse();
    }

    private static string ModeOf(string path) => Convert.ToString((int)File.GetUnixFileMode(path), 8);
}
