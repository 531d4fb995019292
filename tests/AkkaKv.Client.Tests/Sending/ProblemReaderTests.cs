using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Fakes;

namespace AkkaKv.Client.Tests.Sending;

public sealed class ProblemReaderTests
{
    [Fact]
    public async Task Every_error_code_comes_back_through_its_slug()
    {
        foreach (var code in Enum.GetValues<KvErrorCode>())
        {
            using var node = new FakeNode(_ => FakeAnswer.Problem(503, new KvError(code, "").Slug, "not-attempted", retryable: false));
            using var client = new AkkaKvClient(new AkkaKvClientOptions { Endpoints = [node.Url] }, new ShortTime(), new Random(1));

            var put = await client.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("v"u8.ToArray()), RequestOptions.Default, CancellationToken.None);

            put.Error!.Code.ShouldBe(code);
        }
    }

    [Theory]
    [InlineData("expired", "expired")]
    [InlineData("of-a-later-release", null)]
    public async Task A_problem_has_its_cause_in_a_field_and_not_in_its_text(string sent, string? read)
    {
        string json = $$"""{"type":"urn:akkakv:problem:invalid-metadata","detail":"An expiry must lie in the future","cause":"{{sent}}"}""";
        using var node = new FakeNode(_ => FakeAnswer.Json(400, json));
        using var client = new AkkaKvClient(new AkkaKvClientOptions { Endpoints = [node.Url] }, new ShortTime(), new Random(1));

        var put = await client.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("v"u8.ToArray()), RequestOptions.Default, CancellationToken.None);

        put.Error!.CauseName.ShouldBe(read);
    }

    [Fact]
    public async Task Too_many_writers_has_the_slug_of_earlier_releases()
    {
        using var node = new FakeNode(_ => FakeAnswer.Problem(409, "too-many-actors", "not-attempted", retryable: false));
        using var client = new AkkaKvClient(new AkkaKvClientOptions { Endpoints = [node.Url] }, new ShortTime(), new Random(1));

        var put = await client.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("v"u8.ToArray()), RequestOptions.Default, CancellationToken.None);

        put.Error!.Code.ShouldBe(KvErrorCode.TooManyWriters);
    }

    [Fact]
    public async Task A_problem_that_is_not_text_counts_as_none()
    {
        byte[] body = [.. "{\"type\":\"urn:akkakv:problem:busy\",\"detail\":\""u8, 0xFF, .. "\"}"u8];
        using var node = new FakeNode(_ => new FakeAnswer(400, body, ("Content-Type", "application/problem+json")));
        using var client = new AkkaKvClient(new AkkaKvClientOptions { Endpoints = [node.Url] }, new ShortTime(), new Random(1));

        var put = await client.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("v"u8.ToArray()), RequestOptions.Default, CancellationToken.None);

        put.Error!.Code.ShouldBe(KvErrorCode.InvalidMetadata);
    }

    [Theory]
    [InlineData(400, KvErrorCode.InvalidMetadata, KvOutcome.NotAttempted)]
    [InlineData(409, KvErrorCode.TooManySiblings, KvOutcome.NotAttempted)]
    [InlineData(413, KvErrorCode.ValueTooLarge, KvOutcome.NotAttempted)]
    [InlineData(429, KvErrorCode.Busy, KvOutcome.NotAttempted)]
    [InlineData(500, KvErrorCode.NotReady, KvOutcome.Indeterminate)]
    public async Task Without_problem_details_the_status_decides(int status, KvErrorCode code, KvOutcome outcome)
    {
        using var node = new FakeNode(_ => new FakeAnswer(status, []));
        using var client = new AkkaKvClient(new AkkaKvClientOptions { Endpoints = [node.Url], AttemptsMax = 1 }, new ShortTime(), new Random(1));

        var put = await client.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("v"u8.ToArray()), RequestOptions.Default, CancellationToken.None);

        put.Error!.Code.ShouldBe(code);
        put.Error.Outcome.ShouldBe(outcome);
    }
}
