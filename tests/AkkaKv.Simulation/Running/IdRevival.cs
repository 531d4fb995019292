using AkkaKv.Core.Ids;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Topology;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>
/// At the end, in the healed cluster, ids must be issued again. A clock that was an hour ahead and was corrected costs
/// an hour, by design, and so does a worker number whose previous lease has not ended; that time is skipped by setting
/// every clock to the latest of these times.
/// </summary>
internal sealed class IdRevival(SimWorld world)
{
    public const string Promise = "after healing, unique ids are issued again within bounded time";

    private const int SecondsMax = 30;

    private readonly RandomSource _random = world.Streams.Of("id-revival");
    private readonly SortedDictionary<int, string> _missing = [];
    private ulong _tickets;

    public void Run()
    {
        if (world.Violation is not null || world.Shape.Ids is not { } ids)
            return;
        LetTimePass();

        // With most of the directories lost no configuration can be decided, so no number is leased or confirmed: a known limit.
        if (!world.Excuses.Checks("runs that must issue ids again", CanDecide() ? null : Excuses.LostMajority))
            return;
        foreach (SimNode node in world.Members)
        {
            _missing.Add(node.Index, "it has not answered yet");
            Ask(node);
        }

        // A node that finds all numbers leased issues no ids.
        int without = ids.IsByHand ? 0 : Math.Max(0, _missing.Count - ids.Layout.WorkerMax - 1);
        if (!world.RunUntil(() => MembersMissing() <= without, world.Now + (SecondsMax * Second)))
            world.Fail(Promise,
                $"{SecondsMax} s after the clocks were right, " +
                $"{string.Join("; ", _missing.Select(pair => $"{SimNode.NameOf(pair.Key)} made none: {pair.Value}"))}");
    }

    private bool CanDecide()
    {
        ClusterConfiguration newest = world.Line.Newest;
        int remember = newest.Members.Count(
            member => world.Members.Any(node => node.Id == member.Node && node.StoreId == member.StoreId));
        return newest.ClusterId == 0 || remember > newest.Members.Count / 2;
    }

    // A change that was decided without any node having learned of it may begin only now: a node that leaves by it
    // issues no more ids.
    private int MembersMissing() => _missing.Count(pair => world.Members.Contains(world.Nodes[pair.Key]));

    private void LetTimePass()
    {
        long latest = Math.Max(
            world.Shape.Ids!.Layout.EpochUnixMillis, world.Nodes.Max(static node => node.Clock.GetUtcNow().ToUnixTimeMilliseconds()));
        foreach (SimNode node in world.Members)
            latest = Math.Max(latest, node.Life is { } life ? IdChecker.MarkOf(life.Store) : 0);
        latest = world.Members.Aggregate(latest, static (max, node) => Math.Max(max, Recoveries.DirectoryOf(node)?.IdFloorMillis ?? 0));
        bool allEnd = _random.Chance(0.3);
        foreach (WorkerLease lease in world.Line.Newest.Workers?.Leases ?? [])
        {
            bool isHeld = world.Members.Any(member => lease.IsOf(member.Id, member.StoreId));
            latest = Math.Max(latest, isHeld && !allEnd ? lease.FromMillis : lease.IsByHand ? 0 : lease.UntilMillis);
        }

        foreach (SimNode node in world.Nodes)
            node.Clock.Jump((latest - node.Clock.GetUtcNow().ToUnixTimeMilliseconds()) * TimeSpan.TicksPerMillisecond);
    }

    private void Ask(SimNode node) => IdSession.Ask(world, node, IdAddresses.Snowflake(node.Id), 1, ++_tickets, told =>
    {
        if (told is { Refusal: null })
        {
            _missing.Remove(node.Index);
            return;
        }

        _missing[node.Index] = told?.Refusal?.Detail ?? "it does not answer";
        world.After(Second / 5, () => Ask(node));
    });
}
