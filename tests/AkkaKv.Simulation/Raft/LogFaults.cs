using AkkaKv.Core.Kernel;
using AkkaKv.Core.Raft;

namespace AkkaKv.Simulation.Raft;

internal enum LogFault : byte
{
    Kill,
    PowerCut,
    LostDisk,
    Pause,
    StalledDisk,
    Isolation,
    Split,
    CutLink,
    OneWayCut,
    WrongSuspicion,
    Compaction,
    Transfer,
}

/// <summary>Breaks the nodes and links of a world, far more often than they break in life.</summary>
internal sealed class LogFaults(LogWorld world)
{
    private readonly RandomSource _random = new SeedStreams(world.Scenario.Seed).Of("faults");
    private long _end;

    private LogScenario Scenario => world.Scenario;

    public void InjectUntil(long end)
    {
        _end = end;
        world.After(_random.Micros(5000, 400_000), () =>
        {
            LogNode[] leaders = [.. world.Nodes.Where(static node => node.Hosts.Exists(static host => host.Member.Leader is not null))];
            Inject(_random.Of(leaders.Length > 0 && _random.Chance(0.5) ? leaders : world.Nodes));
            if (world.Now < end)
                InjectUntil(end);
        });
    }

    /// <summary>A vote and a leader's first entry open windows of a few milliseconds, which faults at random times would miss.</summary>
    public void OnEffect(LogHost host, RaftEffect effect)
    {
        bool opensWindow = effect is SendMessage { Message: VoteRequest { IsPreVote: false } or VoteResponse { IsGranted: true } }
            || (effect is SaveEntries { Entries: [{ Kind: not EntryKind.Data }] } && host.Member.Leader is not null);
        if (opensWindow && world.Now < _end && _random.Chance(Scenario.TriggerChance * (effect is SaveEntries ? 2 : 0.25)))
            world.After(_random.Micros(20, 20_000), () => Inject(host.Node));
    }

    /// <summary>The node's disk is lost, or goes back in time. Its peers notice that, so its members start as recovering.</summary>
    public void LoseDisk(LogNode node, int keptRecords)
    {
        LogPlan[] logs = [.. Scenario.Logs.Where(log => log.Ring <= world.Ring && log.Members.Contains(node.Number))];
        bool losesCopies = Array.Exists(logs, log => log.Members.Take(log.Voters)
            .Count(voter => voter == node.Number || world.Nodes[voter].Disk.IsRecoveringIn(log)) > log.Voters / 2);
        if (losesCopies && !Scenario.IsLossy)
            return;
        world.Checker.HasLostCopies |= losesCopies;
        world.Tell($"node {node.Number} keeps only {keptRecords} records of its disk");
        node.Stop(keptRecords);
        foreach (LogPlan log in logs)
            node.Disk.Add(log, new SaveState(Ticket: 0, node.Disk.Open(log).State with { IsRecovering = true }));
        node.Disk.Keep(node.Disk.Count);
        node.Learn(world.Ring);
    }

    private void Inject(LogNode node)
    {
        if (world.Now >= _end)
            return;
        LogFault kind = _random.Of(Scenario.Faults);
        long duration = _random.Micros(Scenario.FaultMicrosMax / 100, Scenario.FaultMicrosMax);
        world.Tell($"{kind} at node {node.Number}, for {duration / TimeSpan.TicksPerMillisecond} ms");
        Begin(kind, node, duration);
        world.After(duration, () =>
        {
            Array.ForEach(world.Nodes, other => (_random.Chance(0.7) ? other : node).Start());
            node.Start();
            world.Network.RefreshViews();
        });
    }

    private void Begin(LogFault kind, LogNode node, long duration)
    {
        (uint one, uint some) = (1u << node.Number, (uint)_random.NextUInt64());
        switch (kind)
        {
            case LogFault.Kill:
                node.Stop(node.Disk.Written);
                break;
            case LogFault.PowerCut:
                foreach (LogNode cut in world.Nodes.Where(other => other == node || _random.Chance(0.3)))
                    CutPower(cut);
                break;
            case LogFault.LostDisk:
                LoseDisk(node, keptRecords: _random.Chance(0.7) ? 0 : _random.Next(node.Disk.Synced + 1));
                break;
            case LogFault.Pause:
                node.PausedUntil = world.Now + duration;
                break;
            case LogFault.StalledDisk:
                node.DiskStalledUntil = world.Now + duration;
                break;
            case LogFault.Isolation:
                Cut(one, ~one, isBothWays: true, duration);
                break;
            case LogFault.Split:
                Cut(one | some, ~(one | some), isBothWays: true, duration);
                break;
            case LogFault.CutLink:
                Cut(one, 1u << _random.Next(world.Nodes.Length), isBothWays: true, 2 * duration);
                break;
            case LogFault.OneWayCut:
                Cut(_random.Chance(0.5) ? one : (uint)_random.NextUInt64(), some, isBothWays: false, duration);
                break;
            case LogFault.WrongSuspicion:
                Array.ForEach(world.Nodes, other => other.See(other.View & ~(other == node ? some : one)));
                break;
            case LogFault.Compaction:
                node.Hosts.ForEach(host => node.Disk.Compact(host.Plan));
                break;
            default:
                node.Hosts.ForEach(Transfer);
                break;
        }
    }

    private void CutPower(LogNode node)
    {
        world.Checker.HasHadPowerCut |= Scenario.IsRelaxed;
        node.Stop(_random.Chance(0.5) ? node.Disk.Synced : _random.Between(node.Disk.Synced, node.Disk.Count));
    }

    private void Cut(uint senders, uint receivers, bool isBothWays, long duration)
    {
        world.Network.Cut(senders, receivers, duration);
        if (isBothWays)
            world.Network.Cut(receivers, senders, duration);

        // The senders may be the last to notice, so that a leader among them continues while the others elect another.
        if (_random.Chance(0.5))
            world.Network.RefreshViews();
        else if (_random.Chance(0.7))
            Array.ForEach(world.Nodes, node => node.See((receivers & (1u << node.Number)) != 0 ? node.View & ~senders : node.View));
    }

    private void Transfer(LogHost host)
    {
        int next = _random.Next(host.Plan.Voters);
        if (next != host.Rank)
            host.Post(() => host.Member.Leader?.TransferTo(next));
    }
}
