using AkkaKv.Storage.Disk;

namespace AkkaKv.Storage.Tests.Disk;

/// <summary>Other programs copy and open the files of a store, on every system.</summary>
public sealed class OtherProgramTests : IDisposable
{
    private readonly TemporaryDirectory _work = new();

    public void Dispose() => _work.Dispose();

    [Fact]
    public void An_old_copy_that_is_put_back_gets_a_new_writer_id()
    {
        (string data, string copy) = (Path.Combine(_work.Path, "data"), Path.Combine(_work.Path, "copy"));
        ulong first = WriterOf(data);
        Directory.CreateDirectory(copy);
        foreach (string file in Directory.GetFiles(data))
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        WriterOf(data).ShouldBe(first);

        Directory.Delete(data, recursive: true);
        Directory.Move(copy, data);

        ulong renewed = WriterOf(data);
        renewed.ShouldNotBe(first);
        WriterOf(data).ShouldBe(renewed);
    }

    [Theory]
    [InlineData("segment.new")]
    [InlineData("segment")]
    [InlineData("index")]
    public void Renames_and_deletions_outlast_a_scanner_that_holds_their_file(string held)
    {
        var disk = new LocalDisk(_work.Path);
        foreach (string name in new[] { "segment.new", "segment", "index" })
            File.WriteAllText(Path.Combine(_work.Path, name), name);
        using var scanner = File.OpenHandle(Path.Combine(_work.Path, held), FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        using var scan = new Timer(_ => scanner.Dispose(), state: null, dueTime: 300, Timeout.Infinite);

        disk.Rename("segment.new", "segment");
        disk.Delete("index");

        disk.List().ShouldBe(["segment"]);
        File.ReadAllText(Path.Combine(_work.Path, "segment")).ShouldBe("segment.new");
    }

    private static ulong WriterOf(string directory)
    {
        using var store = LogStore.Open(directory, RealStore.Options(), 1, _ => 0);
        return store.Identity.WriterId;
    }
}
