using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients that update structured values beside the other clients, and the check of these values after healing.</summary>
internal sealed class StructureWorkload
{
    private const int ReadsMax = 60;

    private readonly SimWorld _world;
    private readonly List<StructureUpdate> _updates = [];
    private readonly StructureSession[] _sessions;

    public StructureWorkload(SimWorld world, long durationTicks)
    {
        _world = world;
        _sessions = [.. Enumerable.Range(0, 3 * StructureSession.Keys.Length)
            .Select(one => new StructureSession(world, _updates, one, durationTicks))];
    }

    public bool IsOver => Array.TrueForAll(_sessions, static session => session.IsOver);

    public void Start() => Array.ForEach(_sessions, static session => session.Start());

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

    // A cluster that repairs itself needs no read.
    private void Repair(EntryKey key)
    {
        int owners = Math.Min(_world.Shape.Replicas, _world.Members.Count);
        var all = new RequestOptions(owners, owners, Mode: QuorumMode.Strict);
        if (!_world.Shape.RepairsItself)
            StructureSession.Ask(_world, _world.Members[0], key, replyTo => new GatewayGetRequest(key, all, replyTo), static _ => { });
        _world.RunUntil(static () => false, _world.Now + (2 * TimeSpan.TicksPerSecond));
    }
}
