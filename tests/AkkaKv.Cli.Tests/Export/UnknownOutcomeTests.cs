using System.Collections.Concurrent;
using System.Text.RegularExpressions;
using AkkaKv.Api;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Export;

public sealed class UnknownOutcomeTests
{
    [Theory]
    [InlineData(ContentTypes.Structured)]
    [InlineData("text/plain")]
    public async Task An_import_repeats_a_write_of_unknown_outcome_while_an_owner_is_away(string type)
    {
        using var store = new FakeStore();
        using var work = new ScratchDirectory();
        (await CliRun.AgainstAsync(store, "put", "k", "v")).Code.ShouldBe(ExitCode.Ok);
        string file = work.Write(
            "list.jsonl", $$"""{"bucket":"default","key":"k","siblings":[{"value":"[1]","contentType":"{{type}}"}]}""");
        int sent = 0;
        store.Before = request => request switch
        {
            _ when request.Path.StartsWith("/cluster", StringComparison.Ordinal) => new FakeAnswer(403, []),
            { Method: "PUT" } => ++sent == 1 ? FakeAnswer.Problem(503, "quorum-not-reached", "indeterminate", retryable: false) : null,
            _ when sent > 0 && request.Query.Contains("r=3", StringComparison.Ordinal) =>
                FakeAnswer.Problem(503, "not-enough-replicas", "not-attempted", retryable: false),
            _ => null,
        };

        CliRun run = await CliRun.AgainstAsync(store, "import", file);

        run.Code.ShouldBe(ExitCode.Ok, run.Error);
        sent.ShouldBe(2);
    }

    [Fact]
    public async Task An_interrupted_import_continues_only_with_its_own_file_and_remembers_its_failures()
    {
        using var store = new FakeStore();
        using var work = new ScratchDirectory();
        string limits = """{"limits":{"keyBytesMax":5,"valueBytesMax":100,"siblingsMax":10}}""", denied = "/kv/b/last";
        store.Before = request => request.Path switch
        {
            "/cluster/routing" => FakeAnswer.Json(200, limits, ("X-AkkaKv-Node", "node-1"), ("X-AkkaKv-Cluster", "c1")),
            var path when path == denied || path.StartsWith("/cluster", StringComparison.Ordinal) => new FakeAnswer(403, []),
            _ => null,
        };

        // The repeated key ends the first batch.
        string file = FileOf("keys.jsonl", "done too-long twice twice last"), other = FileOf("other.jsonl", "a b c d e");
        CliRun stopped = await CliRun.AgainstAsync(store, "import", file, "--partial");
        string position = Regex.Match(stopped.Error, @"(?<=--resume )\S+").Value;
        denied = "/kv/b/done";

        stopped.Code.ShouldBe(ExitCode.AccessDenied, stopped.Error);
        (await CliRun.AgainstAsync(store, "import", other, "--resume", position)).Error.ShouldContain("wrote other keys");
        CliRun resumed = await CliRun.AgainstAsync(store, "import", file, "--partial", "--resume", position);
        resumed.Code.ShouldBe(ExitCode.LoadIncomplete, resumed.Error);
        resumed.Out.ShouldContain("imported 2 keys; 1 failed");
        store.KeyCount.ShouldBe(3);

        string FileOf(string name, string keys) => work.Write(
            name, string.Join('\n', keys.Split(' ').Select(key => $$"""{"bucket":"b","key":"{{key}}","siblings":[{"value":"v"}]}""")));
    }

    [Theory]
    [InlineData(1, "east", "d", 3)]
    [InlineData(1, "east", "c", 2)]
    [InlineData(2, "west", "d", 3)]
    public async Task An_import_lowers_W_only_for_a_key_whose_owner_is_away(int r, string siteOfC, string away, int w)
    {
        using var store = new FakeStore();
        using var work = new ScratchDirectory();
        IEnumerable<string> members = "a b c d".Split(' ').Select(name => $$"""
            {"name":"{{name}}","endpoint":"","httpEndpoint":"{{store.Url}}","zone":"a","weight":1,"self":false,"partitions":1,
             "datacenter":"{{(name == "c" ? siteOfC : "east")}}","reachable":{{(name == away ? "false" : "true")}}}
            """);
        string ring = $$"""
            {"epoch":1,"partitions":2,"n":3,"owners":[["a","b","c"],["a","b","c"]],"members":[{{string.Join(',', members)}}]}
            """;
        string file = work.Write("keys.jsonl", """
            {"bucket":"default","key":"stalled","siblings":[{"value":"1"}]}
            {"bucket":"default","key":"healthy","siblings":[{"value":"1"}]}
            """);
        var healthy = new ConcurrentQueue<string>();
        store.Before = request =>
        {
            if (request.Method == "HEAD")
                return new FakeAnswer(404, [], FakeAnswer.Siblings(0), ("X-AkkaKv-Quorum", $"n=3 r={r} got={r} overlapping=true"));
            if (request.Path.StartsWith("/cluster", StringComparison.Ordinal))
                return request.Path == "/cluster/ring" ? FakeAnswer.Json(200, ring) : new FakeAnswer(403, []);
            if (request.Method != "PUT")
                return null;
            if (request.Path.EndsWith("stalled", StringComparison.Ordinal))
                return request.Query.Contains("w=3", StringComparison.Ordinal) ? Failure("quorum-not-reached") : null;

            // Its second write follows the failure of the other key.
            healthy.Enqueue(request.Query);
            return healthy.Count == 1 ? Failure("overloaded") : null;
        };

        CliRun run = await CliRun.AgainstAsync(store, "import", file);

        run.Code.ShouldBe(ExitCode.Ok, run.Error);
        healthy.Select(query => query.Contains($"w={w}", StringComparison.Ordinal)).ShouldBe([true, true]);
        run.Error.Contains("stalled is written to fewer owners", StringComparison.Ordinal).ShouldBe(w == 3);

        static FakeAnswer Failure(string slug) => FakeAnswer.Problem(503, slug, "indeterminate", retryable: false);
    }
}
