using System.Text;
using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Tests.Harness;

namespace AkkaKv.Core.Tests.Coordination;

/// <summary>Writes that replace older values without a read.</summary>
public sealed class OverwriteTests
{
    private static readonly EntryKey Key = EntryKey.FromText("carts", "alice");
    private static readonly RequestOptions Overwrite = new() { ReplacesOlder = true };
    private readonly TestWorld _world = new(nodes: 4);

    private NodeId[] Owners => _world.OwnersOf(Key);

    [Fact]
    public void An_overwrite_through_any_node_replaces_all_siblings_and_reads_no_other_replica()
    {
        foreach (NodeId node in _world.Nodes)
        {
            _world.Put(Owners[1], Key, "sibling");
            _world.Trace.Clear();

            _world.Put(node, Key, node.Name, options: Overwrite).Value.ReplacedAll.ShouldBeTrue();

            _world.Trace.ShouldNotContain(entry => entry.Message is ReplicaReadRequest);
            Values().ShouldBe([node.Name]);
        }
    }

    [Theory]
    [InlineData(2, 2)]
    [InlineData(1, 3)]
    public void An_overwrite_reports_a_value_that_its_coordinator_has_missed(int r, int w)
    {
        _world.Loses = (_, to, message) => message is ReplicaMergeRequest && to.Node == Owners[0];
        _world.Put(Owners[1], Key, "missed").Error.ShouldBeNull();

        _world.Put(Owners[0], Key, "new", options: Overwrite with { R = r, W = w }).Value.ReplacedAll.ShouldBeFalse();

        Values().ShouldBe(["missed", "new"], ignoreOrder: true);
    }

    [Fact]
    public void An_overwrite_that_fewer_than_R_owners_have_acknowledged_promises_nothing() =>
        _world.Put(Owners[0], Key, "new", options: Overwrite with { R = 3, W = 2 }).Value.ReplacedAll.ShouldBeFalse();

    [Fact]
    public void A_delayed_overwrite_does_not_remove_a_later_write()
    {
        _world.Put(Owners[0], Key, "later", options: Overwrite);
        _world.WallNow -= TimeSpan.FromSeconds(5);

        _world.Put(_world.Nodes.Except(Owners).Single(), Key, "delayed", options: Overwrite).Value.ReplacedAll.ShouldBeFalse();

        Values().ShouldBe(["later", "delayed"], ignoreOrder: true);
    }

    private IEnumerable<string> Values() =>
        _world.Get(Owners[0], Key, new RequestOptions(R: 3)).Value.Siblings.Select(sibling => Encoding.UTF8.GetString(sibling.Value.Span));
}
