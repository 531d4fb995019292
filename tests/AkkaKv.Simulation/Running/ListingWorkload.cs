using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Ring;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Lists and counts the keys of the other workloads while the faults last. See <see cref="Checkers.ListingChecker"/>.</summary>
internal sealed class ListingWorkload(SimWorld world, long durationTicks) : IWorkload
{
    private const int Queries = 40;

    private readonly RandomSource _random = world.Streams.Of("listings");

    public void Start()
    {
        for (int query = 0; query < Queries; query++)
            world.After(1 + (long)(_random.NextDouble() * durationTicks), Ask);
    }

    private void Ask()
    {
        SimNode node = world.Members[_random.Next(world.Members.Count)];
        if (node.Life?.Store.KeysOf(StoreSpace.Objects).FindAll(static key => !key.IsSystem) is not { Count: > 0 } keys)
            return;
        StoreKey near = keys[_random.Next(keys.Count)];
        ulong first = _random.Chance(0.2) ? near.Hash : Token.FirstOf(world.Ring.PartitionOf(near), world.Ring.Partitions).Value;
        var query = new IndexQuery((IndexView)_random.Next(3), _random.Between(1, 3)) { From = Bound(), Before = Bound() };
        query = query with { Descending = query.View == IndexView.ByName && _random.Chance(0.5) };
        world.Calls.Ask(
            node,
            near,
            replyTo => new GatewayScanRequest(near.Bucket, first, replyTo) { Query = query },
            TimeSpan.TicksPerSecond,
            static _ => { });

        ReadOnlyMemory<byte> Bound() => _random.Chance(0.2) ? keys[_random.Next(keys.Count)].Name : default;
    }
}
