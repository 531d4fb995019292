using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Cluster.Tests.Syncing;

/// <summary>Certificates, profiles and the copy of the users are all written like the files of an authority.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class CredentialFileTests : IDisposable
{
    private const string Trace = "trace.txt";

    private readonly TempDirectory _work = new();

    public void Dispose() => _work.Dispose();

    [StraceFact]
    public async Task Each_new_name_is_durable_before_the_next_file_gets_its_name()
    {
        await using ChildProcess command = CreateAuthority("trace=/^mkdir,/^rename,/^link,fsync");
        (await command.WaitForExitAsync()).ShouldBe(0, command.Text);

        List<string> named = [], unsynced = [];
        foreach (TracedMoment call in TraceReader.Read(_work.Of(Trace)).Where(static moment => moment.Result == "0"))
        {
            if (call.Name == "fsync")
            {
                unsynced.RemoveAll(path => call.Text.Contains($"<{Path.GetDirectoryName(path)}>", StringComparison.Ordinal));
            }
            else if (call.Text.Split('"')[^2] is var path && path.StartsWith(_work.Path, StringComparison.Ordinal))
            {
                if (File.Exists(path))
                    unsynced.ShouldBeEmpty($"before {path}");
                unsynced.Add(path);
                named.Add(Path.GetFileName(path));
            }
        }

        unsynced.ShouldBeEmpty();
        named.Take(4).ShouldBe(["new", "certs", "ca.crt", "ca.key"]);
    }

    [StraceFact]
    public async Task A_failed_sync_is_reported_and_leaves_no_file()
    {
        DirectoryInfo directory = Directory.CreateDirectory(_work.Of("new/certs"));

        await using ChildProcess command = CreateAuthority("inject=fsync:error=EIO");

        (await command.WaitForExitAsync()).ShouldNotBe(0, command.Text);
        command.Text.ShouldContain("Check the disk.");
        directory.GetFiles().ShouldBeEmpty();
    }

    [StraceFact]
    public async Task After_a_failure_between_the_certificate_and_its_key_the_next_attempt_says_what_to_do()
    {
        Directory.CreateDirectory(_work.Of("new/certs"));
        await using ChildProcess failing = CreateAuthority("inject=fsync:error=EIO:when=2");
        (await failing.WaitForExitAsync()).ShouldNotBe(0, failing.Text);

        await using ChildProcess next = CreateAuthority("trace=none");

        (await next.WaitForExitAsync()).ShouldNotBe(0, next.Text);
        next.Text.ShouldContain("Use an empty directory.");
    }

    [StraceFact]
    public async Task A_file_system_without_syncs_is_no_error()
    {
        await using ChildProcess command = CreateAuthority("inject=fsync:error=EINVAL");

        (await command.WaitForExitAsync()).ShouldBe(0, command.Text);
    }

    private ChildProcess CreateAuthority(string rule) => ChildProcess.Start(
        ["strace", "-f", "-y", "-o", Trace, "-e", rule, Programs.Dotnet, "exec", Programs.CommandLineTool, "cert", "init", "new/certs"],
        _work.Path);
}
