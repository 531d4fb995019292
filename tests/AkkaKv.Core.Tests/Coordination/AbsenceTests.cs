using AkkaKv.Api;
using AkkaKv.Core.AntiEntropy;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Operations;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Trees;

namespace AkkaKv.Core.Tests.Coordination;

/// <summary>A replica that may lack a key is no evidence that the key is absent.</summary>
public sealed class AbsenceTests
{
    private static readonly EntryKey Key = EntryKey.FromText("one", "key");
    private static readonly EntryKey Unknown = EntryKey.FromText("one", "unknown");
    private static readonly RequestOptions Strict = new(Mode: QuorumMode.Strict);

    private readonly Dictionary<string, BucketDefaults> _buckets = [];
    private readonly TestWorld _world;
    private readonly NodeId[] _owners;

    public AbsenceTests()
    {
        var gateway = new GatewayOptions { ContextSecret = "test"u8.ToArray(), Places = [], Buckets = _buckets, ReadsAskAllOneIn = 1 };
        _world = new TestWorld(gateway: gateway, votes: true) { Loses = static (_, _, message) => message is TreeNodesRequest };
        _world.Advance(TimeSpan.FromSeconds(1));
        _owners = _world.OwnersOf(Key);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Two_wiped_owners_wait_for_the_third(int r)
    {
        WriteAndWipeTwo();
        ReadResults.Values(_world.Get(_owners[0], Key, new RequestOptions(R: r))).ShouldBe(["5"]);
        _world.Get(_owners[0], Unknown).Value.Found.ShouldBeFalse();
    }

    [Fact]
    public void Without_the_third_they_refuse_reads_and_scans_also_after_a_restart()
    {
        WriteAndWipeTwo();
        Isolate(_owners[2]);
        _world.Restart(_owners[0]);
        _world.Restart(_owners[1]);

        ShouldBeUnproven(_world.Get(_owners[0], Key), _owners[2]);
        ulong scan = _world.Ask(_owners[0], caller => new GatewayScanRequest("one", 0, caller));
        (_, _, bool isComplete, _) = _world.Reply<ScanResponse>(scan)!.Result.Value;
        isComplete.ShouldBeFalse();
    }

    [Fact]
    public void A_silent_third_owner_fails_the_read_at_its_deadline()
    {
        WriteAndWipeTwo();
        _world.Loses = (_, to, message) => message is TreeNodesRequest || (message is ReplicaReadRequest && to.Node == _owners[2]);
        ulong call = _world.Ask(_owners[0], caller => new GatewayGetRequest(Key, RequestOptions.Default, caller));
        _world.Advance(TimeSpan.FromSeconds(2));
        ShouldBeUnproven(_world.Reply<GetResponse>(call)!.Result, _owners[2]);
    }

    [Fact]
    public void A_command_builds_on_the_value_that_only_the_third_has()
    {
        WriteAndWipeTwo();
        _world.Adopt(_world.Topology with { Epoch = 2 });
        _world.Advance(TimeSpan.FromSeconds(1));
        var increment = new CommandOperation([[.. "incr"u8], [.. "key"u8]], IsResp3: false);
        ulong call = _world.Ask(_owners[0], caller => new GatewayOperationRequest(Key, increment, RequestOptions.Default, caller));
        _world.Advance(TimeSpan.FromSeconds(1));
        _world.Reply<GatewayOperationResponse>(call)!.Result.Value.Reply.ToArray().ShouldBe(":6\r\n"u8.ToArray());
    }

    [Fact]
    public void Refilled_owners_count_again()
    {
        WriteAndWipeTwo();
        Refill();
        Isolate(_owners[2]);
        _world.Restart(_owners[0]);
        ReadResults.Values(_world.Get(_owners[0], Key, Strict)).ShouldBe(["5"]);
        _world.Get(_owners[0], Unknown, Strict).Value.Found.ShouldBeFalse();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_bucket_whose_N_rises_hides_no_key(bool isRefilled)
    {
        _buckets["one"] = new BucketDefaults(1, 1, 1);
        Array.ForEach(_owners, _world.Restart);
        _world.Put(_owners[0], Key, "5").Error.ShouldBeNull();
        _buckets.Clear();
        Array.ForEach(_owners, _world.Restart);
        if (isRefilled)
            Refill();
        Isolate(_owners[0]);

        KvResult<EntrySnapshot> read = _world.Get(_owners[1], Key, Strict);
        if (isRefilled)
            ReadResults.Values(read).ShouldBe(["5"]);
        else
            ShouldBeUnproven(read, _owners[0]);
    }

    [Fact]
    public void A_read_waits_for_the_only_owner_of_a_write_with_a_smaller_N()
    {
        _world.Put(_owners[0], Key, "5", options: new RequestOptions(N: 1)).Error.ShouldBeNull();
        (Address To, Message Message) held = default;
        _world.Loses = (from, to, message) =>
        {
            bool isLast = message is ReplicaReadResponse && from.Node == _owners[0];
            held = isLast ? (to, message) : held;
            return isLast;
        };
        ulong call = _world.Ask(_owners[1], caller => new GatewayGetRequest(Key, Strict, caller));
        _world.Post(held.To, held.Message!);
        _world.Run();
        ReadResults.Values(_world.Reply<GetResponse>(call)!.Result).ShouldBe(["5"]);
    }

    [Fact]
    public void The_further_owners_of_a_larger_N_prove_nothing_to_a_strict_read()
    {
        RingTopology single = _world.Topology with { Epoch = 2, ReplicaCount = 1 };
        _world.Adopt(single);
        var ring = RingSnapshot.Of(single);
        PreferenceList walk = ring.OwnersOf(ring.PartitionOf(StoreKey.Of(Key.Bucket, Key.Name.Span)), 3);
        _world.Put(walk[0], Key, "5").Error.ShouldBeNull();
        Isolate(walk[0]);
        ShouldBeUnproven(_world.Get(walk[1], Key, Strict with { N = 3 }), walk[0]);
    }

    [Fact]
    public void The_record_of_a_refill_keeps_its_format()
    {
        byte[] stored = Convert.FromHexString("0101010700000000000000");
        new RefillRecord(Completeness.Doubtful, [7]).Encode().ShouldBe(stored);
        RefillRecord.Decode(stored).Encode().ShouldBe(stored);
        RefillRecord.Decode(new byte[] { 2, 0, 0 }).Completeness.ShouldBe(Completeness.Refilling);
    }

    private static void ShouldBeUnproven(KvResult<EntrySnapshot> read, NodeId missing)
    {
        read.Error.ShouldNotBeNull().Retryable.ShouldBeTrue();
        read.Error.Detail.ShouldContain("may lack it");
        read.Error.Nodes.ShouldBe([missing.Name]);
    }

    private void WriteAndWipeTwo()
    {
        _world.Put(_owners[0], Key, "5").Error.ShouldBeNull();
        foreach (NodeId node in _owners[..2])
        {
            _world.Stores[node].Wipe();
            _world.Restart(node);
            _world.Post(new Address(node, ActorRole.AntiEntropy, 0), new DirectoryChecked(IsReplaced: true, RingEpoch: 1));
            _world.Run();
        }
    }

    private void Refill()
    {
        _world.Loses = static (_, _, _) => false;
        _world.Advance(TimeSpan.FromSeconds(60));
    }

    private void Isolate(NodeId node)
    {
        foreach (NodeId other in _owners.Where(other => other != node))
            _world.Disconnect(node, other);
    }
}
