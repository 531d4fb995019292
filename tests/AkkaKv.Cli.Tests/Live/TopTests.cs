using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Live;

public sealed class TopTests
{
    internal const string Overview = """
        {"at":"2026-11-22T10:00:00Z","node":"node-1","cluster":"shop","phiThreshold":8,
         "problems":[{"severity":"error","node":"node-2","text":"It is unreachable.","advice":"Start it."}],
         "members":[
           {"member":{"name":"node-1","zone":"eu-1"},
            "details":{"version":"1.2.3","startedAt":"2026-11-22T08:00:00Z","memoryBytes":1610612736,
            "health":{"ready":true},"load":{"requestsPerSecond":123456.2,"errorsPerSecond":0.4,"p99Millis":12.34,"cpuCores":1.5},
            "disk":{"userKeys":12345678,"logBytes":0}}},
           {"member":{"name":"node-2","zone":"eu-2"},"hintsFor":1234,"silence":"It is unreachable."}],
         "ring":{},"changes":{},
         "operations":[{"protocol":"redis","operation":"get","perSecond":99,"p50Millis":0.1,"p95Millis":0.5,"p99Millis":2}],
         "hotKeys":[{"bucket":"carts","key":"alice","keyBase64":"YWxpY2U=","perSecond":50,"bytes":2048}],
         "largeKeys":[{"bucket":"carts","key":"alice","keyBase64":"YWxpY2U=","bytes":2048}],
         "events":[{"text":"carts/alice has 9 concurrent values.","namesKey":true},{"text":"Lost node-2."}]}
        """;

    [Theory]
    [InlineData(80, @"node-1 +yes +123,456 +0\.4 +12\.3 +150 % +1\.5 GiB +12,345,678 +0\n")]
    [InlineData(160, @"node-1 .* 0 B +- +eu-1 +2h 0m +1\.2\.3\n")]
    public async Task Top_shows_problems_first_and_no_zeros_for_a_silent_node(int columns, string node)
    {
        using var store = new FakeStore { Before = _ => FakeAnswer.Json(200, Overview) };

        CliRun top = await CliRun.RunAsync(
            ["top", "--limit", "1", "-e", $"{store.Url}"], environment: CliRun.NoColour, adjust: CliRun.Window(columns));

        top.Code.ShouldBe(0, top.Error);
        top.Out.ShouldContain("1 of 2 nodes are ready; 123,456 requests/s, 0.4 errors/s\nerror: node-2: It is unreachable.\n");
        top.Out.ShouldMatch(node);
        top.Out.ShouldMatch(@"node-2 +no answer( +-)+ +1,234");
        top.Out.ShouldMatch(@"redis get +99 +0 +0\.10 +0\.50 +2\.00\n(?s:.*)carts/alice +50 +2 KiB\n");
        top.Out.Split('\n').ShouldAllBe(line => line.Length <= columns);
    }
}
