using AkkaKv.Api;
using AkkaKv.Core.Coordination;
using AkkaKv.Core.Gateway;
using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Sends a plain delete just after a transaction, to an owner that a slow link keeps behind the leader.</summary>
internal sealed class DeleteDrill(SimWorld world, SimNetwork network, Bank bank)
{
    public const string Gone = "while a majority is at hand, a plain delete removes what a transaction has written before it";

    private const long PatienceTicks = 4 * TimeSpan.TicksPerSecond;

    private readonly RandomSource _random = world.Streams.Of("delete-drill");
    private readonly Account _deleted = new(0, EntryKey.FromText(Bank.Database, "deleted"), AccountKind.Text);
    private readonly Account _kept = new(1, EntryKey.FromText(Bank.Database, "kept"), AccountKind.Text);

    public void Run()
    {
        SimNode[] owners = world.CandidatesOf(_deleted.Stored);
        if (!world.Ring.Topology.IsFounded || owners is not [var leader, _, .., var behind]
            || !owners.All(Recoveries.IsRefilled))
            return;

        // The first transaction elects the leaders.
        Transact(leader, StepVerb.Read);
        long slowUntil = world.Now + _random.Micros(20_000, 400_000);
        network.Block(network.Link(leader.Index, behind.Index), slowUntil - world.Now);
        bool isDeleted = Transact(leader, StepVerb.Set) is not null && Delete(behind);
        world.RunUntil(static () => false, Math.Max(world.Now, slowUntil) + (PatienceTicks / 8));

        BookingStep[]? read = isDeleted ? Transact(leader, StepVerb.Read) : null;
        if (world.Excuses.Checks("deletes after a transaction", read is null ? "a request failed" : null) && read![0].Found is not [])
            world.Fail(Gone, $"{behind.Id} acknowledged the delete, and a later transaction found: {read[0]}");
    }

    /// <returns>Null unless it has committed.</returns>
    private BookingStep[]? Transact(SimNode node, StepVerb verb)
    {
        BookingStep[] steps = [new(_deleted, verb, number: 1), new(_kept, verb, number: 1)];
        OperationOutcome outcome = world.Await<OperationOutcome>(done =>
            bank.Transactions.Run(node, steps, new AttemptOptions(bank.Options, node.ClusterNow), (ended, _) => done(ended)));
        return outcome == OperationOutcome.Ok ? steps : null;
    }

    private bool Delete(SimNode node) => world.Await<bool>(done => world.Calls.Ask(
        node,
        _deleted.Stored,
        to => new GatewayDeleteRequest(_deleted.Key, Context: null, bank.Options, to),
        PatienceTicks,
        reply => done(reply is PutResponse { Result.IsSuccess: true })));
}
