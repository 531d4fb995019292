using System.Net.Http.Headers;
using System.Text;
using AkkaKv.Api;

namespace AkkaKv.AspNetCore.Tests;

public sealed class StructuredBodyTests
{
    [Theory]
    [InlineData("POST", "", "application/json; charset=utf-8", "[]", ContentTypes.Update, "[]")]
    [InlineData("POST", "", "application/json-patch+json", "[]", ContentTypes.Update, "[]")]
    [InlineData("POST", "", "application/merge-patch+json", "{}", ContentTypes.Update, """[{"op":"merge","path":"","value":{}}]""")]
    [InlineData("PUT", "?merge=json", "application/json", "{}", ContentTypes.Structured, "{}")]
    [InlineData("PUT", "", ContentTypes.Structured + "; charset=utf-8", "{}", ContentTypes.Structured, "{}")]
    [InlineData("PUT", "", "application/json", "{}", "application/json", "{}")]
    public async Task The_store_gets_the_content_type_that_the_request_means(
        string method, string query, string type, string body, string storedType, string stored)
    {
        await using var server = await TestServer.StartAsync();

        (await server.SendAsync(method, "/kv/b/k" + query, Content(type, body))).IsSuccessStatusCode.ShouldBeTrue();

        (server.Node.LastPut!.ContentType, Encoding.UTF8.GetString(server.Node.LastPut.Value.Span)).ShouldBe((storedType, stored));
    }

    [Theory]
    [InlineData("POST", "", "text/plain", "[]", "invalid-header")]
    [InlineData("POST", "?lww=true", "application/json", "[]", "invalid-query")]
    [InlineData("POST", "", "application/merge-patch+json", "", "invalid-update")]
    [InlineData("POST", "", "application/merge-patch+json", """1},{"op":"unset","path":"" """, "invalid-update")]
    [InlineData("PUT", "?merge=json", "text/plain", "{}", "invalid-header")]
    [InlineData("PUT", "?merge=yes", "application/json", "{}", "invalid-query")]
    [InlineData("PUT", "", ContentTypes.Update, "[]", "invalid-header")]
    public async Task An_unclear_request_writes_nothing(string method, string query, string type, string body, string slug)
    {
        await using var server = await TestServer.StartAsync();

        await (await server.SendAsync(method, "/kv/b/k" + query, Content(type, body))).ProblemAsync(400, slug);

        server.Node.LastPut.ShouldBeNull();
    }

    private static StringContent Content(string type, string body) => new(body, MediaTypeHeaderValue.Parse(type));
}
