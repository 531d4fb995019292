using AkkaKv.Api;

namespace AkkaKv.AspNetCore.Tests;

public sealed class ConditionTests
{
    private const string Key = "/kv/b/k";

    // The first value has the tag a:1.
    [Theory]
    [InlineData("If-Match", "\"a:1\"", true, false)]
    [InlineData("If-Match", "\"x\", \"a:1\"", true, false)]
    [InlineData("If-Match", "\"x\"", false, false)]
    [InlineData("If-Match", "W/\"a:1\"", false, false)]
    [InlineData("If-Match", "*", true, false)]
    [InlineData("If-None-Match", "*", false, true)]
    [InlineData("If-None-Match", "W/\"a:1\"", false, true)]
    [InlineData("If-None-Match", "\"x\"", true, true)]
    public async Task A_write_takes_effect_only_if_its_condition_holds(string header, string value, bool withValue, bool withoutValue)
    {
        await using var server = await TestServer.StartAsync();
        await server.PutAsync(Key, "old");

        ((int)(await server.PutAsync(Key, "new", (header, value))).StatusCode).ShouldBe(withValue ? 204 : 412);
        ((int)(await server.PutAsync("/kv/b/missing", "new", (header, value))).StatusCode).ShouldBe(withoutValue ? 204 : 412);

        (await server.Client.GetStringAsync(Key)).ShouldBe(withValue ? "new" : "old");
        (await server.GetAsync("/kv/b/missing")).IsSuccessStatusCode.ShouldBe(withoutValue);
    }

    [Fact]
    public async Task The_tag_of_one_sibling_does_not_replace_the_others()
    {
        await using var server = await TestServer.StartAsync();
        await server.PutAsync(Key, "milk");
        await server.PutAsync(Key, "bread");

        using HttpResponseMessage refused = await server.SendAsync("DELETE", Key, null, ("If-Match", "\"a:1\""));

        var problem = await refused.ProblemAsync(412, "precondition-failed");
        problem.GetProperty("tags").EnumerateArray().Select(tag => tag.GetString()).ShouldBe(["a:1", "a:2"]);
        problem.GetProperty("outcome").GetString().ShouldBe("not-attempted");
        refused.Header("ETag").ShouldBe((await server.GetAsync(Key)).Header("ETag"));
        (await server.SendAsync("DELETE", Key, null, ("If-Match", refused.Header("ETag")))).Header("X-AkkaKv-Siblings").ShouldBe("0");
    }

    [Fact]
    public async Task Without_an_order_a_value_that_is_written_after_the_check_survives()
    {
        await using var server = await TestServer.StartAsync();
        await server.PutAsync(Key, "old");
        int calls = 0;
        server.Node.Before = async cancellation =>
        {
            if (++calls == 2)
                await server.Node.PutAsync(EntryKey.FromText("b", "k"), new PutRequest("other"u8.ToArray()), null, cancellation);
        };

        (await server.PutAsync(Key, "new", ("If-Match", "\"a:1\""))).Header("X-AkkaKv-Siblings").ShouldBe("2");
    }

    [Fact]
    public async Task A_conditional_delete_of_a_key_without_a_value_is_ordered_like_any_other()
    {
        await using var server = await TestServer.StartAsync();

        ((int)(await server.SendAsync("DELETE", Key, null, ("If-None-Match", "*"))).StatusCode).ShouldBe(204);

        (await (await server.GetAsync(Key)).ProblemAsync(404, "not-found")).GetProperty("deleted").GetBoolean().ShouldBeTrue();
    }

    [Theory]
    [InlineData(KvOutcome.NotAttempted, KvErrorCode.Busy, 16)]
    [InlineData(KvOutcome.Indeterminate, KvErrorCode.PreconditionFailed, 1)]
    public async Task Only_a_write_without_an_effect_is_repeated_up_to_a_limit(KvOutcome outcome, KvErrorCode code, int attempts)
    {
        int reads = 0;
        CheckedWrite write = new(EntryKey.FromText("b", "k"), own: null, RequestOptions.Default)
        {
            Holds = _ => true, NamesValues = false,
        };

        KvResult<WriteReceipt> result = await write.RunAsync(
            _ =>
            {
                reads++;
                return new(new EntrySnapshot([], Context: null, Quorum: null));
            },
            _ => new(OrderErrors.Changed() with { Outcome = outcome }));

        (result.Error!.Code, result.Error.Outcome, reads).ShouldBe((code, outcome, attempts));
    }

    [Fact]
    public async Task A_failed_read_does_not_count_as_a_missing_value()
    {
        await using var server = await TestServer.StartProgramAsync(program => program.MapAkkaKv());
        server.Node.Error = new KvError(KvErrorCode.QuorumNotReached, "Why.");

        await (await server.PutAsync(Key, "v", ("If-None-Match", "*"))).ProblemAsync(503, "quorum-not-reached");

        server.Node.LastPut.ShouldBeNull();
    }
}
