using System.Text.Json;
using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Cli.Tests.Store;

public class StoreCommandTests
{
    private const string Segment = "segment-0000000001.log";

    [Theory]
    [InlineData("check")]
    [InlineData("stats")]
    [InlineData("dump")]
    public async Task Commands_change_nothing_in_the_directory(string command)
    {
        using StoreDirectory directory = StoreDirectory.Stopped();
        string[] before = directory.Snapshot();
        (await CliRun.RunAsync(["store", command, directory.Path])).Code.ShouldBe(0);
        directory.Snapshot().ShouldBe(before);
    }

    [Theory]
    [InlineData("check")]
    [InlineData("stats")]
    [InlineData("dump")]
    public async Task A_directory_in_use_is_refused(string command)
    {
        using var directory = new StoreDirectory();
        directory.Write("key", [1]);
        string[] before = directory.Snapshot();
        CliRun run = await CliRun.RunAsync(["store", command, directory.Path]);
        run.Code.ShouldBe(2);
        run.Error.ShouldContain($"is in use by process {Environment.ProcessId}");
        directory.Snapshot().ShouldBe(before);
    }

    [Fact]
    public async Task A_directory_without_a_store_is_refused_and_stays_empty()
    {
        string directory = Directory.CreateTempSubdirectory("akkakv-cli-").FullName;
        CliRun run = await CliRun.RunAsync(["store", "check", directory]);
        run.Code.ShouldBe(2);
        run.Error.ShouldContain("holds no store");
        Directory.EnumerateFileSystemEntries(directory).ShouldBeEmpty();
        Directory.Delete(directory);
        (await CliRun.RunAsync(["store", "check", directory])).Code.ShouldBe(2);
        Directory.Exists(directory).ShouldBeFalse();
    }

    [Fact]
    public async Task Check_names_each_damaged_place_by_file_and_offset()
    {
        using StoreDirectory directory = StoreDirectory.Stopped();
        (await CliRun.RunAsync(["store", "check", directory.Path])).Out.ShouldContain("no damage");

        directory.Flip(Segment, 500);
        directory.Flip(Segment, 1500);
        directory.Flip("segment-0000000002.log", 20);
        directory.Flip("manifest", 30);
        CliRun run = await CliRun.RunAsync(["store", "check", directory.Path, "-o", "json"]);
        run.Code.ShouldBe(10);
        JsonElement[] damage = [.. JsonElement.Parse(run.Out).GetProperty("damage").EnumerateArray()];
        damage.Select(place => Path.GetFileName(place.GetProperty("path").GetString()))
            .ShouldBe(["manifest", Segment, Segment, "segment-0000000002.log"]);
        damage[1].GetProperty("offset").GetInt64().ShouldBeInRange(260, 500);
        damage[2].GetProperty("offset").GetInt64().ShouldBeInRange(1260, 1500);
    }

    [Fact]
    public async Task Check_reports_a_missing_and_a_truncated_segment()
    {
        using StoreDirectory directory = StoreDirectory.Stopped();
        using (FileStream file = File.OpenWrite(directory.FileOf("segment-0000000002.log")))
            file.SetLength(1000);
        CliRun run = await CliRun.RunAsync(["store", "check", directory.Path]);
        run.Code.ShouldBe(10);
        run.Out.ShouldContain("segment-0000000002.log, offset 24: the header states 4096 bytes, but the file has 1000");

        File.Delete(directory.FileOf(Segment));
        run = await CliRun.RunAsync(["store", "check", directory.Path]);
        run.Code.ShouldBe(10);
        run.Out.ShouldContain($"{Segment}, offset 0: the file is missing");
    }

    [Fact]
    public async Task Stats_count_keys_and_live_and_superseded_bytes_of_each_file()
    {
        using StoreDirectory directory = StoreDirectory.Stopped();
        CliRun run = await CliRun.RunAsync(["store", "stats", directory.Path, "-o", "json"]);
        run.Code.ShouldBe(0);
        JsonElement[] files = [.. JsonElement.Parse(run.Out).GetProperty("files").EnumerateArray()];
        files[0].GetProperty("file").GetString().ShouldBe(Segment);
        files.Sum(file => file.GetProperty("keys").GetInt64()).ShouldBe(29);

        // 20 bytes of header, 12 or 13 of key, 200 or 3 of object, up to a multiple of 8.
        files.Sum(file => file.GetProperty("liveBytes").GetInt64()).ShouldBe((9 * 232) + (19 * 240) + 40);
        files[0].GetProperty("supersededBytes").GetInt64().ShouldBeGreaterThanOrEqualTo(232);
        (await CliRun.RunAsync(["store", "stats", directory.Path])).Out.ShouldContain("all files");
    }

    [Fact]
    public async Task Dump_writes_every_record_as_a_line_of_JSON()
    {
        using StoreDirectory directory = StoreDirectory.Stopped();
        CliRun run = await CliRun.RunAsync(["store", "dump", directory.Path]);
        run.Code.ShouldBe(0);
        string[] lines = run.Out.Split('\n', StringSplitOptions.RemoveEmptyEntries);
        JsonElement[] records = [.. lines.Select(line => JsonElement.Parse(line))];
        records[0].GetProperty("type").GetString().ShouldBe("opened");
        JsonElement[] first = [.. records.Where(record => record.GetProperty("key").GetString() == "key-0")];
        first.Select(record => record.GetProperty("object").GetBytesFromBase64().Length).ShouldBe([200, 3]);
        first[0].GetProperty("bucket").GetString().ShouldBe("bucket");
        first[0].GetProperty("file").GetString().ShouldBe(Segment);
        records.Last(record => record.GetProperty("key").GetString() == "key-29").GetProperty("type").GetString().ShouldBe("removed");
        records[^1].GetProperty("type").GetString().ShouldBe("closed");
    }

    [Fact]
    public async Task Dump_continues_after_a_damaged_record()
    {
        using StoreDirectory directory = StoreDirectory.Stopped();
        int whole = (await CliRun.RunAsync(["store", "dump", directory.Path])).Out.Split('\n').Length;
        directory.Flip(Segment, 500);
        CliRun run = await CliRun.RunAsync(["store", "dump", directory.Path]);
        run.Code.ShouldBe(10);
        run.Error.ShouldContain(Segment);
        run.Out.Split('\n').Length.ShouldBe(whole - 1);
    }
}
