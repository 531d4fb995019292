using AkkaKv.Api;
using AkkaKv.Api.Backups;
using AkkaKv.Backup.Clusters;
using AkkaKv.Backup.Folders;
using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Cli.Tests.Backup;

/// <summary>Which instant a time means, and which periods the instants cover.</summary>
public sealed class TimelineTests : IDisposable
{
    private static readonly DateTimeOffset Noon = new(2030, 1, 31, 12, 0, 0, TimeSpan.Zero);

    private readonly ScratchDirectory _files = new();

    // The second base begins while the first still gets instants.
    public TimelineTests()
    {
        WriteBase("first", 0, 10, 24, 39, 49);
        WriteBase("second", 45, 59);
    }

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData(0, 0, null)]
    [InlineData(23, 10, null)]
    [InlineData(38, 24, null)]
    [InlineData(38.5, 24, "is in a gap until 2030-01-31T12:00:39.000Z")]
    [InlineData(46, 45, null)]
    [InlineData(50, 49, null)]
    [InlineData(120, 59, "is after the last instant. The restore lacks the writes of the 1m 1s before it")]
    public void A_time_means_the_last_instant_up_to_it_and_a_gap_is_reported(double second, int instant, string? warning)
    {
        var warnings = new List<string>();

        BackupFolder chosen = new Timeline(BackupFolder.In(_files.File(""))).At(Noon.AddSeconds(second), warnings.Add);

        chosen.Manifest.StartedAt.ShouldBe(Noon.AddSeconds(instant));
        warnings.Count.ShouldBe(warning is null ? 0 : 1);
        warnings.ShouldAllBe(text => text.Contains(warning!, StringComparison.Ordinal));
    }

    [Fact]
    public void A_time_before_the_first_instant_is_refused() =>
        Should.Throw<BackupException>(() => new Timeline(BackupFolder.In(_files.File(""))).At(Noon.AddMilliseconds(-1), _ => { }))
            .Message.ShouldContain("must be at least 2030-01-31T12:00:00.000Z");

    [Fact]
    public async Task The_list_shows_the_periods_and_the_gaps_between_them()
    {
        CliRun run = await CliRun.RunAsync(["backup", "list", _files.File("")]);

        run.Out.ShouldMatch(@"12:00:00.000Z \S+12:00:24.000Z 3 15s c \S+12:00:39.000Z \S+12:00:59.000Z 4\s*$".Replace(" ", @"[\s│|]+"));
    }

    [Theory]
    [InlineData("2030-01-31T12:00:00")]
    [InlineData("2030-01-31")]
    [InlineData("yesterday")]
    public async Task A_time_without_a_zone_is_refused(string time)
    {
        CliRun run = await CliRun.RunAsync(["restore", _files.File(""), "--at", time]);

        (run.Code, run.Error.Contains("--at must be a time with its zone", StringComparison.Ordinal)).ShouldBe((2, true));
    }

    [Fact]
    public void A_torn_last_line_is_overwritten_and_an_earlier_damaged_one_is_reported()
    {
        (string folder, string path) = (_files.File("second"), Path.Combine(_files.File("second"), "instants"));
        File.AppendAllText(path, $"0123{new string('\0', 500)}}}\n4567");
        new InstantFile(folder).Append(InstantAt(69));
        (new InstantFile(folder).Instants.Count, new InstantFile(folder).Damage).ShouldBe((3, null));

        File.WriteAllText(path, File.ReadAllText(path).Replace("12:00:59", "12:00:58", StringComparison.Ordinal));

        var damaged = new InstantFile(folder);
        damaged.Instants.Select(instant => instant.Time).ShouldBe([Noon.AddSeconds(45), Noon.AddSeconds(69)]);
        damaged.Damage.ShouldNotBeNull();
    }

    private static BackupInstant InstantAt(int second) =>
        new(Noon.AddSeconds(second), IntervalMillis: 10_000, new Dictionary<string, ulong> { ["n"] = (1UL << 32) + 64 }, Without: []);

    private void WriteBase(string name, params int[] seconds)
    {
        string folder = Directory.CreateDirectory(_files.File(name)).FullName;
        var manifest = new BackupManifest(BackupFolder.ContinuousFormat, Noon.AddSeconds(seconds[0]), "c", [new CheckpointInfo("id", "n", 1, [])], [])
        {
            Logs = [new LogEnd("n", "lineage", PurgeStamp: 0, Segment: 1, Offset: 64, MayLackWrites: false)],
        };
        File.WriteAllBytes(Path.Combine(folder, "backup.json"), new BackupFolder(folder, manifest, Instant: true).EncodeManifest());
        var instants = new InstantFile(folder);
        Array.ForEach(seconds, second => instants.Append(InstantAt(second)));
    }
}
