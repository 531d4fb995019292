using System.Text.Json;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Commands;

/// <summary>One fake responds for three healthy members. A test replaces a part of its responses.</summary>
public sealed class UpgradeCheckTests : IDisposable
{
    private const string Formats = "{'level':6,'required':6,'canRollBack':false,'waiting':'','newest':6}";

    private readonly FakeNode _node;
    private Func<FakeRequest, string, FakeAnswer> _answer = static (_, json) => Json(json);

    public UpgradeCheckTests() => _node = new FakeNode(request => _answer(request, Healthy(request.Path)));

    public void Dispose() => _node.Dispose();

    [Theory]
    [InlineData("'version':'1.2.3'", "1.2.3")]
    [InlineData("the page of a program", "unknown")]
    public async Task A_healthy_cluster_passes_and_shows_its_versions(string page, string version)
    {
        Replace("'version':'1.2.3'", page);

        CliRun run = await CheckAsync();

        run.Code.ShouldBe(ExitCode.Ok, run.Out + run.Error);
        run.Out.ShouldMatch($"node-3 +{version}");
    }

    [Theory]
    [InlineData(Formats, "Format level 6.")]
    [InlineData("{'level':5,'required':5,'canRollBack':true,'waiting':'Held.','newest':6}", "Format level 5. Held.")]
    public async Task The_check_shows_the_format_level_and_offers_no_rollback(string formats, string expected)
    {
        Replace(Formats, formats);

        CliRun run = await CheckAsync();

        run.Code.ShouldBe(ExitCode.Ok, run.Out + run.Error);
        run.Out.ShouldContain(expected);
        using var document = JsonDocument.Parse((await CheckAsync("-o", "json")).Out);
        document.RootElement.GetProperty("canRollBack").GetBoolean().ShouldBeFalse();
    }

    [Theory]
    [InlineData(Formats, "null", "runs an earlier release, so it cannot be upgraded node by node")]
    [InlineData("'newest':6", "'newest':5", "runs an earlier release, so it cannot be upgraded node by node")]
    [InlineData("settled", "write-new", "have not settled")]
    [InlineData("'clusterId':'c'", "'clusterId':''", "have not settled")]
    [InlineData("'n':3", "'n':3,'noMajority':'Two are lost.'", "The cluster has no majority. Two are lost.")]
    [InlineData("'n':3", "'n':2", "fewer than 3 replicas")]
    [InlineData(",{'name':'node-3'}", "", "fewer than 3 replicas")]
    [InlineData("{'name':'node-3'}", "{'name':'node-4'}", "node-4: it is missing")]
    [InlineData("httpEndpoint", "other", "its state is unknown")]
    [InlineData("'isComplete':true", "'isComplete':false", "its state is unknown")]
    [InlineData("'ready':true", "'ready':false,'reasons':['It starts.']", "it is not ready. It starts.")]
    [InlineData("'ready':true", "'ready':true,'warnings':['It does not vote.']", "It does not vote.")]
    [InlineData("'kind':'log'", "'kind':'memory'", "a restart empties it")]
    [InlineData("'kind':'log'", "'damagedFiles':'1'", "do not restart it")]
    [InlineData("'kind':'log'", "'encryptionFault':'No key file.'", "No key file.")]
    [InlineData("'node-2','reachable':true", "'node-2','reachable':false", "node-3: it does not reach node-2")]
    [InlineData("'hints':[]", "'hints':[{'target':'node-2','keys':7,'oldestAge':'1ms'}]", "7 hints to node-2")]
    [InlineData("'hints':[]", "'repair':{'startedAt':'2026-11-22T09:00:00Z'}", "repair has not finished")]
    public async Task Each_risk_of_a_restart_fails_the_check(string healthy, string faulty, string expected)
    {
        Replace(healthy, faulty);

        CliRun run = await CheckAsync("-o", "json");

        run.Code.ShouldBe(ExitCode.Refused, run.Out + run.Error);
        using var document = JsonDocument.Parse(run.Out);
        document.RootElement.GetProperty("isSafe").GetBoolean().ShouldBeFalse();
        document.RootElement.GetProperty("blockers").ToString().ShouldContain(expected);
    }

    [Fact]
    public async Task The_wait_outlasts_a_restart_of_the_endpoint_and_names_each_reason_once()
    {
        int asked = 0;
        _answer = (request, json) => request.Path != "/cluster/changes" ? Json(json) : Interlocked.Increment(ref asked) switch
        {
            <= 12 => FakeAnswer.Problem(503, "not-ready", "not-attempted", retryable: true),
            <= 14 => Json(json.Replace("settled", "write-new", StringComparison.Ordinal)),
            _ => Json(json),
        };

        CliRun run = await CheckAsync("--wait");

        run.Code.ShouldBe(ExitCode.Ok, run.Error);
        run.Error.ShouldContain("said by the fake");
        run.Error.Split("have not settled").Length.ShouldBe(2);
    }

    [Fact]
    public async Task A_denied_access_ends_the_wait()
    {
        _answer = static (_, _) => FakeAnswer.Problem(403, "forbidden", "not-attempted", retryable: false);

        (await CheckAsync("--wait")).Code.ShouldBe(ExitCode.AccessDenied);
    }

    private static FakeAnswer Json(string json) => FakeAnswer.Json(200, json.Replace('\'', '"'));

    private void Replace(string part, string by) => _answer = (_, json) => Json(json.Replace(part, by, StringComparison.Ordinal));

    private Task<CliRun> CheckAsync(params string[] flags) => CliRun.RunAsync(["cluster", "upgrade-check", .. flags, "-e", $"{_node.Url}"]);

    private string Healthy(string path) => path switch
    {
        "/" => "{'version':'1.2.3'}",
        "/ready" => "{'ready':true,'store':{'kind':'log'}}",
        "/cluster/changes" => "{'formats':" + Formats + ",'clusterId':'c','phase':'settled','n':3,'members':[{'name':'node-1'},{'name':'node-2'},{'name':'node-3'}]}",
        _ => $"{{'members':[{Member(1)},{Member(2)},{Member(3)}],'hints':[],'isComplete':true}}",
    };

    private string Member(int number) => $"{{'name':'node-{number}','reachable':true,'httpEndpoint':'{_node.Url}'}}";
}
