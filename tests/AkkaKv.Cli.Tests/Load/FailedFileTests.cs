using System.Text.Json.Nodes;
using AkkaKv.Cli.Shell;
using AkkaKv.Cli.Tests.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Load;

/// <summary>The records that a load did not store are in a file that can be loaded.</summary>
public sealed class FailedFileTests : IDisposable
{
    private readonly FakeStore _store = new();
    private readonly ScratchDirectory _scratch = new();

    public void Dispose()
    {
        _store.Dispose();
        _scratch.Dispose();
    }

    [Fact]
    public async Task A_load_of_the_failed_file_does_not_undo_a_later_record_of_the_same_key()
    {
        string file = _scratch.Write("in.csv", "id,note\n1,first\n1,last\n");
        int puts = 0;
        _store.Before = request => request.Method == "PUT" && Interlocked.Increment(ref puts) == 1 ? Refusal : null;
        (await CliRun.AgainstAsync(_store, "load", file, "--key", "id", "--bucket", "b")).Code.ShouldBe(ExitCode.LoadIncomplete);

        var again = await CliRun.AgainstAsync(_store, "load", file + ".failed.jsonl", "--key", "id", "--bucket", "b");

        again.Code.ShouldBe(ExitCode.Ok, again.Error);
        (await CliRun.AgainstAsync(_store, "get", "1", "--bucket", "b")).Out.ShouldContain("last");
    }

    [Theory]
    [InlineData("in.csv", "id,n\n1,3\n1,10,5\n1,12\n", "1,10.5", "12")]
    [InlineData("in.csv", "id,n\n1,3\n1,10,5\n", "1,10.5", "10.5")]
    [InlineData("in.jsonl", "{\"id\":1,\"n\":10,5}\n{\"id\":1,\"n\":12}\n", "{\"id\":1,\"n\":10.5}", "12")]
    public async Task A_corrected_record_takes_its_place_among_the_records_of_its_key(string name, string text, string corrected, string last)
    {
        string failed = await LoadAndCorrectAsync(_scratch.Write(name, text), corrected);

        (await CliRun.AgainstAsync(_store, "load", failed, "--key", "id")).Code.ShouldBe(ExitCode.Ok);

        JsonNode.Parse(_store.Texts("/kv/default/1").ShouldHaveSingleItem())!["n"]!.ToString().ShouldBe(last);
    }

    [Fact]
    public async Task A_corrected_record_whose_key_was_unknown_replaces_a_value_only_after_it_was_named()
    {
        string failed = await LoadAndCorrectAsync(_scratch.Write("in.csv", "n,id\n10,5,1\n12,1\n"), "10.5,1");

        (await CliRun.AgainstAsync(_store, "load", failed, "--key", "id")).Code.ShouldBe(ExitCode.LoadIncomplete);
        _store.Texts("/kv/default/1").ShouldHaveSingleItem().ShouldContain("12");
        File.ReadAllText(failed + ".failed.jsonl").ShouldMatch("\"key\":\"1\".*the key has another value");

        (await CliRun.AgainstAsync(_store, "load", failed + ".failed.jsonl", "--key", "id")).Code.ShouldBe(ExitCode.Ok);
        _store.Texts("/kv/default/1").ShouldHaveSingleItem().ShouldContain("10.5");
    }

    [Theory]
    [InlineData("in.csv", "id,note\n1,\"two\nlines, a \"\"quote\"\"\"\n2,ok\n3,\n4,a,b\n", "4,ab")]
    [InlineData("in.csv", "id,note\r1,\"two\rlines\"\r2,ok\r3,\r4,a,b\r", "4,ab")]
    [InlineData("in.jsonl", "{\"id\": 1,  \"note\":\"é\\u0001\" }\r\n{\"id\":2}\n{\"id\":3}\n{\"id\":4\n", "{\"id\":4}")]
    public async Task Records_that_were_refused_are_loaded_again_from_the_failed_file(string name, string text, string corrected)
    {
        string file = _scratch.Write(name, text);
        _store.Before = request => request.Method == "PUT" && request.Path[^1] is '1' or '3' ? Refusal : null;
        (await CliRun.AgainstAsync(_store, "load", file, "--key", "id")).Code.ShouldBe(ExitCode.LoadIncomplete);
        _store.KeyCount.ShouldBe(1);
        _store.Before = _ => null;

        var again = await CliRun.AgainstAsync(_store, "load", file + ".failed.jsonl", "--key", "id", "--failed", _scratch.File("still"));

        again.Code.ShouldBe(ExitCode.LoadIncomplete);
        again.Out.ShouldContain("acknowledged   2");
        again.Out.ShouldContain("malformed      1");

        // The last record needs a person.
        string[] still = File.ReadAllLines(_scratch.File("still"));
        var record = JsonNode.Parse(still.ShouldHaveSingleItem()).ShouldNotBeNull();
        record["record"] = corrected;
        string misspelt = _scratch.Write("misspelt", record.ToJsonString().Insert(1, "\"recrod\":\"\","));
        (await CliRun.AgainstAsync(_store, "load", misspelt, "--key", "id", "--format", "failed")).Code.ShouldBe(ExitCode.LoadIncomplete);
        string mended = _scratch.Write("mended", record.ToJsonString());
        var last = await CliRun.AgainstAsync(_store, "load", mended, "--key", "id", "--format", "failed");

        last.Code.ShouldBe(ExitCode.Ok, last.Error);
        using var clean = new FakeStore();
        await CliRun.AgainstAsync(clean, "load", file, "--key", "id", "--failed", _scratch.File("clean"));
        foreach (int key in new[] { 1, 2, 3 })
            _store.Texts($"/kv/default/{key}").ShouldBe(clean.Texts($"/kv/default/{key}"));
        _store.Values("/kv/default/4").Count.ShouldBe(1);
    }

    [Fact]
    public async Task The_failed_file_of_an_earlier_release_is_loaded()
    {
        string file = _scratch.Write(
            "in.csv.failed.jsonl",
            """{"line":2,"key":"1","outcome":"indeterminate","reason":"","header":"id,x","record":"1,é","recordBase64":null}""");

        (await CliRun.AgainstAsync(_store, "load", file, "--key", "id")).Code.ShouldBe(ExitCode.Ok);

        _store.Texts("/kv/default/1").ShouldBe(["""{"id":"1","x":"é"}"""]);
    }

    [Fact]
    public async Task A_load_that_loses_nothing_leaves_no_failures_of_an_earlier_one()
    {
        string file = _scratch.Write("in.jsonl", "{\"id\":1}\n");
        File.WriteAllText(file + ".failed.jsonl", "old\n");

        (await CliRun.AgainstAsync(_store, "load", file, "--key", "id")).Code.ShouldBe(ExitCode.Ok);

        File.ReadAllText(file + ".failed.jsonl").ShouldBeEmpty();
    }

    [Fact]
    public async Task A_load_that_never_began_keeps_the_failures_of_an_earlier_one()
    {
        using var closed = new ClosedPort();
        string file = _scratch.Write("in.jsonl", "{\"id\":1}\n");
        File.WriteAllText(file + ".failed.jsonl", "old\n");

        await CliRun.RunAsync(["load", file, "--key", "id", "-e", closed.Url.ToString()]);

        File.ReadAllText(file + ".failed.jsonl").ShouldBe("old\n");
    }

    /// <returns>The failed file, whose first record is corrected.</returns>
    private async Task<string> LoadAndCorrectAsync(string file, string corrected)
    {
        (await CliRun.AgainstAsync(_store, "load", file, "--key", "id")).Code.ShouldBe(ExitCode.LoadIncomplete);
        string[] lines = File.ReadAllLines(file + ".failed.jsonl");
        JsonNode first = JsonNode.Parse(lines[0])!;
        first["record"] = corrected;
        File.WriteAllLines(file + ".failed.jsonl", [first.ToJsonString(), .. lines[1..]]);
        return file + ".failed.jsonl";
    }

    private static FakeAnswer Refusal => FakeAnswer.Problem(413, "value-too-large", "not-attempted", retryable: false);
}
