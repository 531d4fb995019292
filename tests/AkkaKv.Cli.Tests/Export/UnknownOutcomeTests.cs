using AkkaKv.Api;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Access;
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
        using var shell = new AccessShell();
        await shell.RunAsync($"put k v {shell.Cluster}");
        string file = shell.Work.Write(
            "list.jsonl", $$"""{"bucket":"default","key":"k","siblings":[{"value":"[1]","contentType":"{{type}}"}]}""");
        int sent = 0;
        shell.Store.Before = request => request switch
        {
            _ when request.Path.StartsWith("/cluster", StringComparison.Ordinal) => new FakeAnswer(403, []),
            { Method: "PUT" } => ++sent == 1 ? FakeAnswer.Problem(503, "quorum-not-reached", "indeterminate", retryable: false) : null,
            _ when sent > 0 && request.Query.Contains("r=3", StringComparison.Ordinal) =>
                FakeAnswer.Problem(503, "not-enough-replicas", "not-attempted", retryable: false),
            _ => null,
        };

        CliRun run = await CliRun.RunAsync(["import", file, .. shell.Cluster.Split(' ')]);

        run.Code.ShouldBe(ExitCode.Ok, run.Error);
        sent.ShouldBe(2);
    }
}
