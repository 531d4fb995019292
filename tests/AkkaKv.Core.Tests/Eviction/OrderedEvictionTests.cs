using System.Text;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Core.Tests.Harness;
using AkkaKv.Core.Tests.Origins;

namespace AkkaKv.Core.Tests.Eviction;

public sealed class OrderedEvictionTests
{
    private readonly OriginWorld _cluster = new(nodes: 3);
    private readonly StoreKey[] _keys = [.. "abcd".Select(name => StoreKey.Of("db0", Encoding.UTF8.GetBytes($"{name}")))];

    private TestWorld World => _cluster.World;

    private NodeId Follower => _cluster.OtherThanLeadersOf("a");

    [Fact]
    public void One_request_deletes_strings_collections_and_expired_values_and_a_second_one_writes_nothing()
    {
        World.RunAll(Follower, "set a 1", "hset b field 1", "set c 1 px 100", "append d 1");
        World.WallNow += TimeSpan.FromSeconds(1);
        World.Advance(TimeSpan.FromSeconds(1));
        World.Trace.Clear();

        Evict().ShouldBe(new KeysGone(4, Deleted: 4));

        _cluster.Sent.ShouldHaveSingleItem().ShouldBeOfType<PipelineTask>();
        World.Stores.Values.ShouldAllBe(store => _keys.All(key => store.DeadOf(key) != null));
        Evict().ShouldBe(new KeysGone(4, Deleted: 0));
    }

    private KeysGone Evict()
    {
        var caller = new Address(Follower, ActorRole.Caller, ulong.MaxValue);
        World.Spawn(Follower, ActorRole.Request, new OrderedEvictionCoordinator(_keys, new Address(Follower, ActorRole.Gateway, 0), caller));
        World.Run();
        return World.TakeReply<KeysGone>(caller.Number);
    }
}
