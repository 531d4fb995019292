using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients that update structured values beside the other clients, and the check of these values after healing.</summary>
internal sealed class StructureWorkload : IWorkload
{
    private const int ReadsMax = 60;

    private readonly SimWorld _world;
    private readonly List<StructureUpdate> _updates = [];
    private readonly StructureSession[] _sessions;
    private readonly long? _drainTicks;

    /// <param name="isVaried">Clients also splice, and one gateway of each key drains as before a stop.</param>
    public StructureWorkload(SimWorld world, long durationTicks, bool isVaried)
    {
        (_world, _drainTicks) = (world, isVaried ? durationTicks / 3 : null);
        _sessions = [.. Enumerable.Range(0, 3 * StructureSession.Keys.Length)
            .Select(one => new StructureSession(world, _updates, one, durationTicks) { Splices = isVaried })];
    }

    public bool IsOver => Array.TrueForAll(_sessions, static session => session.IsOver);

    public void Start()
    {
        Array.ForEach(_sessions, static session => session.Start());
        if (_drainTicks is { } ticks)
            _world.After(1 + ticks, Drain);
    }

    public void Check()
    {
        foreach (EntryKey key in StructureSession.Keys)
        {
            var checker = new StructureChecker(_world, key, _updates.FindAll(update => update.Key == key));
            SiblingSet? agreed;
            for (int reads = 0; (agreed = checker.AgreedObject()) is null && reads < ReadsMax && _world.Violation is null; reads++)
                Repair(key);
            if (agreed is null)
                _world.Fail(StructureChecker.Agreement, $"the owners of {key} differ");
            else
                checker.Check(agreed);
        }
    }

    private void Drain()
    {
        foreach ((int index, EntryKey key) in StructureSession.Keys.Index())
        {
            SimNode node = _world.Streams.Of("structure-drain", index).Of<SimNode>([.. _world.Deployed]);
            StructureSession.Ask(_world, node, key, static replyTo => new GatewayDrainRequest(replyTo), static _ => { });
        }
    }

    // A cluster that repairs itself needs no read.
    private void Repair(EntryKey key)
    {
        int owners = Math.Min(_world.Ring.ReplicaCount, _world.Members.Count);
        var all = new RequestOptions(owners, owners, Mode: QuorumMode.Strict);
        if (!_world.Shape.RepairsItself)
            StructureSession.Ask(_world, _world.Members[0], key, replyTo => new GatewayGetRequest(key, all, replyTo), static _ => { });
        _world.Wait(2 * TimeSpan.TicksPerSecond);
    }
}
