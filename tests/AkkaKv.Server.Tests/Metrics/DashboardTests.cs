using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;

namespace AkkaKv.Server.Tests.Metrics;

[Collection(nameof(ObservedCluster))]
public sealed class DashboardTests
{
    // Prometheus adds the label "instance".
    private static readonly string[] NamesOfPrometheus =
        ["sum", "min", "max", "by", "rate", "histogram_quantile", "label_values", "instance"];

    [Fact]
    public async Task Every_metric_and_label_of_the_dashboard_is_in_the_scrape_of_a_real_node()
    {
        JsonNode dashboard = JsonNode.Parse(File.ReadAllText(Path.Combine(NodeMetricsTests.Root(), "deploy", "grafana", "akkakv.json")))!;
        (string Query, string Legend)[] queries =
        [
            .. dashboard["panels"]!.AsArray().SelectMany(panel => panel!["targets"]!.AsArray())
                .Select(target => ($"{target!["expr"]}", $"{target["legendFormat"]}")),
            .. dashboard["templating"]!["list"]!.AsArray().Where(variable => $"{variable!["type"]}" == "query")
                .Select(variable => ($"{variable!["query"]}", "")),
        ];

        ILookup<string, string> samples = (await ScrapeWithFailuresAsync()).ToLookup(line => line.Split('{', ' ')[0]);

        queries.Length.ShouldBeGreaterThan(15);
        foreach ((string query, string legend) in queries)
        {
            string[] names = [.. All(Regex.Replace(query, @"""[^""]*""|\$\w+", ""), @"[a-zA-Z_]\w*").Except(NamesOfPrometheus)];
            string metric = names.Where(samples.Contains).ShouldHaveSingleItem(query);
            string scraped = string.Concat(samples[metric]);
            string[] known = [metric, "instance", .. All(scraped, @"\w+(?==)")];
            names.Concat(All(legend, @"(?<=\{\{)\w+")).Except(known).ShouldBeEmpty(query);
            foreach (string matcher in All(query.Replace("!=", "=", StringComparison.Ordinal), @"\w+=""[^""]*"""))
                scraped.ShouldContain(matcher, Case.Sensitive, query);
        }
    }

    private static IEnumerable<string> All(string text, string pattern) => Regex.Matches(text, pattern).Select(match => match.Value);

    // Errors and hints have no samples on a healthy node.
    private static async Task<string[]> ScrapeWithFailuresAsync()
    {
        await using ObservedCluster cluster = await ObservedCluster.StartAsync();
        await cluster.SendAsync("redis", "PING", "INVENTED");
        await cluster.Nodes[2].DisposeAsync();
        cluster.Nodes.RemoveAt(2);
        var options = new RequestOptions(Timeout: TimeSpan.FromSeconds(1));
        int keys = 0;
        return await Wait.ForAsync("node a holds a hint", async () =>
        {
            await cluster.Nodes[0].PutAsync(EntryKey.FromText("b", $"k{keys++}"), new PutRequest("v"u8.ToArray()), options);
            string[] samples = await cluster.ScrapeAsync();
            return samples.Contains("akkakv_report_complete{} 1") && samples.Any(line => line.Contains("{target=")) ? samples : null;
        });
    }
}
