using AkkaKv.Api;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Operators;

/// <summary>
/// One operator: reads the configuration from any node, stages a change, commits the plan that it saw, and sometimes
/// aborts it. Does not know the other operator.
/// </summary>
internal sealed class OperatorSession
{
    private readonly SimWorld _world;
    private readonly RandomSource _random;
    private readonly ChangeDraw _draw;
    private bool _stopped;
    private NodeId _asked;

    public OperatorSession(SimWorld world, SimNetwork network, int number)
    {
        _world = world;
        _random = world.Streams.Of("operator", number);
        _draw = new ChangeDraw(world, network, _random);
    }

    public void Start() => Think();

    /// <summary>Starts no further change; all members seem alive again.</summary>
    public void Stop()
    {
        _stopped = true;
        foreach (SimNode node in _world.Nodes)
            node.IsSilent = false;
    }

    private void Think() => _world.After(_random.Micros(20_000, 2_000_000), Look);

    private void Look()
    {
        if (_stopped)
            return;
        _draw.Accident();
        Ask(replyTo => new TopologyViewRequest(replyTo), answer =>
        {
            if (answer is TopologyViewResponse told && !_stopped && told.Configuration.Members.Any(member => member.Node == _asked))
                Act(told.Configuration);
            else
                Think();
        });
    }

    private void Act(ClusterConfiguration seen)
    {
        if (seen.ClusterId == 0)
            Think();
        else if (seen.Phase != TopologyPhase.Settled)
            Watch(seen);
        else if (seen.Staged.Count > 0 && _random.Chance(0.6))
            Plan();
        else if (seen.Staged.Count > 0 && _random.Chance(0.15))
            Send(replyTo => new TopologyAbortRequest([], replyTo));
        else if (seen.Staged.Count > 0 && _random.Chance(0.15))
            Send(replyTo => new TopologyStageRequest(seen.Staged[0], IsTakenBack: true, replyTo));
        else
            Stage(seen);
    }

    // Declares lost members dead, including those that only seem lost, because the others would wait for them.
    private void Watch(ClusterConfiguration seen)
    {
        _world.Deployment.StartWhoBelongs();
        if (_draw.DeadOf(seen) is { } dead)
            Send(replyTo => _random.Chance(0.5)
                ? new TopologyStageRequest(new StagedChange(ChangeKind.Leave, dead, null, IsDead: true), false, replyTo)
                : new TopologyAbortRequest([dead], replyTo));
        else if (_random.Chance(0.08))
            Send(replyTo => new TopologyAbortRequest([], replyTo));
        else
            Think();
    }

    private void Plan() => Ask(replyTo => new TopologyPlanRequest(replyTo), answer =>
    {
        if (answer is TopologyPlanResponse { Plan: { } plan } && !_draw.IsSomebodyRotten)
            _world.After(_random.Micros(1_000, 500_000), () => Send(replyTo => new TopologyCommitRequest(plan.Epoch, replyTo)));
        else
            Think();
    });

    private void Stage(ClusterConfiguration seen)
    {
        _draw.Retire(seen);
        if (_draw.Next(seen) is { } change)
            _world.After(
                _random.Micros(1_000, 200_000), () => Send(replyTo => new TopologyStageRequest(change, IsTakenBack: false, replyTo)));
        else
            Think();
    }

    private void Send(Func<Address, Message> order)
    {
        if (_stopped)
            return;
        Ask(order, answer =>
        {
            if (answer is TopologyChangeResponse { IsDone: true })
                _world.Counts.Add(RunCount.ConfirmedOrders);
            Think();
        });
    }

    private void Ask(Func<Address, Message> question, Action<Message?> answered)
    {
        SimNode[] running = [.. _world.Deployed.Where(static node => node.IsUp)];
        if (running.Length == 0)
            Think();
        else
            AskOne(running[_random.Next(running.Length)], question, answered);
    }

    private void AskOne(SimNode node, Func<Address, Message> question, Action<Message?> answered)
    {
        _asked = node.Id;
        _world.Calls.Ask(node, question, answered);
    }
}
