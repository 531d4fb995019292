using AkkaKv.Api.Backups;
using AkkaKv.Backup.Folders;

namespace AkkaKv.Cli.Tests.Backup;

public sealed class RetentionTests
{
    // Two a day, from Wednesday, 4 March, back to 24 January.
    private static readonly BackupFolder[] All =
        [.. Enumerable.Range(0, 80).Select(half => At(new DateTimeOffset(2026, 3, 4, 13, 0, 0, TimeSpan.Zero).AddHours(-12 * half)))];

    [Theory]
    [InlineData(3, 0, 0, 0, "0304-13 0304-01 0303-13")]
    [InlineData(0, 2, 0, 0, "0304-13 0303-13")]
    [InlineData(0, 0, 3, 0, "0304-13 0301-13 0222-13")]
    [InlineData(2, 0, 0, 9, "0304-13 0304-01 0228-13 0131-13")]
    public void A_backup_stays_if_any_rule_keeps_it(int last, int days, int weeks, int months, string kept)
    {
        var rules = new BackupOptions { Keep = last, KeepDaily = days, KeepWeekly = weeks, KeepMonthly = months };

        string.Join(' ', All.Except(Retention.Surplus(All, All[0].Manifest, rules)).Select(one => $"{one.Manifest.StartedAt:MMdd-HH}")).ShouldBe(kept);
    }

    [Fact]
    public void Without_a_rule_nothing_is_deleted() => Retention.Surplus(All, All[0].Manifest, new BackupOptions()).ShouldBeEmpty();

    [Fact]
    public void Later_renamed_and_foreign_backups_stay_and_so_does_the_newest_of_one_instant()
    {
        BackupFolder made = All[1] with { Instant = false }, foreign = All[5] with { Manifest = All[5].Manifest with { ClusterId = "other" } };

        Retention.Surplus([All[0], made, All[2], All[3], All[4] with { Folder = "before-upgrade" }, foreign], made.Manifest, new() { Keep = 1 })
            .ShouldBe([All[3]]);
    }

    private static BackupFolder At(DateTimeOffset time) => new(BackupFolder.NameOf(time), new(1, time, "own", [], []), Instant: true);
}
