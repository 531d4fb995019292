using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Aims a split of the network at the owners of one account, and uses it on both sides. Random faults rarely do that.</summary>
/// <param name="ticks">The split ends after this time.</param>
internal sealed class SplitRaces(SimWorld world, SimNetwork network, Bank bank, int number, long ticks)
{
    private readonly RandomSource _random = world.Streams.Of("split-races", number);
    private readonly List<SimNode> _minority = [];
    private long _end;

    public void Begin()
    {
        _end = world.Now + ticks;
        Account text = _random.Of<Account>([.. bank.Accounts.Where(static one => one.Kind == AccountKind.Text)]);
        Account other = _random.Of<Account>([.. bank.Accounts.Except([text])]);
        SimNode[] owners = world.CandidatesOf(text.Stored);
        if (owners is not [var leader, var successor, _, ..] || bank.Excuse is not null || !_random.Chance(0.3))
            return;
        _minority.AddRange(world.Members.Except(owners).Where(_ => _random.Chance(0.7)).Prepend(leader));

        // 1. The leader wins its term. 2. Its successor misses the entries of a transaction. 3. The leader is cut off.
        bank.Transact(leader, [(text, StepVerb.Read), (other, StepVerb.Read)], _ =>
        {
            if (world.Now >= _end)
                return;
            network.Block(network.Link(leader.Index, successor.Index), _end - world.Now);
            bank.Transact(leader, [(text, StepVerb.Read), (text, StepVerb.Append), (other, StepVerb.Append)], _ =>
            {
                if (world.Now < _end)
                    network.Cut(link => IsInMinority(link.From) != IsInMinority(link.To), _end - world.Now);
                world.After(_random.Micros(1_000, 100_000), () => UseBothSides(successor, text, other));
            });
        });
    }

    private bool IsInMinority(int node) => _minority.Contains(world.Nodes[node]);

    // 4. The successor overwrites one key, and must still find the transaction in the other. 5. The minority must not show the old state.
    private void UseBothSides(SimNode successor, Account text, Account other)
    {
        if (world.Now >= _end)
            return;
        bank.Run(successor, text, StepVerb.Set, () =>
        {
            bank.Run(successor, other, StepVerb.Read, static () => { });
            bank.Pipe(_minority[^1], [(text, StepVerb.Read), (other, StepVerb.Read)], isAtomic: true, static () => { });
            _minority.ForEach(node => bank.Run(node, text, StepVerb.Read, static () => { }));
        });
    }
}
