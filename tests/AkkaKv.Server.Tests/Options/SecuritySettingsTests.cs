using System.Collections;
using System.Collections.Concurrent;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Node.Events;
using AkkaKv.Node.Hosting;
using AkkaKv.Node.Security;
using AkkaKv.Node.Services;
using AkkaKv.Node.Settings;
using AkkaKv.Security.Certificates;
using AkkaKv.Server.Launch;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.Server.Tests.Options;

public sealed class SecuritySettingsTests : IDisposable
{
    private const string Secret = "a secret of some length";

    private readonly string directory = Directory.CreateTempSubdirectory("akkakv-security-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory]
    [InlineData("--Node:HttpListen=0.0.0.0:9")]
    [InlineData("--Node:PeerListen=10.0.0.1:9")]
    [InlineData("--Node:RedisListen=[::]:9")]
    [InlineData("--Node:MemcachedListen=10.0.0.1:9")]
    public void An_address_beyond_loopback_needs_TLS_and_logins_or_the_insecure_flag(string listen)
    {
        var certificates = new CertificateDirectory(directory, TimeProvider.System);
        certificates.Init();
        certificates.IssueNode("a");
        RefusalOf().ShouldBeNull();
        RefusalOf(listen).ShouldNotBeNull().ShouldMatch(":9 can read and change all data.*--certs DIR.*--insecure");
        RefusalOf(listen, "--Security:Authentication=true").ShouldNotBeNull();
        RefusalOf(listen, "--insecure").ShouldBeNull();
        RefusalOf(listen, "--certs", directory).ShouldBeNull();
        (RefusalOf(listen, "--certs", directory, "--Security:Authentication=false") is null)
            .ShouldBe(listen.Contains("Peer", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_server_refuses_a_HOCON_file_that_opens_Akka_Remote()
    {
        string file = Path.Combine(directory, "open.conf");
        await File.WriteAllTextAsync(file, "akka.remote.dot-netty.tcp.hostname = 0.0.0.0");
        await using var errors = new StringWriter();
        var runner = new NodeRunner(Read($"--Akka:Hocon={file}").Options!, (_, _, _, _) => throw new InvalidOperationException(), errors);
        (await runner.RunAsync(Task.CompletedTask)).ShouldBe(ExitCodes.BadConfiguration);
        errors.ToString().ShouldContain("Akka.Remote listens at 0.0.0.0");
    }

    [Fact]
    public async Task An_insecure_node_says_so_every_hour()
    {
        (var clock, var log) = (new FakeTimeProvider(), new ConcurrentQueue<NodeEvent>());
        SecurityPlan plan = SecuritySettings.PlanOf(Read("--Node:HttpListen=0.0.0.0:9", "--insecure").Options!);
        await using (var security = new NodeSecurity(plan, new InProcessNode(), clock))
        {
            security.Start(log.Enqueue);
            clock.Advance(TimeSpan.FromMinutes(90));
            await Wait.UntilAsync("the warning is repeated", () => log.Count > 1);
        }

        log.Select(logged => logged.Id).ShouldBe([NodeEventId.Insecure, NodeEventId.Insecure]);
    }

    [Theory]
    [InlineData("--Metrics:OtlpEndpoint=https://ann:sesame@collector:4318", true)]
    [InlineData("--Metrics:OtlpEndpoint=https://collector/v1/metrics?key=sesame", true)]
    [InlineData("--Metrics:OtlpEndpoint=https://ann:se/sesame@collector", false)]
    [InlineData("--Metrics:OtlpEndpoint=ann:sesame@collector", false)]
    [InlineData("--join=http://ann:sesame@127.0.0.1:7001", false)]
    public void A_password_in_a_URL_is_not_shown(string flag, bool isValid)
    {
        OptionsResult read = Read(flag);
        (read.Errors.Count == 0).ShouldBe(isValid);
        string shown = isValid ? SettingsTable.Format(read, onlyChanged: true) : string.Join('\n', read.Errors);
        shown.ShouldContain("(secret)");
        shown.ShouldNotContain("sesame");
    }

    [Fact]
    public void The_example_of_the_earlier_manual_is_no_secret() =>
        Read("--Cluster:ContextSecret=at least sixteen characters, the same everywhere").Errors.ShouldHaveSingleItem().ShouldContain("example");

    [Theory]
    [InlineData("Cluster:ContextSecret", "--Cluster:N=3")]
    [InlineData("Security:AdminPassword", "--Security:Authentication=true")]
    [InlineData("Akka:HintDatabase", "--Akka:Hints=postgresql")]
    [InlineData("Akka:ShardDatabase", "--Akka:ShardState=postgresql")]
    public void A_secret_may_come_from_a_file_and_is_not_shown(string setting, string use)
    {
        string file = Path.Combine(directory, "secret");
        Read($"--{setting}=file:{file}", use).Errors.ShouldHaveSingleItem().ShouldContain("cannot be read");
        File.WriteAllText(file, Secret + "\n");
        OptionsResult result = Read($"--{setting}=file:{file}", use);
        result.Errors.ShouldBeEmpty();
        result.Settings.Single(value => value.Name == setting).Text.ShouldBe(Secret);
        SettingsTable.Format(result).ShouldNotContain(Secret);
    }

    [Theory]
    [InlineData("--Security:AdminPassword=" + Secret, "has no effect")]
    [InlineData("--Security:AllowedOrigins=*", "must be origins")]
    [InlineData("--Security:AllowedOrigins=https://app.example/", "must be origins")]
    [InlineData("--Security:AllowedHosts=kv.example:7001", "must be DNS names")]
    public void A_setting_that_would_not_work_is_refused(string flag, string error) => Read(flag).Errors.Single().ShouldContain(error);

    private string? RefusalOf(params string[] flags)
    {
        NodeSettings settings = Read(flags).Options.ShouldNotBeNull();
        return Record.Exception(() => NodeOpening.OpenSecurity(settings, new InProcessNode()))
            ?.ShouldBeOfType<AkkaKvConfigurationException>().Message;
    }

    private OptionsResult Read(params string[] flags)
    {
        string member = $"name=a,endpoint=127.0.0.1:1,http={(flags.Contains("--certs") ? "https" : "http")}://127.0.0.1:2";
        return Configuration.Read(CommandLine.Parse(["--node=a", "--member", member, "--data", directory, .. flags]), new Hashtable(), directory);
    }
}
