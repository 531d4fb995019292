using System.Text.Json;
using AkkaKv.Cluster.Tests.Http;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Cluster.Tests.Redis;

namespace AkkaKv.Cluster.Tests.Formation;

/// <summary>Nodes with the same settings, as in a StatefulSet. Each is named by the last number of its loopback address.</summary>
[Trait(Tier.Name, Tier.Full)]
public sealed class PodTests(ITestOutputHelper output)
{
    [ToolFact("test \"$(uname)\" = Linux")]
    public async Task A_fourth_pod_brings_the_zones_and_emptied_founders_find_it()
    {
        using var work = new TempDirectory();
        using HttpClient http = KvHttp.NewClient();
        int[] ports = FreePorts.Take(3);
        NodeProcess[] pods = [.. Enumerable.Range(1, 4).Select(number => new NodeProcess($"{number}", $"127.0.0.{number}", ports[0], ports[1], work.Path, http)
        {
            Arguments =
            [
                "--Cluster:Founders=1,2,3", $"--Cluster:EndpointPattern=127.0.0.{{name}}:{ports[1]}", $"--Akka:Port={ports[2]}",
                $"--Cluster:HttpPattern=http://127.0.0.{{name}}:{ports[0]}", $"--Node:Zone=z{number % 3}", "--Cluster:Partitions=8",
            ],
        })];
        try
        {
            Array.ForEach(pods[..3], pod => pod.Start());
            await Task.WhenAll(pods[..3].Select(pod => pod.WaitReadyAsync()));
            JsonElement founded = (await pods[0].Http.GetAsync("/cluster/changes")).Json;
            founded.GetProperty("staged").GetArrayLength().ShouldBe(0);
            pods[3].Start();
            await UntilAsync(pods[0], "the join and three zones are staged", status => status.GetProperty("staged").GetArrayLength() == 4);
            (int code, string text) = await ChildProcess.RunAsync(
                [Programs.Dotnet, Programs.CommandLineTool, "cluster", "commit", "--wait", "-e", $"{pods[0].Url}"], work.Path);
            code.ShouldBe(0, text);
            await UntilAsync(pods[3], "all have their zones", status =>
                string.Concat(status.GetProperty("members").EnumerateArray().Select(member => member.GetProperty("zone"))) == "z1z2z0z1");

            await Task.WhenAll(pods[..3].Select(pod => pod.KillAsync()));
            Array.ForEach(pods[..3], pod => Directory.Delete(pod.DataDirectory, recursive: true));
            Array.ForEach(pods[..3], pod => pod.Start());

            string received = $"Received the configuration of cluster {founded.GetProperty("clusterId")}";
            await Task.WhenAll(pods[..3].Select(pod => pod.Life.WaitForTextAsync(received)));
        }
        finally
        {
            foreach (NodeProcess pod in pods)
            {
                output.WriteLine(pod.Text);
                await pod.DisposeAsync();
            }
        }
    }

    private static Task UntilAsync(NodeProcess pod, string what, Func<JsonElement, bool> holds) =>
        Wait.UntilAsync(what, async () => await pod.Http.TryGetAsync("/cluster/changes") is { Status: 200 } answer && holds(answer.Json));
}
