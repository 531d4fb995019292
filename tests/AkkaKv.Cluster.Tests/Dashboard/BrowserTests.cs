using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Dashboard;

/// <summary>The dashboard in Chromium. The scripts start their own nodes, so they also run alone: see docs/internals/testing.md.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class BrowserTests(ITestOutputHelper output)
{
    private const string Tools = """command -v chromium && node -e 'require.resolve("playwright-core"); require.resolve("axe-core")'""";
    private const int NodesMax = 5;

    [ToolFact(Tools)]
    public Task A_newcomer_resolves_a_conflict_sees_a_node_die_and_grows_the_cluster_by_keyboard() => RunAsync("journey.mjs");

    [ToolFact(Tools)]
    public Task Users_log_in_and_edit_hostile_and_typed_values_within_their_permissions() => RunAsync("users.mjs");

    [ToolFact(Tools)]
    public Task Buckets_keys_and_large_values_are_browsed_page_by_page() => RunAsync("keys.mjs");

    [ToolFact(Tools)]
    public Task Edits_lose_nothing_without_a_question_and_report_what_happened() => RunAsync("edits.mjs");

    [ToolFact(Tools)]
    public Task The_rows_of_collections_are_found_added_edited_and_removed() => RunAsync("rows.mjs");

    [ToolFact(Tools)]
    public Task The_lag_of_the_continuous_backup_is_that_of_its_last_instant() => RunAsync("backups.mjs");

    [ToolFact(Tools)]
    public Task A_purge_is_started_by_keyboard_and_reports_what_the_files_hold() => RunAsync("purge.mjs");

    [ToolFact(Tools)]
    public Task A_bucket_gets_a_history_and_shows_its_changes_live() => RunAsync("history.mjs");

    [ToolFact(Tools)]
    public Task The_page_writes_only_what_the_user_has_changed_beside_another_client() => RunAsync("concurrent.mjs");

    [ToolFact(Tools)]
    public Task Banners_follow_drains_restarts_aborts_and_moves() => RunAsync("present.mjs", only: "^(?!.*new node)");

    [ToolFact(Tools)]
    public Task The_commands_for_a_new_node_work_with_TLS_and_raise_no_alarm() => RunAsync("present.mjs", only: "new node");

    [ToolFact(Tools)]
    public Task Every_screen_fits_every_width_without_breaking_a_word() => RunAsync("screens.mjs");

    private async Task RunAsync(string script, string only = ".")
    {
        using var work = new TempDirectory();
        await using var node = ChildProcess.Start(
            [
                "node", Path.Combine(AppContext.BaseDirectory, "Dashboard", "Scripts", script),
                $"--dotnet={Programs.Dotnet}", $"--server={Programs.Server}", $"--port={FreePorts.TakeRow(2 * NodesMax)}",
                $"--cli={Programs.CommandLineTool}", $"--program={Programs.Embedded}", $"--only={only}",
                $"--record={Path.Combine(AppContext.BaseDirectory, "Dashboard", "Recordings")}",
            ],
            work.Path);

        int code = await node.WaitForExitAsync(TimeSpan.FromMinutes(10));

        output.WriteLine(node.Text);
        code.ShouldBe(0, node.Text);
    }
}
