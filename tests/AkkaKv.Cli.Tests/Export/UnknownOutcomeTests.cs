using AkkaKv.Api;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Access;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Export;

public sealed class UnknownOutcomeTests
{
    [Theory]
    [InlineData(ContentTypes.Structured, true, 2, ExitCode.Ok)]
    [InlineData(ContentTypes.Structured, false, 1, ExitCode.LoadIncomplete)]
    [InlineData("text/plain", false, 2, ExitCode.Ok)]
    public async Task An_import_repeats_a_structured_value_only_when_all_owners_respond(string type, bool returns, int puts, int code)
    {
        using var shell = new AccessShell();
        await shell.RunAsync($"put k v {shell.Cluster}");
        string file = shell.Work.Write(
            "list.jsonl", $$"""{"bucket":"default","key":"k","siblings":[{"value":"[1]","contentType":"{{type}}"}]}""");
        int sent = 0;
        shell.Store.Before = request => request switch
        {
            _ when request.Path.StartsWith("/cluster", StringComparison.Ordinal) => new FakeAnswer(403, []),
            { Method: "PUT" } => ++sent == 1 ? FakeAnswer.Problem(503, "quorum-not-reached", "indeterminate", retryable: false) : null,
            _ when sent > 0 && !returns && request.Query.Contains("r=3", StringComparison.Ordinal) =>
                FakeAnswer.Problem(503, "not-enough-replicas", "not-attempted", retryable: false),
            _ => null,
        };

        CliRun run = await CliRun.RunAsync(["import", file, .. shell.Cluster.Split(' ')]);

        run.Code.ShouldBe(code, run.Error);
        (sent, run.Error.Contains("default/k may not be written", StringComparison.Ordinal)).ShouldBe((puts, puts == 1));
    }
}
