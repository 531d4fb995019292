using AkkaKv.Core.Intents;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Topology;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients that race transactions and single commands on a few keys, and their checks after healing.</summary>
internal sealed class TransferWorkload(SimWorld world, SimNetwork network, long durationTicks) : IWorkload
{
    public const string Whole = "a client that reads key by key sees no part of a transaction";
    public const string Unblocked = "a dead coordinator blocks no key for more than a few seconds";
    public const string Swept = "the intents and decision records of an earlier release are removed without a client";

    private const int Bursts = 6;
    private const int Sessions = 4;

    private readonly RandomSource _random = world.Streams.Of("transfers");
    private readonly Bank _bank = new(world);
    private readonly BurstSessions _sessions = new(world, durationTicks, Bursts, continueChance: 0.75, pauseMicrosMax: 10_000);
    private double _resetChance;
    private long _end;

    public Bank Bank => _bank;

    public bool IsOver => _sessions.AreOver;

    private bool CanCommit => world.Violation is null && _bank.Excuse is null && world.Members.Count > world.Ring.ReplicaCount / 2
        && world.Ring.Topology.IsFounded;

    // Clients also ask nodes that have not joined yet, or have left.
    private SimNode AnyNode => _random.Of<SimNode>([.. _random.Chance(0.1) && world.Deployed.Any() ? world.Deployed : world.Members]);

    private Account[] Shuffled => [.. _bank.Accounts.OrderBy(_ => _random.NextUInt64())];

    public void Start()
    {
        (_end, _resetChance) = (world.Now + durationTicks, _random.Of(0, 0.15, 0.4));
        for (int session = 0; session < Sessions; session++)
            _sessions.Start(_random, () => _bank.Excuse is null, Step);

        for (int burst = 1; burst < Bursts; burst++)
            world.After(burst * durationTicks / Bursts, new SplitRaces(world, network, _bank, burst, durationTicks / Bursts / 2).Begin);

        for (int burst = 0; burst < Bursts; burst++)
            world.After(((4 * burst) + 3) * durationTicks / Bursts / 4, RaceConfirmation);

        // Faults at random times would rarely meet the milliseconds of a commit.
        double faultChance = _random.Of(0, 0.005, 0.02);
        _bank.Stores = node =>
        {
            if (world.Now < _end && _random.Chance(faultChance))
                world.After(_random.Micros(1, 2_000), () => Disturb(_random.Of(node, AnyNode).Index));
        };
    }

    public void Check()
    {
        Audit(within: 60 * Second);
        string? excuse = _bank.Excuse ?? (!CanCommit ? Excuses.NoOrder : world.Shape.IsCrowded ? Excuses.Crowded : null);
        if (world.Excuses.Checks("runs with blocked clients and a dead coordinator", excuse))
        {
            AwaitRecoveries();
            new BlockedClientsDrill(world, _bank).Run();
            new DeleteDrill(world, network, _bank).Run();
            KillCoordinator();
        }

        _bank.EndOpenBookings();
        world.Counts.Add(RunCount.TransactionResults, _bank.History.Count(static one => one.CommittedAt is not null));
        world.Excuses.Checks("runs of transactions, to their end", _bank.Excuse);
        if (world.Violation is null && new TransactionChecker(_bank.History).Check() is { } broken)
            world.Fail(broken.Promise, broken.Story);
    }

    private static IEnumerable<(Account, StepVerb)> Reads(params Account[] accounts) => accounts.Select(static one => (one, StepVerb.Read));

    private IEnumerable<(Account, StepVerb)> Writes(params Account[] accounts) => accounts.Select(one => (one, WriteOf(one, _resetChance)));

    private StepVerb WriteOf(Account account, double resetChance) => !_random.Chance(resetChance) ? StepVerb.Append
        : account.Kind == AccountKind.Text ? _random.Of(StepVerb.Set, StepVerb.Set, StepVerb.Swap, StepVerb.Delete)
        : _random.Of(StepVerb.Append, StepVerb.Delete);

    private void RaceConfirmation()
    {
        if (_bank.Excuse is null && Shuffled is [var read, var written, ..])
            new ConfirmationRace(world, network, _bank, read, written).Begin(AnyNode);
    }

    private void Step(Action next)
    {
        Account[] keys = Shuffled;
        switch (_random.Next(14))
        {
            case < 6: _bank.Transact(AnyNode, TransactionOn(keys), _ => next(), retries: true); break;
            case < 9: WriteThenRead(keys[0], _random.Of(keys), next); break;
            case < 12: _bank.Pipe(AnyNode, [.. Reads(keys[.._random.Between(2, 4)])], isAtomic: true, next); break;
            case < 13: _bank.Pipe(AnyNode, [.. Writes(keys[.._random.Next(3)]), .. Reads(keys[1..3])], isAtomic: false, next); break;
            default: ReadBoth(next); break;
        }
    }

    private IEnumerable<(Account, StepVerb)> TransactionOn(Account[] keys) => _random.Next(11) switch
    {
        < 2 => [.. Reads(keys[..2]), .. Writes(keys[..2])],
        2 => [.. Reads(keys[0]), .. Writes(keys[.._random.Between(1, 2)])],
        3 => Writes(keys[.._random.Between(2, 3)]),
        4 => [.. Writes(keys[..2]), .. Reads(keys[1..3])],

        // These read keys that they do not write, so two of them can show write skew.
        5 => [.. Reads(keys[..3]), .. Writes(keys[0])],
        < 8 => [.. Reads(keys[_random.Next(3)..]), .. Writes(keys[..2])],
        _ => Reads(keys[.._random.Of(2, 4, 4)]),
    };

    // The read must find each transaction that the write has followed.
    private void WriteThenRead(Account written, Account read, Action next) =>
        _bank.Run(AnyNode, written, WriteOf(written, 2 * _resetChance), () => _bank.Run(AnyNode, read, StepVerb.Read, next));

    // A plain read does not show the entries of a stream as text.
    private static Account[] AddedTo(Booking? booking) => [.. (booking?.Steps ?? [])
        .Where(static step => step is { AddsNumber: true, Account.Kind: not AccountKind.Stream }).Select(static step => step.Account)];

    private void ReadBoth(Action done)
    {
        Booking? recent = _bank.History.FindLast(static one => AddedTo(one).Length > 1);
        Account[] pair = recent is null ? _bank.Accounts : AddedTo(recent);
        _bank.Get(AnyNode, pair[0], first => _bank.Get(AnyNode, pair[1], second =>
        {
            foreach (Booking seen in (second is null ? [] : first ?? []).Select(number => _bank.History[number - 1]))
            {
                if (_bank.IsOrdered(pair[0]) && _bank.IsOrdered(pair[1]) && MustBeIn(pair[1], seen) && !second!.Contains(seen.Number))
                    world.Fail(Whole, $"{pair[0]} had {seen}, and afterwards {pair[1]} did not");
            }

            done();
        }));
    }

    // A quorum read promises no recent value once one of its copies is lost.
    private bool MustBeIn(Account account, Booking booking) => booking.WriteOf(account) is { AddsNumber: true }
        && !_bank.History.Exists(other =>
            other != booking && !other.IsRefused && !(other.CommittedAt < booking.Invoked) && other.WriteOf(account) is { Resets: true })
        && world.Excuses.Checks(
            "plain reads after a transaction",
            _bank.Excuse ?? (RunEvidence.CopiesLost(world, account.Stored, booking.Invoked, world.Now) > 0 ? Excuses.LostCopies : null));

    // One slow link lets a commit reach some owners only; an isolation then gives its keys another leader.
    private void Disturb(int node)
    {
        long ticks = Math.Clamp(_end - world.Now, 1, _random.Micros(100_000, 3_000_000));
        if (AnyNode.Index is var peer && peer != node && _random.Chance(0.5))
            network.Block(network.Link(node, peer), ticks);
        else
            network.Cut(link => link.From == node != (link.To == node), ticks);
    }

    private void KillCoordinator()
    {
        SimNode node = _random.Of<SimNode>([.. world.Members]);
        Account[] pair = [.. Shuffled.Where(static one => one.Kind != AccountKind.Stream).Take(2)];
        bool neverRefills = !world.Shape.RepairsItself && !world.Members.All(Recoveries.IsRefilled);
        // Each owner stores the entries of two prepares and of their decisions, and two values.
        int writesLeft = _random.Between(1, 5 * world.Ring.ReplicaCount);
        _bank.Stores = _ => writesLeft--;
        _bank.Transact(node, [.. Reads(pair), (pair[0], StepVerb.Append), (pair[1], StepVerb.Append)], _ => writesLeft = 0);
        world.RunUntil(() => writesLeft <= 0, long.MaxValue);
        world.Wait(_random.Micros(1, 2_000));
        world.Crash(node, losesPower: false);

        // With fewer members than N, the clients' quorum may be all of them.
        bool sweeps = world.Shape is { Upgrades: true, FreesExpired: true, RepairsItself: true } && _random.Chance(0.3);
        if (sweeps || neverRefills || Math.Min(world.Members.Count, world.Ring.ReplicaCount) <= (world.Ring.ReplicaCount / 2) + 1)
            world.Boot(node);

        // On a directory that the voters could not admit, a node listens for a newer configuration before it serves.
        if (node.IsUp && world.Line.Newest.KnowsOther(node.Id, node.StoreId))
            world.Wait(new TopologyOptions().MemoryPatience.Ticks);
        if (sweeps)
            AwaitSweep();
        ReadBoth(static () => { });
        Audit(within: 6 * Second);
        if (!node.IsUp)
            world.Boot(node);
    }

    // Beside a node that still refills its disk, the dead one would leave no majority.
    private void AwaitRecoveries() =>
        Recoveries.AwaitMembers(world, world.Shape.RepairsItself ? Recoveries.IsRefilled : Recoveries.HasCaughtUp, secondsMax: 60);

    private void AwaitSweep()
    {
        // A clock that was ahead during the faults has made its records due later. The sweep goes by the time that a majority's clocks
        // have passed. Just after a restart, the members' own views of that time lack some of the clocks.
        SimNode[] voters = [.. world.Members];
        long now = voters.Select(static node => node.Clock.GetUtcNow().ToUnixTimeMilliseconds())
            .OrderDescending().ElementAt(voters.Length / 2);
        if (world.Persists(() => CanCommit && world.Members.SelectMany(LeftOn).Any(), 290 * Second, 10 * Second))
            world.Fail(Swept, $"still stored after five minutes: {string.Join(", ", world.Members.SelectMany(LeftOn))}");

        IEnumerable<string> LeftOn(SimNode node) =>
            node.Life!.Store.KeysOf(StoreSpace.Objects).Where(key => IsLeft(node, key)).Select(key => $"{key} on {node.Id}");

        bool IsLeft(SimNode node, StoreKey key) => SiblingSetCodec.TryDecode(node.Life!.Store.Look(key).Object, out SiblingSet set)
            && RegisterState.IntentOf(key, set) is { IsEmpty: false } intent && Intent.DueMillisOf(intent) < now + 60_000;
    }

    private void Audit(long within)
    {
        for (long deadline = world.Now + within; CanCommit; world.Wait(_random.Micros(1_000, 50_000)))
        {
            SimNode node = _random.Of<SimNode>([.. world.Members.Where(static one => one.IsUp)]);
            Booking? audit = world.Await<Booking>(done => _bank.Transact(node, Reads(Shuffled), done));
            if (world.Now > deadline && CanCommit)
                world.Fail(Unblocked, $"no read of all accounts succeeded in {within / Second} s: {_bank.LastError?.Detail}");

            // A crowded node may take fewer requests at once than there are accounts.
            if (audit?.CommittedAt is not null || world.Shape.IsCrowded)
                return;
        }
    }
}
