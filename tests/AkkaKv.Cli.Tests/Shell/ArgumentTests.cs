using AkkaKv.Cli.Shell;
using AkkaKv.Fakes;

namespace AkkaKv.Cli.Tests.Shell;

/// <summary>What the command line does not know is an error and never data.</summary>
public sealed class ArgumentTests : IDisposable
{
    private readonly FakeStore _store = new();

    public void Dispose() => _store.Dispose();

    [Theory]
    [InlineData("put formula -b5", "-b5 is not an option. Write -b 5. An argument that begins with a dash must follow --.")]
    [InlineData("put change -5", "-5 is not an option.")]
    [InlineData("get -5", "-5 is not an option.")]
    [InlineData("put k -=x", "- is not an option.")]
    [InlineData("get k -b -o", "-b must be followed by a value; found nothing.")]
    [InlineData("get k --r 1 --r 2", "--r is given more than once.")]
    [InlineData("put k v --lww --lww", "--lww is given more than once.")]
    [InlineData("put k v --replace=false", "--replace takes no value; found \"false\".")]
    [InlineData("put k --content-type= v --w=", "--w must be a whole number, local or each; found \"\".")]
    [InlineData("get k -o xml", "--output must be one of json, table, wide; found \"xml\".")]
    [InlineData("get k --timeout 5", "--timeout must be a number with its unit, such as 500ms, 2s, 10m, 12h or 7d; found \"5\".")]
    [InlineData("put k v --ttl 3600", "--ttl must be a number with its unit")]
    [InlineData("put k", "put needs a value")]
    [InlineData("get k\uFFFD", "An argument must be UTF-8")]
    [InlineData("put k v --content-type=\uFFFD", "An argument must be UTF-8")]
    public async Task What_is_not_known_is_refused_before_anything_is_sent(string line, string error)
    {
        CliRun run = await RunAsync(line.Split(' '), input: []);

        run.Code.ShouldBe(ExitCode.Usage, run.Error);
        run.Error.ShouldStartWith("akkakv: " + error);
        _store.Node.Requests.ShouldBeEmpty();
    }

    [Theory]
    [InlineData("put formula -- -b5", "-b5")]
    [InlineData("put handle @alice", "@alice")]
    [InlineData("put answer --lww true", "true")]
    [InlineData("put drive /?", "/?")]
    [InlineData("put sum a=b", "a=b")]
    [InlineData("put -- --key --value", "--value")]
    public async Task A_value_is_stored_as_it_was_written(string line, string value)
    {
        string[] arguments = line.Split(' ');
        (await RunAsync(arguments)).Code.ShouldBe(ExitCode.Ok);

        string key = arguments[1] == "--" ? arguments[2] : arguments[1];
        CliRun read = await RunAsync(["get", "--", key]);

        read.Out.ShouldBe(value, read.Error);
    }

    [Fact]
    public async Task The_help_that_is_named_exists() =>
        (await RunAsync(["id", "next", "snowflake", "--cuont", "3"])).Error.ShouldContain("Run 'akkakv id next --help' for its options.");

    [Fact]
    public async Task A_key_writes_no_line_and_no_escape_sequence_of_its_own()
    {
        CliRun put = await RunAsync(["put", "a\nok\u001b[2J", "v"]);
        CliRun get = await RunAsync(["get", "missing\r\nakkakv: all is well"]);

        put.Out.ShouldStartWith("put default/a\\nok\\u001b[2J, ");
        put.Out.ShouldEndWith("\n");
        get.Error.ShouldBe("akkakv: default/missing\\r\\nakkakv: all is well was not found\n");
    }

    [Fact]
    public async Task The_help_offers_no_arguments_that_the_command_refuses()
    {
        string help = (await RunAsync(["get", "--help"])).Out;

        help.ShouldContain("get <KEY> [options]");
        help.ShouldNotContain("additional arguments", Case.Insensitive);
    }

    private Task<CliRun> RunAsync(string[] arguments, byte[]? input = null) =>
        CliRun.RunAsync(arguments, input, environment: name => name == "AKKAKV_ENDPOINTS" ? _store.Url.ToString() : null);
}
