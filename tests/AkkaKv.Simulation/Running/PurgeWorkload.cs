using AkkaKv.Core.Kernel;
using AkkaKv.Core.Pages;
using AkkaKv.Core.Purging;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Purges keys, pages and logs while the faults last, and all keys after healing.</summary>
/// <remarks>The checkers of the other workloads show that a purge changes nothing that clients see.</remarks>
internal sealed class PurgeWorkload(SimWorld world, long durationTicks) : IWorkload
{
    public const string Clean = "a key that a purge reports as clean has no masked values and no unfolded changes";

    private const int Purges = 60;
    private const long PatienceTicks = 120 * TimeSpan.TicksPerSecond;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(5);

    private readonly RandomSource _random = world.Streams.Of("purges");

    public void Start()
    {
        for (int purge = 0; purge < Purges; purge++)
            world.After(1 + (long)(_random.NextDouble() * durationTicks), PurgeAnyPart);
    }

    public void Check()
    {
        if (_random.Of<SimNode>([.. world.Members]) is not { Life: { } life } node)
            return;
        foreach (var keys in life.Store.KeysOf(StoreSpace.Objects).Where(static key => !key.IsDecision).GroupBy(world.Ring.PartitionOf))
        {
            // A key that is written meanwhile may have new remains.
            (StoreKey Key, byte[] Record)[] before = [.. keys.Select(key => (key, life.Store.Look(key).Object.ToArray()))];
            Message? answer = world.Await<Message?>(answered => PurgeKeys(node, keys.Key, answered));
            if (answer is not PurgeResponse { Left: [] } || node.Life != life)
                continue;
            foreach ((StoreKey key, byte[] record) in before)
            {
                if (life.Store.Look(key).Object.Span.SequenceEqual(record) && RemainsOf(life, key) is { } remains)
                    world.Fail(Clean, $"{node.Id} holds {key} with {remains}");
            }
        }
    }

    private static string? RemainsOf(NodeLifecycle life, StoreKey key)
    {
        if (life.Store.WholeSetOf(key) is not { } whole)
            return null;
        var pages = new PageStore(life.Store.ReaderOf(life.LoopOfHash(key.Hash)), new PageOptions());
        return pages.ReadHead(key) is { IsPaged: true } head && pages.VersionOf(key, head).ChangeList.Edits > 0 ? "unfolded changes"
            : !key.IsStrong && Layers.Committed(whole) != whole ? "masked values"
            : null;
    }

    private void PurgeAnyPart()
    {
        SimNode node = _random.Of<SimNode>([.. world.Members]);
        if (node.Life?.Store.KeysOf(StoreSpace.Objects).FindAll(static key => !key.IsSystem) is not { Count: > 0 } keys)
            return;
        int partition = world.Ring.PartitionOf(keys[_random.Next(keys.Count)]);
        if (_random.Chance(0.1))
            node.Life.Store.Log.BeginPurge();
        PurgeKeys(node, partition, done =>
        {
            if (done is not null)
                Ask(node, partition, to => new PurgePagesRequest(partition, to), static _ => { });
        });
    }

    private void PurgeKeys(SimNode node, int partition, Action<Message?> answered) => Ask(
        node,
        partition,
        to => new PurgeKeysRequest(partition, node.ClusterNow.ToUnixTimeMilliseconds(), Deadline, to)
        {
            HasLog = true, ReachesOwners = true,
        },
        answered);

    private void Ask(SimNode node, int partition, Func<Address, Message> request, Action<Message?> answered) => world.Calls.Ask(
        node, new Address(node.Id, ActorRole.Purge, (ulong)(partition % (node.Life?.Loops ?? 1))), request, PatienceTicks, answered);
}
