using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Cluster.Tests.Processes;
using AkkaKv.Serving.Budget;

namespace AkkaKv.AspNetCore.Tests;

public sealed class BatchTests
{
    private const string Valid = """{"bucket":"b","key":"first","value":"v"}""";

    [Theory]
    [InlineData("")]
    [InlineData("/akkakv")]
    public async Task Each_key_has_its_own_result_in_the_order_of_the_request(string prefix)
    {
        await using var server = await (prefix == "" ? TestServer.StartAsync() : TestServer.StartProgramAsync(app => app.MapAkkaKv(prefix)));

        JsonElement puts = await ResultsAsync(server, prefix + "/batch/put?n=5", """
            [{"bucket":"b","key":"größe","value":"groß","contentType":"text/plain","ttl":"1h"},
             {"bucket":"b","key":"","value":"v"},
             {"bucket":"c","keyBase64":"/wA=","valueBase64":"AP8="}]
            """);
        JsonElement deletes = await ResultsAsync(
            server, prefix + "/batch/delete", $$"""[{"bucket":"c","keyBase64":"/wA=","context":"{{puts[2].GetProperty("context")}}"}]""");
        JsonElement gets = await ResultsAsync(server, prefix + "/batch/get", """[{"bucket":"c","keyBase64":"/wA="},{"bucket":"b","key":"größe"}]""");

        puts[0].GetProperty("quorum").GetString().ShouldStartWith("n=5 w=2");
        puts[1].GetProperty("error").GetProperty("type").GetString().ShouldBe("urn:akkakv:problem:invalid-key");
        deletes[0].GetProperty("siblingCount").GetInt32().ShouldBe(0);
        gets[0].GetProperty("siblings").GetArrayLength().ShouldBe(0);
        JsonElement sibling = gets[1].GetProperty("siblings").EnumerateArray().Single();
        sibling.GetProperty("valueBase64").GetBytesFromBase64().ShouldBe("groß"u8.ToArray());
        sibling.GetProperty("contentType").GetString().ShouldBe("text/plain");
        sibling.TryGetProperty("expiresAt", out _).ShouldBeTrue();
    }

    [Theory]
    [InlineData("""null""")]
    [InlineData("""7""")]
    [InlineData("""{"key":"k","value":"v"}""")]
    [InlineData("""{"bucket":"b","key":"k"}""")]
    [InlineData("""{"bucket":"b","key":"k","value":7}""")]
    [InlineData("""{"bucket":"b","key":"k","keyBase64":"aw==","value":"v"}""")]
    [InlineData("""{"bucket":"b","key":"k","key":"l","value":"v"}""")]
    [InlineData("""{"bucket":"b","key":"k","value":"v","tll":"1s"}""")]
    [InlineData("""{"bucket":"b","key":"k","value":"v","ttl":"10"}""")]
    [InlineData("""{"bucket":"b","key":"k","value":"v","ttl":"0s"}""")]
    [InlineData("""{"bucket":"b","key":"k","value":"v","ttl":"9999999d"}""")]
    [InlineData("""{"bucket":"b","key":"k","value":"v","context":"!"}""")]
    [InlineData("""{"bucket":"b","key":"k","valueBase64":"!"}""")]
    [InlineData("""{"bucket":"b","key":"\ud800","value":"v"}""")]
    [InlineData("{\"bucket\":\"b\",\"key\":\"\u00ff\",\"value\":\"v\"}")]
    [InlineData("{\"bucket\":\"b\",\"key\":\"k\",\"\u00ff\":\"v\"}")]
    [InlineData("""{"bucket":"b","key":"k","value":"v"}] [""")]
    [InlineData("""{"bucket":"b","key":"k","value":"v" """)]
    public async Task One_malformed_entry_refuses_the_whole_batch(string entry)
    {
        await using var server = await TestServer.StartAsync();

        // As Latin-1, so that U+00FF is a byte that is not UTF-8.
        await (await PostAsync(server, "/batch/put", Encoding.Latin1.GetBytes($"[{Valid},{entry}]"))).ProblemAsync(400, "invalid-body");

        server.Node.LastKey.ShouldBeNull();
    }

    [Theory]
    [InlineData("/batch/get", "", "invalid-body")]
    [InlineData("/batch/put", Valid, "invalid-body")]
    [InlineData("/batch/put", $"[{Valid}", "invalid-body")]
    [InlineData("/batch/get", $"[{Valid}]", "invalid-body")]
    [InlineData("/batch/delete", $"[{Valid}]", "invalid-body")]
    [InlineData("/batch/put", $"[{Valid},{Valid}]", "invalid-key")]
    [InlineData("/batch/put?ttl=1s", $"[{Valid}]", "invalid-query")]
    public async Task A_batch_that_is_not_understood_is_refused(string target, string body, string problem)
    {
        await using var server = await TestServer.StartAsync();
        await (await PostAsync(server, target, Encoding.UTF8.GetBytes(body))).ProblemAsync(400, problem);
        server.Node.LastKey.ShouldBeNull();
    }

    [Theory]
    [InlineData("text/plain", "Accept")]
    [InlineData("application/json", "If-Match")]
    [InlineData("application/json", "X-AkkaKv-Context")]
    public async Task A_form_of_a_browser_and_headers_of_one_key_are_refused(string type, string header)
    {
        await using var server = await TestServer.StartAsync();
        using var body = new StringContent($"[{Valid}]", Encoding.UTF8, type);
        await (await server.SendAsync("POST", "/batch/put", body, (header, "*"))).ProblemAsync(400, "invalid-header");
    }

    [Theory]
    [InlineData(KvOutcome.NotAttempted, 503)]
    [InlineData(KvOutcome.Indeterminate, 200)]
    public async Task A_node_that_is_not_ready_says_so_in_the_status_unless_it_may_have_written(KvOutcome outcome, int status)
    {
        await using var server = await TestServer.StartAsync();
        server.Node.Error = NodeErrors.Stopped("node-1", outcome);
        ((int)(await PostAsync(server, "/batch/put", Encoding.UTF8.GetBytes($"[{Valid}]"))).StatusCode).ShouldBe(status);
    }

    [Fact]
    public async Task The_limits_on_keys_and_bytes_say_what_to_do()
    {
        await using var server = await TestServer.StartAsync();

        (await ResultsAsync(server, "/batch/get", Reads(Batch.KeysMax))).GetArrayLength().ShouldBe(Batch.KeysMax);
        await (await PostAsync(server, "/batch/get", Encoding.UTF8.GetBytes(Reads(Batch.KeysMax + 1)))).ProblemAsync(400, "invalid-count");
        var large = await (await PostAsync(server, "/batch/put", new byte[16_385])).ProblemAsync(413, "value-too-large");
        large.GetProperty("detail").GetString()!.ShouldContain("Send fewer keys");
    }

    [Fact]
    public async Task A_large_object_is_left_to_a_single_read()
    {
        await using var server = await TestServer.StartAsync(node: new FakeAkkaKv { Limits = new KvLimits() });
        for (int key = 0; key < 4; key++)
            await server.PutAsync($"/kv/b/{key}", new string('v', (int)ResponseBudget.SmallBytes + (key / 3)));

        JsonElement gets = await ResultsAsync(server, "/batch/get", Reads(4));

        gets[2].GetProperty("siblings")[0].GetProperty("valueBase64").GetBytesFromBase64().Length.ShouldBe(64 << 10);
        gets[3].GetProperty("error").GetProperty("detail").GetString()!.ShouldContain("Read this key with GET");
    }

    [Theory]
    [InlineData(100, 256 << 20)]
    [InlineData(1024, 4 << 20)]
    public async Task Batches_leave_room_for_single_requests_and_return_all_that_they_took(int requestsMax, int responseBytesMax)
    {
        var limits = new KvLimits { RequestsInFlightMax = requestsMax, ResponseBytesInFlightMax = responseBytesMax };
        await using var server = await TestServer.StartAsync(node: new FakeAkkaKv { Limits = limits });
        RequestGate gate = RequestGate.Of(server.Node);
        var release = new TaskCompletionSource();
        server.Node.Before = _ => release.Task;
        Task<JsonElement> first = ResultsAsync(server, "/batch/get", Reads(Batch.KeysMax));
        string last = $"{Math.Min(Batch.KeysMax - 1, requestsMax / 2)}";
        await Wait.UntilAsync("the batch has used its places", () => server.Node.LastKey?.NameText == last);

        await (await PostAsync(server, "/batch/get", Encoding.UTF8.GetBytes(Reads(Batch.KeysMax)))).ProblemAsync(429, "busy");
        server.Node.Before = _ => Task.CompletedTask;
        await (await server.GetAsync("/kv/b/single")).ProblemAsync(404, "not-found");
        release.SetResult();
        (await first).GetArrayLength().ShouldBe(Batch.KeysMax);

        await server.UntilPlacesAreFreeAsync();
        (gate.Bytes, gate.Responses.Bytes).ShouldBe((0, 0));
    }

    private static string Reads(int keys) => JsonSerializer.Serialize(Enumerable.Range(0, keys).Select(key => new { bucket = "b", key = $"{key}" }));

    private static Task<HttpResponseMessage> PostAsync(TestServer server, string target, byte[] body) =>
        server.SendAsync("POST", target, new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } });

    private static async Task<JsonElement> ResultsAsync(TestServer server, string target, string body)
    {
        using HttpResponseMessage response = await PostAsync(server, target, Encoding.UTF8.GetBytes(body));
        string text = await response.Content.ReadAsStringAsync();
        ((int)response.StatusCode).ShouldBe(200, text);
        return JsonElement.Parse(text);
    }
}
