using AkkaKv.Api;
using AkkaKv.Client.Options;
using AkkaKv.Fakes;

namespace AkkaKv.Client.Tests.Sending;

/// <summary>An endpoint with a wrong port or path reaches another web server. Its responses must never become results.</summary>
public sealed class ForeignResponseTests
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");
    private static readonly PutRequest Put = new("v"u8.ToArray());

    [Theory]
    [InlineData(200)]
    [InlineData(201)]
    [InlineData(204)]
    public async Task Another_server_cannot_acknowledge_a_write(int status)
    {
        using FakeNode server = WebServer(status);
        using AkkaKvClient client = ClientOf(server.Url);

        KvError?[] errors = [(await client.PutAsync(Key, Put)).Error, (await client.DeleteAsync(Key)).Error];

        errors.ShouldAllBe(error => error != null && error.Outcome == KvOutcome.Indeterminate && error.Detail.Contains("an AkkaKv node"));
        server.Requests.Count.ShouldBe(2);
    }

    [Theory]
    [InlineData(200)]
    [InlineData(404)]
    public async Task The_page_of_another_server_is_neither_a_value_nor_a_missing_key(int status)
    {
        using FakeNode server = WebServer(status);
        using AkkaKvClient client = ClientOf(server.Url);

        KvError?[] errors = [(await client.GetAsync(Key)).Error, (await client.HeadAsync(Key)).Error, (await client.ReplaceAsync(Key, Put)).Error];

        errors.ShouldAllBe(error => error != null && error.Outcome == KvOutcome.NotAttempted && error.Detail.Contains($"status {status}"));
    }

    [Fact]
    public async Task A_read_continues_at_a_real_node()
    {
        using FakeNode server = WebServer(404);
        using var store = new FakeStore();
        using AkkaKvClient writer = ClientOf(store.Url), reader = ClientOf(server.Url, store.Url);
        await writer.PutAsync(Key, Put);

        for (int turn = 0; turn < 2; turn++)
            (await reader.GetAsync(Key)).Value.Found.ShouldBeTrue();

        server.Requests.ShouldNotBeEmpty();
    }

    [Fact]
    public async Task A_sibling_without_a_value_is_not_an_empty_value()
    {
        using var node = new FakeNode(_ => FakeAnswer.Json(300, """{"siblings":[{"tag":"a"},{"tag":"b","value":""}]}""", FakeAnswer.Siblings(2)));
        using AkkaKvClient client = ClientOf(node.Url);

        (await client.GetAsync(Key)).Error.ShouldNotBeNull().Detail.ShouldContain("is not valid");
    }

    [Fact]
    public async Task A_number_out_of_range_is_an_error()
    {
        using var node = new FakeNode(_ => FakeAnswer.Json(200, """{"id":"99999999999999999999"}"""));
        using AkkaKvClient client = ClientOf(node.Url);

        (await client.Ids.DecodeAsync(1)).Error.ShouldNotBeNull().Detail.ShouldContain("is not valid");
    }

    [Fact]
    public async Task An_unreadable_response_to_a_change_of_members_leaves_its_outcome_unknown()
    {
        using FakeNode server = WebServer(200);
        using AkkaKvClient client = ClientOf(server.Url);

        (await client.Admin.CommitAsync(7)).Error.ShouldNotBeNull().Outcome.ShouldBe(KvOutcome.Indeterminate);
    }

    private static FakeNode WebServer(int status) => new(_ => new FakeAnswer(status, "<html>"u8.ToArray(), ("Content-Type", "text/html")));

    private static AkkaKvClient ClientOf(params Uri[] endpoints) => new(new AkkaKvClientOptions { Endpoints = endpoints }, new ShortTime(), new Random(1));
}
