using AkkaKv.Api;
using Microsoft.Extensions.Time.Testing;

namespace AkkaKv.AspNetCore.Tests;

public sealed class KeyRouteTests
{
    private const ulong Quarter = 1UL << 62;

    [Fact]
    public async Task Prefixes_and_keys_may_have_any_bytes()
    {
        await using var server = await TestServer.StartAsync();
        server.Node.List = query => new KeyList([EntryKey.FromText("b", $"{query.Bucket}é{query.Limit}"), new("b", query.Prefix)], query.Cursor + 1);

        string page = await server.Client.GetStringAsync("/keys/b?prefix=%FF+%00&limit=7&cursor=f000000000000001");

        page.ShouldBe("""{"keys":[{"key":"bé7"},{"keyBase64":"/ysA"}],"nextCursor":"f000000000000002"}""");
    }

    [Theory]
    [InlineData("", 0, """{"counted":4,"estimate":4}""")]
    [InlineData("", 500, """{"counted":2,"estimate":4,"nextCursor":"8000000000000000"}""")]
    [InlineData("?cursor=8000000000000000", 500, """{"counted":2,"estimate":4}""")]
    public async Task A_long_count_stops_with_an_estimate_and_a_cursor(string query, int pageMillis, string expected)
    {
        var clock = new FakeTimeProvider();
        await using var server = await TestServer.StartAsync(clock: clock);
        server.Node.List = page =>
        {
            clock.Advance(TimeSpan.FromMilliseconds(pageMillis));
            return new KeyList([EntryKey.FromText("b", "k")], page.Cursor == 3 * Quarter ? null : page.Cursor + Quarter);
        };

        (await server.Client.GetStringAsync("/keys/b/count" + query)).ShouldBe(expected);
    }

    [Theory]
    [InlineData("/keys/b?cursor=12")]
    [InlineData("/keys/b?sorted=yes")]
    [InlineData("/keys/b?cursor=k61")]
    [InlineData("/keys/b?sorted=true&cursor=k6")]
    [InlineData("/keys/b?sorted=true&cursor=0000000000000001")]
    [InlineData("/keys/b?limit=-1")]
    [InlineData("/keys/b?prefix=%F")]
    [InlineData("/keys/b?prefix=a&prefix=b")]
    [InlineData("/keys/b?prefx=a")]
    [InlineData("/keys/b/count?limit=1")]
    public async Task A_query_that_is_not_understood_is_refused(string target)
    {
        await using var server = await TestServer.StartAsync();
        await (await server.GetAsync(target)).ProblemAsync(400, "invalid-query");
    }

    [Fact]
    public async Task A_count_ends_before_a_failed_page()
    {
        await using var server = await TestServer.StartAsync();
        server.Node.List = query => query.Cursor == 0 ? new KeyList([], Quarter) : NodeErrors.KeysMissing(["node-2"]);
        (await server.Client.GetStringAsync("/keys/b/count")).ShouldContain("\"nextCursor\":\"4000000000000000\"");
        await (await server.GetAsync("/keys/b/count?cursor=4000000000000000")).ProblemAsync(503, "quorum-not-reached");
    }
}
