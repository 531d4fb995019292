using System.Text.RegularExpressions;
using Akka.Actor;
using Akka.Coordination;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Coordination;

namespace AkkaKv.Cluster.Tests.Security;

[Trait(Tier.Name, Tier.Full)]
public sealed class CommandLineJourneyTests(ITestOutputHelper output)
{
    private const int AccessDenied = 12;

    [Fact]
    public Task An_administrator_sets_up_a_user_from_the_one_time_token_on() =>
        ProcessCluster.RunAsync(output, new ClusterShape().Secured(hasPassword: false), async cluster =>
        {
            string file = Path.Combine(cluster.Nodes[0].DataDirectory, "admin.token");
            await cluster.Nodes[0].Life.WaitForTextAsync(file);
            string oneTime = (await File.ReadAllTextAsync(file)).Trim();
            cluster.Nodes.ShouldAllBe(node => !node.Text.Contains("akv_", StringComparison.Ordinal));
            if (!OperatingSystem.IsWindows())
                File.GetUnixFileMode(file).ShouldBe(UnixFileMode.UserRead | UnixFileMode.UserWrite);
            string login = $"akkakv login -e {cluster.Nodes[0].Url} --ca certs/ca.crt";

            await RunAsync(cluster, $"{login} < {file}; echo {SecureCluster.AdminPassword} | akkakv user set admin --password");
            await RunAsync(cluster, $"echo {oneTime} | {login} --profile again", AccessDenied);
            await RunAsync(cluster, $"""
                echo {SecureCluster.AdminPassword} | akkakv login --user admin
                akkakv role set shop read,write@carts read,write@strong:locks
                akkakv user set ann --role shop
                akkakv token create ann > ann.token
                {login} --profile ann < ann.token
                """);

            await UseOneBucketAsync(cluster);
            await LockAsync(cluster);
            await LeaseAsync(cluster);
            (await RunAsync(cluster, "akkakv backup create --to backups; akkakv restore backups -b carts --profile ann")).ShouldContain("2 keys");
            await RunAsync(cluster, "akkakv cert revoke certs/client.admin.pem --cert certs/client.admin.pem");
            await RunAsync(cluster, "akkakv whoami --cert certs/client.admin.pem", AccessDenied);
            await RunAsync(cluster, "cp -p $AKKAKV_CONFIG_DIR/default.json $AKKAKV_CONFIG_DIR/copy.json; akkakv logout");
            await RunAsync(cluster, "akkakv whoami --profile copy", AccessDenied);
        });

    private static async Task UseOneBucketAsync(ProcessCluster cluster)
    {
        string text = await RunAsync(cluster, """
            export AKKAKV_PROFILE=ann
            printf 'id\na\nb\n' > carts.csv
            akkakv load carts.csv --key id -b carts
            akkakv export carts.jsonl -b carts --key-by-key
            """);
        text.ShouldContain("exported 2 keys");
        (await RunAsync(cluster, "akkakv export - -b carts --profile ann", AccessDenied)).ShouldContain("--key-by-key");
        await RunAsync(cluster, "akkakv status --profile ann", AccessDenied);
    }

    private static async Task LockAsync(ProcessCluster cluster)
    {
        const string Lock = "export AKKAKV_TOKEN=$(cat ann.token); akkakv lock job";
        const string Program = "-- sh -c 'echo token=${AKKAKV_TOKEN:-none}'";
        (await RunAsync(cluster, $"{Lock} {Program}")).ShouldContain("token=none");
        (await RunAsync(cluster, $"{Lock} --pass-credentials {Program}")).ShouldContain("token=akv_");
    }

    private static async Task LeaseAsync(ProcessCluster cluster)
    {
        using var system = ActorSystem.Create("shop", AkkaKvLease.ConfigOf(cluster.Nodes[0].Url).WithFallback($"""
            {AkkaKvLease.ConfigPath}.authority-file = "{cluster.Certificates().AuthorityPath}"
            {AkkaKvLease.ConfigPath}.token-file = "{cluster.Work.Path}/ann.token"
            """));
        (await LeaseProvider.Get(system).GetLease("lease", AkkaKvLease.ConfigPath, "owner").Acquire()).ShouldBeTrue();
    }

    private static async Task<string> RunAsync(ProcessCluster cluster, string script, int expected = 0)
    {
        string tool = $"akkakv() {{ '{Programs.Dotnet}' exec '{Programs.CommandLineTool}' \"$@\"; }}\n";
        (int code, string text) = await ChildProcess.RunAsync(["sh", "-ec", tool + script], cluster.Work.Path);
        code.ShouldBe(expected, $"{script}\n{text}");
        return text;
    }
}
