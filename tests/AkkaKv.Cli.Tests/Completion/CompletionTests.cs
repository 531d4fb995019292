using AkkaKv.Cli.Tests.Access;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Completion;

public sealed class CompletionTests : IDisposable
{
    private readonly AccessShell _shell = new();

    public void Dispose() => _shell.Dispose();

    [Theory]
    [InlineData("compl", "completion")]
    [InlineData("completion ", "bash zsh fish pwsh")]
    [InlineData("-o json profile ", "list set use remove")]
    [InlineData("status --w", "--watch")]
    [InlineData("status --watch --end", "--endpoint")]
    [InlineData("get 'a key' --quorum ", "strict sloppy")]
    [InlineData("get k --output=w", "--output=wide")]
    [InlineData("get ", "")]
    [InlineData("get \"", "")]
    [InlineData("put k v -- --", "")]
    [InlineData("load --key id ", ":files")]
    public async Task The_candidates_depend_on_the_place(string line, string candidates) =>
        (await CompleteAsync(line)).ShouldBe(candidates);

    [Fact]
    public async Task Profiles_and_the_members_of_their_clusters_are_completed()
    {
        await _shell.RunAsync($"profile set shop {_shell.Cluster}");

        (await CompleteAsync("status --profile ")).ShouldBe("shop");
        (await CompleteAsync("--profile shop cluster leave n")).ShouldBe("node-1");
        (await CompleteAsync("repair --profile shop --node ")).ShouldBe("node-1");
    }

    [Fact]
    public async Task A_node_cannot_put_shell_syntax_on_the_command_line()
    {
        _shell.Store.Before = _ => FakeAnswer.Json(200, """{"members":[{"name":"$(id)","endpoint":"a:1"},{"name":"b","endpoint":"a:2"}]}""");
        (await CompleteAsync($"{_shell.Cluster} cluster leave ")).ShouldBe("b");
    }

    private async Task<string> CompleteAsync(string line)
    {
        _shell.Variables["AKKAKV_COMPLETE"] = "akkakv " + line;
        return string.Join(' ', (await _shell.RunAsync("complete")).Out.TrimEnd().Split('\n').Select(each => each.Split('\t')[0]));
    }
}
