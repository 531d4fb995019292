using Akka.Actor;
using AkkaKv.Api;
using AkkaKv.AspNetCore.Tests;
using AkkaKv.ClusterClient.Messages;
using AkkaKv.Node.Gateway;
using AkkaKv.Serving.Budget;

namespace AkkaKv.Node.Tests.Gateway;

public sealed class KvRequestHandlerTests
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");

    [Fact]
    public async Task A_small_value_is_read_although_one_replica_still_holds_a_large_one_that_it_replaced()
    {
        var node = new FakeAkkaKv();
        await node.PutAsync(Key, new PutRequest("small"u8.ToArray()), RequestOptions.Default, default);
        node.StaleBytes = 1 << 20;

        KvGetResponse response = await GetAsync(node, valueBytesMax: 1000);

        response.Error.ShouldBeNull();
        response.Siblings.ShouldHaveSingleItem().Value.ToArray().ShouldBe("small"u8.ToArray());
    }

    [Fact]
    public async Task A_value_that_the_client_cannot_receive_is_refused_with_its_size_and_not_loaded()
    {
        var node = new FakeAkkaKv();
        await node.PutAsync(Key, new PutRequest(new byte[200_000]), RequestOptions.Default, default);

        KvGetResponse response = await GetAsync(node, valueBytesMax: 1000);

        response.Error!.Code.ShouldBe(KvErrorCode.ValueTooLarge);
        response.Error.Detail.ShouldContain("200000 bytes");
        node.LastOptions!.WithoutValues.ShouldBeTrue();
    }

    [Fact]
    public async Task A_large_value_is_loaded_only_when_the_budget_of_responses_has_space_for_it()
    {
        var node = new FakeAkkaKv { Limits = new KvLimits { ResponseBytesInFlightMax = 2_000_000 } };
        await node.PutAsync(Key, new PutRequest(new byte[200_000]), RequestOptions.Default, default);
        ResponseBudget budget = RequestGate.Of(node).Responses;
        using (ResponseLease others = budget.Open())
        {
            others.TryHold(1_900_000).ShouldBeTrue();
            (await GetAsync(node, valueBytesMax: null)).Error!.Code.ShouldBe(KvErrorCode.Busy);
            node.LargestReads.ShouldBe([ResponseBudget.SmallBytes]);
        }

        (await GetAsync(node, valueBytesMax: null)).Siblings.ShouldHaveSingleItem().Value.Length.ShouldBe(200_000);
        budget.Bytes.ShouldBe(0);
    }

    [Theory]
    [InlineData(1, 1000, "Limits:RequestsInFlightMax")]
    [InlineData(9, 100, "Limits:RequestBytesInFlightMax")]
    public async Task A_write_past_a_limit_is_refused_until_another_request_has_ended(int requests, int bytes, string limit)
    {
        var node = new FakeAkkaKv { Limits = new KvLimits { RequestsInFlightMax = requests, RequestBytesInFlightMax = bytes } };
        var held = new TaskCompletionSource();
        node.Before = _ => held.Task;
        var put = new KvPut("b", "k", new byte[60]);
        Task<KvWriteResponse> first = AskAsync<KvWriteResponse>(node, put);

        KvError refusal = (await AskAsync<KvWriteResponse>(node, put)).Error.ShouldNotBeNull();
        (refusal.Code, refusal.Outcome).ShouldBe((KvErrorCode.Busy, KvOutcome.NotAttempted));
        refusal.Detail.ShouldContain(limit);

        held.SetResult();
        (await first).Error.ShouldBeNull();
        (await AskAsync<KvWriteResponse>(node, put)).Error.ShouldBeNull();
        (RequestGate.Of(node).Requests, RequestGate.Of(node).Bytes, node.ShedRequests).ShouldBe((0, 0, 1));
    }

    [Fact]
    public async Task A_request_waits_only_for_those_of_its_sender_and_key_and_counts_towards_the_limit()
    {
        var node = new FakeAkkaKv { Limits = new KvLimits { RequestsInFlightMax = 4 } };
        (var held, int begun) = (new TaskCompletionSource(), 0);
        node.Before = _ =>
        {
            Interlocked.Increment(ref begun);
            return held.Task;
        };
        using ActorSystem system = ActorSystem.Create("handler");
        using Inbox inbox = Inbox.Create(system);
        var handler = new KvRequestHandler(node, "cluster", new ClusterMember("node-1"));

        handler.TryAnswer(new KvGet(Key), ActorRefs.Nobody, ActorRefs.Nobody);
        handler.TryAnswer(new KvGet("b", "other"), ActorRefs.Nobody, ActorRefs.Nobody);
        foreach (object request in new object[] { new KvPut("b", "k", new byte[1]), new KvGet(Key), new KvDelete(Key) })
            handler.TryAnswer(request, inbox.Receiver, ActorRefs.Nobody);

        (await NextAsync<KvWriteResponse>()).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.Busy);
        begun.ShouldBe(3);
        held.SetResult();
        (await NextAsync<KvWriteResponse>()).Error.ShouldBeNull();
        (await NextAsync<KvGetResponse>()).Siblings.ShouldHaveSingleItem();

        async Task<T> NextAsync<T>() => (T)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30));
    }

    [Fact]
    public async Task A_request_for_ids_needs_a_place_too()
    {
        var node = new FakeAkkaKv { Limits = new KvLimits { RequestsInFlightMax = 1 } };
        var request = new KvNextIds(IdScheme.Snowflake);
        RequestGate.Of(node).TryEnter().ShouldBeTrue();
        (await AskAsync<KvIdsResponse>(node, request)).Error.ShouldNotBeNull().Code.ShouldBe(KvErrorCode.Busy);

        RequestGate.Of(node).Leave();
        (await AskAsync<KvIdsResponse>(node, request)).Ids.ShouldHaveSingleItem();
    }

    private static Task<KvGetResponse> GetAsync(FakeAkkaKv node, int? valueBytesMax) =>
        AskAsync<KvGetResponse>(node, new KvGet(Key) { ValueBytesMax = valueBytesMax });

    private static async Task<T> AskAsync<T>(FakeAkkaKv node, IKvMessage request)
    {
        using ActorSystem system = ActorSystem.Create("handler");
        using Inbox inbox = Inbox.Create(system);
        var handler = new KvRequestHandler(node, "cluster", new ClusterMember("node-1"));
        handler.TryAnswer(request, inbox.Receiver, ActorRefs.Nobody).ShouldBeTrue();
        return (T)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30));
    }
}
