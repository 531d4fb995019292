using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Cli.Tests.Certificates;

public sealed class CertCommandTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    private string Folder => _scratch.File("certs");

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public async Task Init_makes_the_files_of_a_local_cluster_and_keeps_the_keys_private()
    {
        await RunAsync("init");

        Files().Keys.ShouldBe(["ca.crt", "ca.key", "client.admin.pem", "node.node-1.pem", "node.node-2.pem", "node.node-3.pem"], true);
        Files()["ca.crt"].ShouldNotContain("PRIVATE");
        foreach (string name in Files().Keys.Except(["ca.crt"]))
        {
            if (!OperatingSystem.IsWindows())
                File.GetUnixFileMode(Path.Combine(Folder, name)).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }
    }

    [Theory]
    [InlineData("init", "already has an authority")]
    [InlineData("issue --node node-1", "already exists")]
    [InlineData("issue --client ../x", "A name must be")]
    [InlineData("issue --node a --host a:7001", "without a port")]
    [InlineData("issue --client a --host a", "only to the certificate of a node")]
    [InlineData("renew", "exactly one of")]
    [InlineData("renew --authority --retire", "exactly one of")]
    [InlineData("renew --authority --days 5", "--days applies only")]
    [InlineData("renew --client bob", "does not exist")]
    public async Task A_refused_command_changes_no_file(string line, string error)
    {
        await RunAsync("init --nodes 1");
        var before = Files();

        (await RunAsync(line, code: 2)).Error.ShouldContain(error);

        Files().ShouldBe(before, ignoreOrder: true);
    }

    [Fact]
    public async Task A_renewal_keeps_the_hosts_and_ends_the_warning()
    {
        await RunAsync("init --nodes 0");
        await RunAsync("issue --node a --host kv.example --host 10.0.0.1 --days 29");
        (await RunAsync("show")).Out.ShouldMatch(@"kv\.example localhost 10\.0\.0\.1 127\.0\.0\.1 ::1 +expires soon");

        (await RunAsync("renew --node a")).Out.ShouldMatch(@"kv\.example localhost 10\.0\.0\.1 127\.0\.0\.1 ::1 +valid");
        (await RunAsync("show -o json")).Out.ShouldContain("\"serial\"");
    }

    [Fact]
    public async Task An_authority_is_retired_only_after_its_certificates_are_renewed()
    {
        await RunAsync("init");
        string old = Files()["ca.crt"];
        await RunAsync("renew --authority");
        (await RunAsync("renew --retire", code: 2)).Error.ShouldContain("client.admin.pem");
        Files()["ca.crt"].ShouldContain(old);

        await RunAsync("renew --all");
        await RunAsync("renew --retire");

        Files()["ca.crt"].ShouldNotContain(old);
    }

    private Dictionary<string, string> Files() =>
        new DirectoryInfo(Folder).GetFiles().ToDictionary(static file => file.Name, static file => File.ReadAllText(file.FullName));

    private async Task<CliRun> RunAsync(string line, int code = 0)
    {
        CliRun run = await CliRun.RunAsync(["cert", .. line.Split(' '), Folder], time: TimeProvider.System);
        run.Code.ShouldBe(code, run.Error);
        return run;
    }
}
