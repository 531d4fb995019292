using AkkaKv.Api;
using AkkaKv.Core.Backups;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Operators;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;
using AkkaKv.Storage.Backup;

namespace AkkaKv.Simulation.Running;

/// <summary>Takes backups of one instant under all faults, beside a chain of writes, uploads, and the run's transactions.</summary>
/// <param name="bank">Null in a run without transactions.</param>
internal sealed class InstantWorkload(SimWorld world, Bank? bank, long durationTicks) : IWorkload, IWorldObserver
{
    public const string Readable = "each key of a backup can be read";

    private const int Backups = 4;
    private const int LinksOfBackup = 6;

    private readonly RandomSource _random = world.Streams.Of("instants");
    private readonly ChainSession _chain = new(world);
    private int _due;
    private int _begun;
    private int _running;

    public bool IsOver => _begun == Backups && _running == 0;

    // A backup at a random time would rarely meet the milliseconds of a commit, so it waits some time for one.
    public void Start()
    {
        world.Observers.Add(this);
        for (int backup = 1; backup <= Backups; backup++)
        {
            int number = backup;
            world.After((number - 1) * durationTicks / Backups, () => _due = number);
            world.After((long)((number - (_random.NextDouble() / 2)) * durationTicks / Backups), () => Begin(number));
        }
    }

    public void WriteStaged(SimNode node, NodeStore store, StoreWriteRequest write)
    {
        if ((write.Key.IsDecision || write.Space == StoreSpace.Entries) && _begun < _due && _random.Chance(0.2))
            world.After(1, () => Begin(_due));
    }

    private void Begin(int number)
    {
        if (number <= _begun)
            return;
        (_begun, _running) = (number, _running + 1 + UploadSession.Keys.Length);
        _chain.Write(LinksOfBackup, () => _running--);
        foreach (StoreKey key in UploadSession.Keys)
            new UploadSession(_chain, new EntryKey(key.Bucket, key.Name)).Upload(number, () => _running--);

        // An operator may also leave out a member that still runs.
        NodeLifecycle[] nodes =
            [.. world.Members.Where(one => one.IsUp && !one.IsRotten && !_random.Chance(0.05)).Select(one => one.Life!)];
        (int leftOut, int replicas, long beganAt, long epoch) =
            (world.Members.Count - nodes.Length, world.Ring.ReplicaCount, world.Now, world.Ring.Epoch);
        if (!IsSettled(epoch) || nodes.Length == 0 || leftOut > CutTally.LeftOutMax(replicas, (replicas / 2) + 1))
            return;
        _running++;
        new CutSession(world, _random, nodes, checkpoints =>
        {
            _running--;
            if (world.Excuses.Checks("backups", checkpoints is not null && IsSettled(epoch) ? null : "it reports no instant"))
                Check(nodes.Zip(checkpoints!, static (life, files) => new CheckpointSnapshot(life.Node.Id, files)), beganAt, leftOut);
        }).Start();
    }

    private bool IsSettled(long ringEpoch) => world.Line.Newest.Phase == TopologyPhase.Settled && world.Ring.Epoch == ringEpoch;

    private void Check(IEnumerable<CheckpointSnapshot> copies, long beganAt, int leftOut)
    {
        using var backup = new ClusterCopy(world.KeyFiles?.Archive);
        foreach (CheckpointSnapshot copy in copies)
            backup.Add(copy.ToDisk(_random));
        var settled = new SettledCopy(key => world.Seams.BackedUp(backup, key), backup.Buckets) { DraftOf = backup.DraftOf };
        new InstantChecker(world, settled, beganAt, leftOut).Check(_chain.Links, bank);

        // The keys of all other workloads must decode too.
        try
        {
            foreach ((string bucket, ReadOnlyMemory<byte> name) in backup.Keys())
                _ = backup.ValuesOf(bucket, name.Span);
        }
        catch (IOException unreadable)
        {
            world.Fail(Readable, $"a backup without {leftOut} members: {unreadable.Message}");
        }
    }
}
