using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Eviction;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Eviction;

public sealed class SiblingEvictionTests
{
    private static readonly EntryKey Key = EntryKey.FromText("cache", "k");

    private readonly TestWorld _world = new();

    [Fact]
    public void An_eviction_also_removes_the_older_sibling_that_its_node_has_missed()
    {
        NodeId evictor = _world.Nodes[0];
        _world.Loses = (from, to, _) => from.Node != evictor && to.Node == evictor;
        _world.Put(_world.Nodes[1], Key, "older").Error.ShouldBeNull();
        _world.Loses = static (_, _, _) => false;
        _world.Put(evictor, Key, "newer").Error.ShouldBeNull();

        var caller = new Address(evictor, ActorRole.Caller, ulong.MaxValue);
        _world.Spawn(evictor, ActorRole.Request, new SiblingEvictionCoordinator(Key, new Address(evictor, ActorRole.Gateway, 0), caller));
        _world.Run();

        _world.TakeReply<PutResponse>(caller.Number).Result.Error.ShouldBeNull();
        _world.Get(evictor, Key, new RequestOptions(R: 3)).Value.Found.ShouldBeFalse();
    }
}
