using AkkaKv.Api;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Raises the floors of a cluster that is in use, as a restore does, while nodes crash.</summary>
internal sealed class FloorDrill(ulong seed, WorldSeams seams)
{
    public const string Promise = "once the members have confirmed a floor, every new version lies above it";

    private const int TriesMax = 100;
    private const byte Raises = 3;

    private readonly DrillCluster _cluster = new(
        seed, 3 + (int)(seed % 3), static shape => shape with { Formats = FormatScenario.Newest }, seams);

    public Violation? Run()
    {
        _cluster.CrashChance = 0.25;
        for (byte raise = 1; raise <= Raises; raise++)
        {
            (var floors, long epoch) = (new NumberFloors(raise * 100_000UL, 0, 0), 0);
            Repeat("the decision", () => (epoch = Raise(floors)) > 0);
            Repeat("the confirmation", () => HaveAllEntered(epoch));

            // The last key is new, and the others have rounds below the floor.
            foreach (int key in Enumerable.Range(0, raise + 1))
                Repeat("a write", () => TryWrite((byte)key, floors));
        }

        return _cluster.World.Violation;
    }

    private long Raise(NumberFloors floors) => _cluster.Ask(replyTo => new RaiseFloorsRequest(floors, replyTo), ActorRole.Topology)
        is TopologyChangeResponse { IsDone: true } done ? done.Epoch : 0;

    private bool HaveAllEntered(long epoch) =>
        _cluster.Ask(static replyTo => new TopologyViewRequest(replyTo), ActorRole.Topology) is TopologyViewResponse view
        && view.Members.Count(member => member.EnteredEpoch >= epoch) == view.Configuration.Members.Count;

    private bool TryWrite(byte key, NumberFloors floors)
    {
        var put = new StrongRequest("strong:floors", [new StrongStep(StepKind.Put, new[] { key })]);
        if (_cluster.Ask(replyTo => new GatewayStrongRequest(put, replyTo)) is not RegisterResponse { Result.ValueOrDefault: { } written })
            return false;
        if (RegisterState.RoundOf((ulong)written.Steps[0].Version) <= floors.Round)
            _cluster.World.Fail(Promise, $"key {key} got version {written.Steps[0].Version} under the floor of round {floors.Round}");
        return true;
    }

    private void Repeat(string step, Func<bool> succeeds)
    {
        for (int tries = 1; _cluster.World.Violation is null && !succeeds(); tries++)
        {
            if (tries == TriesMax)
                _cluster.World.Fail(Promise, $"{step} failed {TriesMax} times");
            _cluster.StartAll();
        }
    }
}
