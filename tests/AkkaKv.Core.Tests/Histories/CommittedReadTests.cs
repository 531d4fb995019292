using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Versions;
using AkkaKv.Core.Watching;

namespace AkkaKv.Core.Tests.Histories;

public sealed class CommittedReadTests
{
    private static readonly EntryKey Key = EntryKey.FromText("b", "k");
    private static readonly StoreKey Stored = StoreKey.Of("b", "k"u8);
    private static readonly RequestOptions Committed = new(R: 1, Mode: QuorumMode.Committed);

    private readonly TestWorld _world = new(watches: new WatchOptions(1 << 20, TimeSpan.FromSeconds(1)));

    public CommittedReadTests()
    {
        // Two owners have a write each, so that every majority finds one that only a minority has.
        foreach (int rank in new[] { 0, 1 })
        {
            var content = new ValueContent(new byte[100_000], null, 1);
            SiblingSet lone = SiblingSet.Empty.Put(VersionVector.Empty, new Dot(77 + (ulong)rank, 1), content);
            _world.Stores[_world.Nodes[rank]].Set(Stored, SiblingSetCodec.Encode(lone));
        }
    }

    [Fact]
    public void A_committed_read_stores_its_large_result_on_a_majority()
    {
        IReadOnlyList<Sibling> read = _world.Get(_world.Nodes[0], Key, Committed).Value.Siblings;

        read.ShouldNotBeEmpty();
        read.ShouldAllBe(static one => one.Value.Length == 100_000);
        _world.Nodes.Count(node => _world.Stores[node].Object(Stored).Length > read.Count * 100_000).ShouldBeGreaterThanOrEqualTo(2);
    }

    [Fact]
    public void A_committed_read_fails_when_no_majority_stores_its_result()
    {
        _world.Loses = static (_, _, message) => message is ReplicaMergeRequest;

        ulong call = _world.Ask(_world.Nodes[0], static to => new Core.Gateway.GatewayGetRequest(Key, Committed, to));
        _world.Advance(TimeSpan.FromSeconds(30));

        _world.Reply<Core.Coordination.GetResponse>(call)!.Result.Error!.Code.ShouldBe(KvErrorCode.QuorumNotReached);
    }

    [Fact]
    public void A_committed_read_without_values_is_refused() =>
        _world.Get(_world.Nodes[0], Key, Committed with { WithoutValues = true }).Error!.Code.ShouldBe(KvErrorCode.InvalidQuorum);
}
