using AkkaKv.Core.Kernel;
using AkkaKv.Core.Leaders;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Aims a write and a read between the confirmation of a transaction in one group, and its commit in another.</summary>
/// <remarks>
/// 1. A transaction reads one account, and writes another.
/// 2. The first group confirms it, and the link to the leader of the second becomes slow.
/// 3. A client writes the first account, and so follows the transaction. Its read of the second account must find the transaction.
/// </remarks>
internal sealed class ConfirmationRace(SimWorld world, SimNetwork network, Bank bank, Account read, Account written) : IWorldObserver
{
    private const long DelayTicks = 200 * TimeSpan.TicksPerMillisecond;

    // Null unless the race waits for the confirmation.
    private SimNode? _origin;

    // The transaction, and the node that holds its written key; null before that hold.
    private (ulong Transaction, NodeId Leader)? _hold;

    public void Begin(SimNode origin)
    {
        _origin = origin;
        world.Observers.Add(this);
        bank.Transact(origin, [(read, StepVerb.Read), (written, StepVerb.Append)], _ => _origin = null);
    }

    public void MessageSent(NodeLifecycle process, Address from, Address to, Message message, int operation)
    {
        if (process.Node != _origin || message is not LeaderRequests batch)
            return;
        foreach (LeaderRequest request in batch.Requests)
        {
            if (request.Task is HoldTask hold && to.Node != from.Node && Array.Exists(hold.Steps, step => step.Key.Equals(written.Stored)))
                _hold = (hold.Transaction.Number, to.Node);
            else if (request.Task is CommitTask commit && _hold is var (number, leader) && commit.Transaction.Number == number)
                Race(process.Node, world.NodeOf(leader));
        }
    }

    private void Race(SimNode origin, SimNode leader)
    {
        (_origin, _hold) = (null, null);
        network.Block(network.Link(origin.Index, leader.Index), DelayTicks);
        world.After(1, () => bank.Run(leader, read, StepVerb.Append, () => bank.Run(leader, written, StepVerb.Read, static () => { })));
    }
}
