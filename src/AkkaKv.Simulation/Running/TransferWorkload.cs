using AkkaKv.Core.Holds;
using AkkaKv.Core.Kernel;
using AkkaKv.Core.Registers;
using AkkaKv.Core.Ring;
using AkkaKv.Core.Versions;
using AkkaKv.Simulation.Checkers;
using AkkaKv.Simulation.Network;
using AkkaKv.Simulation.Seeds;
using AkkaKv.Simulation.Workload;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Running;

/// <summary>Clients that move money between keys of different partitions, and their checks after healing.</summary>
internal sealed class TransferWorkload(SimWorld world, SimNetwork network, long durationTicks)
{
    public const string Whole = "a client that reads key by key sees no part of a transaction";
    public const string Unblocked = "a dead coordinator blocks no key for more than a few seconds";
    public const string Swept = "intents and decision records are removed without a client";

    private const long Second = TimeSpan.TicksPerSecond;
    private const int Bursts = 6;

    private readonly RandomSource _random = world.Streams.Of("transfers");
    private readonly Bank _bank = new(world);
    private long _end;
    private int _sessions = 4;

    public bool IsOver => _sessions == 0;

    public StrongCounts Counts => new(_bank.History.Count(static one => one.CommittedAt is not null), 1, _bank.IsIntact ? 1 : 0);

    private bool CanCommit => world.Violation is null && _bank.IsIntact && world.Members.Count > world.Ring.ReplicaCount / 2
        && world.Ring.Formats >= FormatLevel.OrderedWrites;

    private SimNode AnyNode => _random.Of<SimNode>([.. world.Members]);

    private Account[] Shuffled => [.. _bank.Accounts.OrderBy(_ => _random.NextUInt64())];

    public void Start()
    {
        _end = world.Now + durationTicks;
        for (int session = _sessions; session > 0; session--)
            Continue();

        // Faults at random times would rarely meet the milliseconds of a commit.
        _bank.Sends = verb =>
        {
            if (verb is TransactionVerb.Prepare or TransactionVerb.DecideCommit or TransactionVerb.Apply
                && world.Now < _end && _random.Chance(0.02))
                world.After(_random.Micros(1, 2_000), Isolate);
        };
    }

    public void Check()
    {
        Audit(within: 60 * Second);
        if (CanCommit && !world.Shape.IsCrowded)
            KillCoordinator();
        new TransactionChecker(world, _bank).Check();
    }

    private void Continue()
    {
        long period = durationTicks / Bursts;
        if (world.Now >= _end || !_bank.IsIntact)
            _sessions--;
        else
            world.After((_random.Chance(0.5) ? 0 : period - (world.Now % period)) + _random.Micros(10, 10_000), Step);
    }

    private void Step()
    {
        Account[] accounts = Shuffled;
        (int read, int written) = _random.Of((2, 2), (2, 2), (3, 2), (2, 1), (1, 1), (4, 0), (4, 0), (0, 0));
        if (read > 0)
            _bank.Run(AnyNode, accounts[..read], written, _ => Continue());
        else if (accounts[0] is { IsList: false, Stored.IsStrong: false })
            _bank.Deposit(AnyNode, accounts[0], Continue);
        else
            ReadBoth(_bank.History.FindLast(static one => one.Written.Length == 2)?.Written ?? accounts, Continue);
    }

    // A quorum read promises no recent value once a disk is lost.
    private void ReadBoth(Account[] pair, Action done) => _bank.Get(AnyNode, pair[0], first => _bank.Get(AnyNode, pair[1], second =>
    {
        int half = Array.Find(
            first ?? [], amount => _bank.History[Math.Abs(amount) - 1].Written.Contains(pair[1]) && second?.Contains(-amount) is false);
        if (half != 0 && world.Disks.Losses.Count == 0 && !world.Shape.Changes && _bank.IsIntact)
            world.Fail(Whole, $"{pair[0]} had the amount {half}, and afterwards {pair[1]} did not");
        done();
    }));

    private void Isolate()
    {
        int node = AnyNode.Index;
        network.Cut(link => link.From == node != (link.To == node), Math.Clamp(_end - world.Now, 1, _random.Micros(100_000, 3_000_000)));
    }

    private void KillCoordinator()
    {
        AwaitRecoveries();
        (SimNode node, Account[] pair, bool isDue) = (AnyNode, Shuffled[..2], false);
        FinishStops(victim: node);
        bool neverRefills = !world.Shape.RepairsItself && !world.Members.All(Recoveries.IsRefilled);
        TransactionVerb last = _random.Of(TransactionVerb.Prepare, TransactionVerb.DecideCommit, TransactionVerb.Apply);
        _bank.Sends = verb => isDue |= verb == last;
        _bank.Run(node, pair, written: 2, _ => isDue = true);
        world.RunUntil(() => isDue, long.MaxValue);
        Pause(_random.Micros(1, 2_000));
        world.Crash(node, losesPower: false);

        // With fewer members than N, the clients' quorum may be all of them.
        bool sweeps = world.Shape is { FreesExpired: true, RepairsItself: true } && _random.Chance(0.1);
        if (sweeps || neverRefills || Math.Min(world.Members.Count, world.Ring.ReplicaCount) <= (world.Ring.ReplicaCount / 2) + 1)
            world.Boot(node);
        if (sweeps)
            AwaitSweep();
        ReadBoth(pair, static () => { });
        Audit(within: 6 * Second);
        if (!node.IsUp)
            world.Boot(node);
    }

    // Beside a node that still refills its disk, the dead one would leave no majority.
    private void AwaitRecoveries() =>
        Recoveries.AwaitMembers(world, world.Shape.RepairsItself ? Recoveries.IsRefilled : Recoveries.HasCaughtUp, secondsMax: 60);

    // A real drain ends with its process. If all remaining owners of a register kept draining, each step would take half a second.
    private void FinishStops(SimNode victim)
    {
        foreach (Account account in _bank.Accounts.Where(static one => one.Stored.IsStrong))
        {
            SimNode[] remaining = [.. world.Ring.OwnersOf(world.Ring.PartitionOf(account.Stored))
                .Select(owner => world.Nodes[SimNode.IndexOf(owner)]).Where(owner => owner != victim)];
            if (!Array.TrueForAll(remaining, static owner => owner.Life is { DelaysOffers: true }))
                continue;
            foreach (SimNode owner in remaining)
            {
                world.Crash(owner, losesPower: false);
                world.Boot(owner);
                Pause(Second);
                AwaitRecoveries();
            }
        }
    }

    private void AwaitSweep()
    {
        // A clock that was ahead during the faults has made its records due later. The sweep goes by the time that a majority's clocks
        // have passed. Just after a restart, the members' own views of that time lack some of the clocks.
        long now = world.Members.Select(static node => node.Clock.GetUtcNow().ToUnixTimeMilliseconds())
            .OrderDescending().ElementAt(world.Members.Count / 2);
        for (int tries = 1; CanCommit && world.Members.Any(HasOne); tries++)
        {
            if (tries == 30)
                world.Fail(Swept, "one is still stored after five minutes");
            Pause(10 * Second);
        }

        bool HasOne(SimNode node) => node.Life!.Store.KeysOf(StoreSpace.Objects).Any(key => IsLeft(node, key));

        bool IsLeft(SimNode node, StoreKey key) => SiblingSetCodec.TryDecode(node.Life!.Store.Look(key).Object, out SiblingSet set)
            && RegisterState.IntentOf(key, set) is { IsEmpty: false } intent && Intent.DueMillisOf(intent) < now + 60_000;
    }

    private void Audit(long within)
    {
        for (long deadline = world.Now + within; CanCommit; Pause(_random.Micros(1_000, 50_000)))
        {
            Booking? audit = null;
            _bank.Run(_random.Of<SimNode>([.. world.Members.Where(static node => node.IsUp)]), Shuffled, written: 0, done => audit = done);
            world.RunUntil(() => audit is not null, long.MaxValue);
            if (world.Now > deadline && CanCommit)
                world.Fail(Unblocked, $"no read of all accounts succeeded in {within / Second} s: {_bank.LastError?.Detail}");

            // A crowded node may take fewer requests at once than there are accounts.
            if (audit?.CommittedAt is not null || world.Shape.IsCrowded)
                return;
        }
    }

    private void Pause(long ticks) => world.RunUntil(static () => false, world.Now + ticks);
}
