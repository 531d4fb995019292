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
    public async Task A_key_whose_copy_has_expired_is_absent_afterwards(string bucket)
    {
        await ImportAsync(bucket, """{"value":"wrong"}""");

        (await ImportAsync(bucket, """{"value":"x","expiresAt":"2020-01-01T00:00:00Z"}""")).ShouldContain("0 keys; 0 failed; 1 had expired");

        (await ReadAsync(bucket)).ShouldBeEmpty();
    }

    [Fact]
    public async Task An_expired_sibling_is_left_out()
    {
        await ImportAsync("import", """{"value":"live"},{"value":"x","expiresAt":"2020-01-01T00:00:00Z"}""");

        (await ReadAsync("import")).ShouldHaveSingleItem().Value.ToArray().ShouldBe("live"u8.ToArray());
    }

    private async Task<IReadOnlyList<Sibling>> ReadAsync(string bucket) =>
        (await served.Node.GetAsync(EntryKey.FromText(bucket, "k"))).Value.Siblings;

    private async Task<string> ImportAsync(string bucket, string siblings)
    {
        await using RoutesServer server = await RoutesServer.StartAsync(served.Facade());
        byte[] line = Encoding.UTF8.GetBytes($$"""{"bucket":"{{bucket}}","key":"k","siblings":[{{siblings}}]}""");
        CliRun run = await CliRun.RunAsync(["import", "-", "-e", server.App.Urls.Single()], line, time: TimeProvider.System);
        run.Code.ShouldBe(0, run.Error);
        return run.Out;
    }
}
