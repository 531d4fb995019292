using System.Text;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Storage.Disk;
using AkkaKv.Storage.Encryption;
using AkkaKv.Tests;

namespace AkkaKv.Cli.Tests.Store;

public sealed class StoreKeyTests : IDisposable
{
    private readonly DirectoryInfo _work = Directory.CreateTempSubdirectory("akkakv-cli-");

    private string Keys => Path.Combine(_work.FullName, "keys");

    private string Other => Path.Combine(_work.FullName, "other");

    public void Dispose() => _work.Delete(recursive: true);

    [Fact]
    public async Task A_key_file_is_private_and_never_overwritten_or_printed()
    {
        string printed = await RunAsync(0, "key", "create", Keys) + await RunAsync(0, "key", "list", Keys, "-o", "json");
        string[] lines = await File.ReadAllLinesAsync(Keys);
        printed.ShouldContain(IdsIn(Keys).ShouldHaveSingleItem());
        printed.ShouldNotContain(lines[1][..20]);
        PrivateFiles.IsShared(Keys).ShouldBeFalse();
        await RunAsync(2, "key", "create", Keys);
        (await File.ReadAllLinesAsync(Keys)).ShouldBe(lines);
    }

    [FactExcept(Systems.Windows, "a symbolic link needs a privilege")]
    public async Task A_key_is_retired_only_when_the_node_has_rewritten_its_data_and_stays_in_the_archive()
    {
        await RunAsync(0, "key", "create", Keys);
        using var directory = new StoreDirectory(Keys);
        directory.Write("key", [1, 2, 3]);
        await RunAsync(0, "key", "rotate", Keys);
        string[] ids = IdsIn(Keys);
        string[] retire = ["key", "retire", Keys, "--data", directory.Path, "--archive"];
        foreach (int steps in new[] { 1, 50 })
        {
            (await RunAsync(2, [.. retire, Other])).ShouldContain($"still needs key {ids[1]}");
            directory.RunCompaction(steps);
        }

        await RunAsync(2, [.. retire, Keys]);
        await RunAsync(2, [.. retire, File.CreateSymbolicLink(Keys + "-link", Keys).FullName]);
        await RunAsync(0, [.. retire, Other]);
        await RunAsync(0, [.. retire, Other]);
        IdsIn(Keys).ShouldBe([ids[0]]);
        IdsIn(Other).ShouldBe(ids);
    }

    [Fact]
    public async Task An_archive_with_the_name_of_a_temporary_file_is_kept()
    {
        await RunAsync(0, "key", "create", Keys);
        await RunAsync(0, "key", "rotate", Keys);
        string[] ids = IdsIn(Keys);
        using var directory = new StoreDirectory(Keys);
        await RunAsync(0, "key", "retire", Keys, "--data", directory.Path, "--archive", Keys + ".new");
        await RunAsync(0, "key", "rotate", Keys);
        IdsIn(Keys + ".new").ShouldBe(ids);
        _work.GetFiles().Length.ShouldBe(2);
    }

    [Fact]
    public async Task Only_the_values_of_an_encrypted_directory_need_its_key()
    {
        await RunAsync(0, "key", "create", Keys);
        await RunAsync(0, "key", "create", Other);
        using var directory = new StoreDirectory(Keys);
        directory.Write("key", [1, 2, 3]);
        directory.Stop();
        await RunAsync(0, "check", directory.Path);
        (await RunAsync(0, "stats", directory.Path)).ShouldMatch("all files +4096 +1 ");
        (await RunAsync(0, "dump", directory.Path)).ShouldContain("encrypted-put");
        (await RunAsync(0, "dump", directory.Path, "--key-file", Keys)).ShouldContain("\"AQID\"");
        (await RunAsync(2, "check", directory.Path, "--key-file", Other)).ShouldContain($"needs the encryption key {IdsIn(Keys)[0]}");
        await RunAsync(0, "check", directory.Path, "--key-file", Other, "--key-file", Keys);
    }

    [Theory]
    [InlineData("\r", "utf-8")]
    [InlineData("\r\n\u00A0\r\n", "utf-8")]
    [InlineData("\n", "latin1")]
    public async Task A_rotation_keeps_every_key_of_a_file_that_an_editor_has_saved(string lineEnd, string encoding)
    {
        await RunAsync(0, "key", "create", Keys);
        await RunAsync(0, "key", "rotate", Keys);
        string[] ids = IdsIn(Keys);
        IEnumerable<string> lines = (await File.ReadAllLinesAsync(Keys)).Skip(1).Select(line => $"{line} by Åsa{lineEnd}");
        await File.WriteAllTextAsync(Keys, string.Concat(lines), Encoding.GetEncoding(encoding));
        await RunAsync(0, "key", "rotate", Keys);
        IdsIn(Keys)[1..].ShouldBe(ids);
    }

    [Theory]
    [InlineData("", "must have 1 to")]
    [InlineData("# comment\nc2VjcmV0", "line 2 must be 32 bytes")]
    [InlineData("c2VjcmV0!", "line 1 must be 32 bytes")]
    public async Task A_malformed_file_is_neither_changed_nor_quoted(string text, string message)
    {
        await File.WriteAllTextAsync(Keys, text);
        string printed = await RunAsync(2, "key", "rotate", Keys);
        printed.ShouldContain(message);
        printed.ShouldNotContain("c2VjcmV0");
        (await File.ReadAllTextAsync(Keys)).ShouldBe(text);
    }

    private static string[] IdsIn(string path) => [.. new KeyFile(path).Read().All.Select(key => key.ToString())];

    private static async Task<string> RunAsync(int expected, params string[] arguments)
    {
        CliRun run = await CliRun.RunAsync(["store", .. arguments]);
        run.Code.ShouldBe(expected, run.Error);
        return run.Out + run.Error;
    }
}
