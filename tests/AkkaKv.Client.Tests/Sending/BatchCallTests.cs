using System.Text;
using System.Text.Json;
using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Fakes;

namespace AkkaKv.Client.Tests.Sending;

public sealed class BatchCallTests
{
    private const string Written = """{"tag":"t","siblingCount":1}""";
    private const int BodyBytesMax = 1000;

    [Fact]
    public async Task Only_keys_that_were_not_attempted_are_repeated()
    {
        using var node = new FakeNode(request => KeysOf(request).Length == 1
            ? FakeAnswer.Json(200, $"[{Written}]")
            : FakeAnswer.Json(200, $"[{Written},{Error("quorum-not-reached", "indeterminate", true)},"
                + $"{Error("busy", "not-attempted", true)},{Error("invalid-key", "not-attempted", false)}]"));
        using AkkaKvClient client = ClientOf(node);

        var results = await client.PutManyAsync(Puts(1, 1, 1, 1));

        results.Select(result => result.Error?.Code).ShouldBe([null, KvErrorCode.QuorumNotReached, null, KvErrorCode.InvalidKey]);
        results[1].Error!.Outcome.ShouldBe(KvOutcome.Indeterminate);
        node.Requests.Select(request => string.Concat(KeysOf(request))).ShouldBe(["0123", "2"]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("<html>")]
    [InlineData($"[{Written}]")]
    [InlineData($"[{Written},{{}}]")]
    [InlineData($"[{Written},{{\"error\":7}}]")]
    public async Task A_batch_without_a_usable_response_is_indeterminate_and_is_not_repeated(string? body)
    {
        using var node = new FakeNode(_ => body is null ? FakeAnswer.Abort : FakeAnswer.Json(200, body));
        using AkkaKvClient client = ClientOf(node);

        (await client.PutManyAsync(Puts(1, 1))).Select(result => result.Error?.Outcome).ShouldBe([KvOutcome.Indeterminate, KvOutcome.Indeterminate]);

        node.Requests.Count.ShouldBe(1);
    }

    [Fact]
    public async Task A_large_batch_is_split_and_a_large_value_is_sent_alone()
    {
        using var node = new FakeNode(request => request.Method == "PUT"
            ? new FakeAnswer(204, [], ("ETag", $"\"{request.Path[^1]}\""), FakeAnswer.Siblings(1))
            : FakeAnswer.Json(200, JsonSerializer.Serialize(KeysOf(request).Select(tag => new { tag, siblingCount = 1 }))));
        using AkkaKvClient client = ClientOf(node);

        var results = await client.PutManyAsync(Puts(300, BodyBytesMax, 300, 300));

        results.Select(result => result.Value.Tag).ShouldBe(["0", "1", "2", "3"]);
        node.Requests.Select(request => request.Path).ShouldBe(["/batch/put", "/batch/put", "/kv/b/1"]);
        node.Requests.ShouldAllBe(request => request.Body.Length <= BodyBytesMax);
    }

    [Fact]
    public async Task After_a_lost_request_the_rest_of_the_batch_is_not_attempted()
    {
        using var node = new FakeNode(_ => FakeAnswer.Abort);
        using AkkaKvClient client = ClientOf(node);

        var results = await client.PutManyAsync(Puts(600, 600, BodyBytesMax));

        results.Select(result => result.Error?.Outcome).ShouldBe([KvOutcome.Indeterminate, KvOutcome.NotAttempted, KvOutcome.NotAttempted]);
        node.Requests.Count.ShouldBe(1);
    }

    private static AkkaKvClient ClientOf(FakeNode node) => new(
        new AkkaKvClientOptions { Endpoints = [node.Url], Limits = new KvLimits(ValueBytesMax: BodyBytesMax), RetryIndeterminate = true },
        new ShortTime(),
        new Random(1));

    private static BatchPut[] Puts(params int[] sizes) =>
        [.. sizes.Select((bytes, number) => new BatchPut(EntryKey.FromText("b", $"{number}"), new PutRequest(new byte[bytes])))];

    private static string[] KeysOf(FakeRequest request) =>
        [.. JsonElement.Parse(request.Body).EnumerateArray().Select(entry => Encoding.UTF8.GetString(entry.GetProperty("keyBase64").GetBytesFromBase64()))];

    private static string Error(string slug, string outcome, bool retryable) =>
        "{\"error\":" + Encoding.UTF8.GetString(FakeAnswer.Problem(503, slug, outcome, retryable).Body) + "}";
}
