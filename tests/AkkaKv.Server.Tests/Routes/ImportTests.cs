using System.Net.Sockets;
using System.Text;
using AkkaKv.Api;
using AkkaKv.Cli.Tests.Shell;

namespace AkkaKv.Server.Tests.Routes;

/// <summary>The command line against a real node. A restore writes its keys as an import does.</summary>
[Collection(nameof(ServedNode))]
public sealed class ImportTests(ServedNode served)
{
    private static readonly DateTimeOffset January = new(2020, 1, 1, 0, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData("text/plain")]
    [InlineData(ContentTypes.Structured)]
    public async Task Siblings_keep_their_times_of_writing(string type)
    {
        await ImportAsync("import", $$"""
            {"value":"new","writtenAt":"2020-02-01T00:00:00Z"},{"value":"1","contentType":"{{type}}","writtenAt":"2020-01-01T00:00:00Z"}
            """);

        (await ReadAsync("import")).Select(one => (Encoding.UTF8.GetString(one.Value.Span), one.WrittenAt!.Value))
            .ShouldBe([("new", January.AddMonths(1)), ("1", January)], ignoreOrder: true);
    }

    [Theory]
    [InlineData("import", "text/plain")]
    [InlineData("import", ContentTypes.Structured)]
    [InlineData("strong:import", "text/plain")]
    public async Task An_expiry_keeps_its_instant_and_no_value_is_written_in_the_future(string bucket, string type)
    {
        await ImportAsync(bucket, $$"""
            {"value":"1","contentType":"{{type}}","writtenAt":"2119-01-01T00:00:00Z","expiresAt":"2120-01-01T00:00:00.123Z"}
            """);

        Sibling value = (await ReadAsync(bucket)).ShouldHaveSingleItem();
        value.ExpiresAt.ShouldBe(January.AddYears(100).AddMilliseconds(123));
        value.WrittenAt!.Value.Year.ShouldBeLessThan(2119);
    }

    [Theory]
    [InlineData("import")]
    [InlineData("strong:import")]
    public async Task A_key_whose_copy_has_expired_stays_as_it_is(string bucket)
    {
        await ImportAsync(bucket, """{"value":"live"}""");

        (await ImportAsync(bucket, """{"value":"x","expiresAt":"2020-01-01T00:00:00Z"}""")).ShouldContain("0 keys; 0 failed; 1 had expired");

        (await ReadAsync(bucket)).ShouldHaveSingleItem().Value.ToArray().ShouldBe("live"u8.ToArray());
    }

    [Theory]
    [InlineData("import", 1960)]
    [InlineData("strong:import", 1970)]
    public async Task A_time_of_writing_before_1970_leaves_the_key_readable(string bucket, int year)
    {
        await ImportAsync(bucket, """{"value":"x","writtenAt":"1960-01-01T00:00:00Z"}""");

        (await ReadAsync(bucket)).ShouldHaveSingleItem().WrittenAt!.Value.Year.ShouldBe(year);
    }

    [Fact]
    public async Task An_expired_sibling_is_left_out()
    {
        await ImportAsync("import", """{"value":"live"},{"value":"x","expiresAt":"2020-01-01T00:00:00Z"}""");

        (await ReadAsync("import")).ShouldHaveSingleItem().Value.ToArray().ShouldBe("live"u8.ToArray());
    }

    [Theory]
    [InlineData("[#,\n#]", "2120-01-01 00:00:00Z")]
    [InlineData("#\r#\r", "2120-01-01 01:00:00+01")]
    [InlineData("\uFEFF#\r\n\r\n#", "2120-01-01 00:00 UTC")]
    public async Task An_export_that_another_program_has_saved_is_read(string form, string time)
    {
        string line = $$"""{"Bucket":"saved","key":"k","siblings":[{"value":"v","expiresAt":"{{time}}"}]}""";

        (await RunAsync(form.Replace("#", line, StringComparison.Ordinal))).Out.ShouldContain("imported 2 keys");

        (await ReadAsync("saved")).ShouldHaveSingleItem().ExpiresAt.ShouldBe(January.AddYears(100));
    }

    [Theory]
    [InlineData("""{"id":1}""", "no field $.id")]
    [InlineData("""{"key":"k"}""", "must have \"bucket\"")]
    [InlineData("""{"key":1}""", "$.key must be a string")]
    [InlineData("""{"bucket":null}""", "$.bucket must be a string")]
    [InlineData("""{"key":"k","key":"l"}""", "twice")]
    [InlineData("""{"siblings":[{"expiresAt":"2120-01-01 00:00"}]}""", "expiresAt: A time must be a string with its zone")]
    public async Task A_refusal_names_the_cause(string line, string cause) => (await RunAsync(line)).Error.ShouldContain(cause);

    [Fact]
    public async Task The_largest_value_may_arrive_in_chunks_of_one_byte()
    {
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());
        using var connection = new TcpClient();
        await connection.ConnectAsync("127.0.0.1", server.Http.BaseAddress!.Port);
        using var response = new StreamReader(connection.GetStream());

        await connection.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
            "PUT /kv/chunks/k HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"
            + string.Concat(Enumerable.Repeat("1\r\nx\r\n", 1 << 20)) + "0\r\n\r\n"));

        (await response.ReadLineAsync()).ShouldBe("HTTP/1.1 204 No Content");
        (await ReadAsync("chunks")).ShouldHaveSingleItem().Value.Length.ShouldBe(1 << 20);
    }

    private async Task<IReadOnlyList<Sibling>> ReadAsync(string bucket) =>
        (await served.Node.GetAsync(EntryKey.FromText(bucket, "k"))).Value.Siblings;

    private async Task<CliRun> RunAsync(string file)
    {
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());
        return await CliRun.RunAsync(["import", "-", "-e", server.App.Urls.Single()], Encoding.UTF8.GetBytes(file), time: TimeProvider.System);
    }

    private async Task<string> ImportAsync(string bucket, string siblings)
    {
        CliRun run = await RunAsync($$"""{"bucket":"{{bucket}}","key":"k","siblings":[{{siblings}}]}""");
        run.Code.ShouldBe(0, run.Error);
        return run.Out;
    }
}
