using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using static AkkaKv.Core.Tests.Harness.ReadResults;

namespace AkkaKv.Core.Tests.Coordination;

public sealed class QuorumBatchTests
{
    private static readonly EntryKey[] Keys = [.. Enumerable.Range(0, Batch.KeysMax).Select(key => EntryKey.FromText("b", $"key-{key}"))];

    private readonly TestWorld _world =
        new(gateway: new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [], ReadsAskAllOneIn = int.MaxValue });

    private NodeId Entry => _world.Nodes[0];

    [Fact]
    public void A_batch_has_one_coordinator_and_one_timer_and_each_key_keeps_its_deadline()
    {
        _world.Loses = (_, to, message) => message is ReplicaReadRequest && to.Node != Entry;

        Send((at, caller) => new GatewayGetRequest(Keys[at], new RequestOptions(Timeout: TimeSpan.FromMilliseconds(200 - at)), caller));

        (_world.RequestsUnderWay, _world.TimersUnderWay).ShouldBe((1, 1));
        _world.Advance(TimeSpan.FromMilliseconds(190));
        Replies<GetResponse>().Select(reply => reply is null).ShouldBe(Keys.Select((_, at) => at < 10));
        _world.Advance(TimeSpan.FromMilliseconds(10));
        Replies<GetResponse>().ShouldAllBe(reply => reply!.Result.Error!.Code == KvErrorCode.QuorumNotReached);
        (_world.RequestsUnderWay, _world.TimersUnderWay).ShouldBe((0, 0));
    }

    [Fact]
    public void A_write_without_its_quorum_fails_alone_and_delays_no_other()
    {
        _world.Loses = (_, _, message) => message is ReplicaMergeRequest merge && merge.Key.Equals(StoreKey.Of("b", "key-7"u8));

        Send((at, caller) => new GatewayPutRequest(Keys[at], new PutRequest(Keys[at].Name), RequestOptions.Default, caller));

        Replies<PutResponse>().Select(reply => reply is { Result.IsSuccess: true }).ShouldBe(Keys.Select((_, at) => at != 7));
        _world.Advance(TimeSpan.FromSeconds(2));
        Replies<PutResponse>()[7]!.Result.Error!.Outcome.ShouldBe(KvOutcome.Indeterminate);
    }

    [Fact]
    public void The_second_owner_reads_no_record()
    {
        Array.ForEach(Keys, key => _world.Put(Entry, key, key.NameText!));
        _world.Trace.Clear();

        Send((at, caller) => new GatewayGetRequest(Keys[at], RequestOptions.Default, caller));

        Replies<GetResponse>().SelectMany(reply => Values(reply!.Result)).ShouldBe(Keys.Select(key => key.NameText!));
        _world.Trace.Count(sent => sent.Message is ReplicaReadResponse { IsFromIndex: true }).ShouldBe(Keys.Length);
        _world.Trace.ShouldNotContain(sent => sent.Message is StoreReadRequest && sent.To.Node != Entry);
    }

    [Fact]
    public void An_owner_with_another_version_sends_its_object_and_each_stale_key_is_repaired()
    {
        CausalContext?[] seen = Array.ConvertAll(Keys, key => _world.Put(Entry, key, "old").Value.Context);
        _world.Disconnect(Entry, _world.Nodes[1]);
        foreach ((EntryKey key, CausalContext? context) in Keys.Zip(seen))
            _world.Put(_world.Nodes[1], key, "new", context);

        Send((at, caller) => new GatewayGetRequest(Keys[at], RequestOptions.Default, caller));

        Replies<GetResponse>().SelectMany(reply => Values(reply!.Result)).ShouldBe(Keys.Select(_ => "new"));
        _world.Counted[Counter.ReadRepairs].ShouldBe(Keys.Length);
        _world.RequestsUnderWay.ShouldBe(0);
    }

    private static ulong CallOf(int at) => ulong.MaxValue - (ulong)at;

    private void Send(Func<int, Address, Message> request) => _world.Ask(
        Entry, caller => new GatewayBatchRequest([.. Keys.Select((_, at) => request(at, caller with { Number = CallOf(at) }))]));

    private T?[] Replies<T>()
        where T : Message => [.. Keys.Select((_, at) => _world.Reply<T>(CallOf(at)))];
}
