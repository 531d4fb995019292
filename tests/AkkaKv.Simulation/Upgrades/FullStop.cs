using AkkaKv.Core.Kernel;
using AkkaKv.Core.Recovery;
using AkkaKv.Core.Replica;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Log;

namespace AkkaKv.Simulation.Upgrades;

/// <summary>The upgrade to logs: fills the empty disks as an earlier release leaves them, and starts the nodes on them.</summary>
internal sealed class FullStop(SimWorld world)
{
    private readonly RandomSource _random = world.Streams.Of("full-stop");

    /// <param name="bank">Its history gets the bookings that the earlier release has run.</param>
    public void Start(Bank bank)
    {
        SimNode[] members = [.. world.Members];
        SimNode behind = _random.Of<SimNode>(members);
        var copies = new EarlierCopies(world, _random, behind);
        new EarlierBookings(world, _random, bank, copies).Run();

        Array.ForEach(members, OpenStore);
        ClusterConfiguration founded = Founding();
        Array.ForEach(members, node => Fill(node, founded, copies));
        world.Line.Note(founded);
        world.Observers.Add(new UpgradeChecker(world, copies.Newest));

        bool isLate = _random.Chance(0.6);
        foreach (SimNode node in members)
        {
            long delay = node == behind && isLate ? _random.Micros(500_000, 8_000_000) : _random.Micros(1, 400_000);
            world.After(delay, () => world.Boot(node));
            if (_random.Chance(0.3))
                world.After(delay + _random.Micros(1, 2_000_000), () => Interrupt(node));
        }
    }

    // A process without actors. It has room for all its writes at once.
    private void OpenStore(SimNode node)
    {
        node.Boots++;
        var life = new NodeLifecycle(world, node);
        life.Store.Open(world.OptionsOf(node) with { PendingBytesMax = 1 << 20, Durability = Durability.Always });
        (node.Life, node.StoreId, node.HoldsConfiguration) = (life, life.Store.Log.Identity.VoterId, true);
        world.Observers.Notify(observer => observer.StoreOpened(node, life.Store));
    }

    // It has no generation of logs. Below level 5 it has no secret either.
    private ClusterConfiguration Founding()
    {
        FormatLevel level = _random.Of(FormatLevel.Baseline, FormatLevel.PromptReaping, FormatLevels.Previous, FormatLevels.Newest);
        ClusterConfiguration founded = ConfigurationSteps.Found(world.Line.Newest, clusterId: 1, node => world.NodeOf(node).StoreId);
        return SecretRules.Founded(FormatRules.FoundedAt(founded, level), new ClusterSecret(_random.NextUInt64(), 1));
    }

    private void Fill(SimNode node, ClusterConfiguration founded, EarlierCopies copies)
    {
        (NodeLifecycle life, ulong ticket) = (node.Life!, 0);
        var unheard = new Address(node.Id, ActorRole.Topology, 0);
        Write(0, new FactWriteRequest(TopologyActor.FactName, ConfigurationCodec.Encode(founded), ++ticket, unheard));
        Write(0, new FactWriteRequest(RecoveryActor.FactName, RecoveryActor.FactOf(node.StoreId), ++ticket, unheard));
        foreach ((StoreKey key, SiblingSet set) in copies.Of(node))
        {
            var write = new StoreWriteRequest(key, SiblingSetCodec.Encode(set), ++ticket, unheard) { Life = WriteTraits.LifeOf(key, set) };
            Write(life.LoopOfHash(key.Hash), write);
        }

        node.Life = null;
        node.Disk.LoseProcess();

        void Write(int loop, Message write)
        {
            life.Store.Submit(loop, write);
            life.Store.EndTurn(loop);
            world.RunUntil(() => life.Store.IsIdle, long.MaxValue);
        }
    }

    private void Interrupt(SimNode node)
    {
        if (world.IsHealed || !node.IsUp)
            return;
        world.Crash(node, losesPower: world.Shape.Durability == Durability.Always && _random.Chance(0.5));
        world.After(_random.Micros(1, 1_000_000), () => world.Boot(node));
    }
}
