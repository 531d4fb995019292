using System.Text;
using System.Text.Json.Nodes;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Access;
using AkkaKv.Cli.Tests.Live;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Doctor;

public sealed class DoctorTests : IDisposable
{
    private readonly AccessShell _shell = new();

    private string Report => File.ReadAllText(_shell.Work.File("report"));

    public void Dispose() => _shell.Dispose();

    [Fact]
    public async Task The_report_has_the_problems_but_neither_keys_nor_the_login()
    {
        await _shell.LoginAsync("hunter2");
        _shell.Store.Before = request => request.Path == "/cluster/overview"
            ? FakeAnswer.Json(200, TopTests.Overview.Replace("Lost", request.Header("Authorization"), StringComparison.Ordinal))
            : null;

        (await DoctorAsync(_shell.Cluster)).Out.ShouldStartWith("error: node-2: It is unreachable. Start it.\nWrote ");

        Report.ShouldContain("Bearer *** node-2.");
        Report.ShouldContain("\"login\": \"token\"");
        Report.ShouldNotMatch("hunter2|alice|YWxpY2U|carts");
    }

    [Fact]
    public async Task The_end_of_an_attachment_is_kept_without_its_secrets()
    {
        string log = _shell.Work.Write("log", "first\n" + string.Concat(Enumerable.Repeat(new string('x', 999) + "\n", 3000)) + """
            Log in with akv_setup-1_a-hunter2 now
            "ContextSecret": "two \" hunter2",
            AKKAKV__SECURITY__ADMINPASSWORD=hunter2
            server --Security:AdminPassword hunter2
            Host=db;Pwd = hunter2;Port=1
            postgres://ann:a@hunter2@db/hints
            Authorization: Basic hunter2
            AWS_SECRET_ACCESS_KEY=hunter2
            hunter2AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA= # key 1
            - name: AKKAKV__Cluster__ContextSecret
              value: hunter2
            secret: -----BEGIN EC PRIVATE KEY-----
            hunter2
            -----END EC PRIVATE KEY-----
            last
            """);

        await DoctorAsync($"{_shell.Cluster} --attach {log}");

        string[] lines = [.. JsonNode.Parse(Report)!["attachments"]![0]!["lines"]!.AsArray().Select(line => (string)line!)];
        lines.Where(line => line == "first" || line.Contains("hunter2", StringComparison.Ordinal)).ShouldBeEmpty();
        lines.ShouldContain("postgres://***@db/hints");
        lines[^1].ShouldBe("last");
    }

    [Fact]
    public Task Text_that_cannot_be_masked_is_refused() =>
        DoctorAsync($"{_shell.Cluster} --attach {_shell.Work.Write("log", Encoding.Unicode.GetBytes("pwd=a"))}", ExitCode.Usage);

    [Fact]
    public async Task A_cluster_that_is_down_gets_a_report_too_which_is_not_overwritten()
    {
        using var closed = new ClosedPort();

        await DoctorAsync($"-e {closed.Url}", ExitCode.Unavailable);
        await DoctorAsync(_shell.Cluster, ExitCode.Usage);

        Report.ShouldContain($"no connection to {closed.Url}");
    }

    [Fact]
    public async Task A_refused_login_is_no_healthy_cluster()
    {
        _shell.Store.Before = request => request.Path == "/ready" ? null : new FakeAnswer(401, []);
        (await DoctorAsync(_shell.Cluster, ExitCode.AccessDenied)).Out.ShouldStartWith("Wrote ");
    }

    private Task<CliRun> DoctorAsync(string options, int code = 0) =>
        _shell.RunAsync($"doctor --to {_shell.Work.File("report")} {options}", code);
}
