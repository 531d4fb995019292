using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Launching;

[Trait(Tier.Name, Tier.Full)]
public sealed class LauncherSecretTests(ITestOutputHelper output)
{
    [ToolFact("test -r /proc/self/limits")]
    public Task A_node_has_no_secret_in_its_arguments_and_writes_no_core_dump() => Launcher.RunAsync(
        output, ["--nodes=1", "--cluster:contextsecret", "sesame, sesame, sesame"], async launcher =>
    {
        string process = $"/proc/{launcher.NodeIds.Single()}";

        (await File.ReadAllTextAsync($"{process}/cmdline")).ShouldNotContain("sesame");
        (await File.ReadAllTextAsync($"{process}/environ")).ShouldContain("AKKAKV__CLUSTER__CONTEXTSECRET=sesame, sesame, sesame");
        (await File.ReadAllTextAsync($"{process}/limits")).ShouldMatch(@"Max core file size +0 +0 ");
        launcher.Process.Text.ShouldNotContain("sesame");
    });
}
