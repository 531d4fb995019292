using System.Runtime.CompilerServices;
using AkkaKv.Core.Raft;
using AkkaKv.Simulation.Raft;
using AkkaKv.Simulation.Seeds;

namespace AkkaKv.Simulation.Tests.Mutants;

/// <summary>Each breaks a rule for a log that loses most disks, most voters, or the source of a snapshot.</summary>
internal static class LogLossMutants
{
    public static LogMutant[] All =>
    [
        Of("estimates no term after most disks are lost", LogPromise.OneLeader, LoseBothDisksOfTerm,
            static host => EstimateOf(host.Member) = static () => 0),
        Of("needs only the reachable survivors of a dead majority", LogPromise.SameEntries, SeparateTwoSurvivorsOfFive, static host =>
        {
            if (StateOf(host.Member) is { Options.HasDeadMajority: true } state)
                host.Member.OnDead(state.Options.VoterMask & ~state.Reachable);
        }),
        Of("replaces its log before the snapshot is complete", LogPromise.FreshReads, KillLeaderDuringSnapshot, static host =>
        {
            if (CopyOf(FollowerOf(host.Member)) is { } copy)
                host.Post(() => host.Member.OnSnapshotCopied(copy, isComplete: true));
        }),
        Of("gives up its vote during a snapshot", LogPromise.Convergence, KillLeaderDuringSnapshot, static host =>
        {
            if (CopyOf(FollowerOf(host.Member)) is not null && !host.Member.IsRecovering)
                StateOf(host.Member).BeginRecovery();
        }),
    ];

    private static LogMutant Of(string name, LogPromise breaks, Action<LogDrill> drill, Action<LogHost> afterPass) =>
        new(name, breaks, Seed: 1, new() { AfterPass = (_, host) => afterPass(host) }) { Drill = drill };

    /// <summary>Two voters begin a term of which the third hears nothing, and lose their disks before that term commits.</summary>
    private static void LoseBothDisksOfTerm(LogDrill drill)
    {
        (LogWorld world, LogNode old, LogNode next, LogNode survivor) = (drill.World, drill.Leader, drill.Followers[0], drill.Followers[1]);
        survivor.Stop(survivor.Disk.Written);
        world.Network.Latency = static (_, _) => Ticks.Second / 50;
        HandOver(drill, next);
        world.Faults.LoseDisk(old, keptRecords: 0);
        world.Faults.LoseDisk(next, keptRecords: 0);
        world.RunFor(Ticks.Second);

        // The survivor has every committed entry, so all promises still hold.
        world.Checker.HasLostCopies = false;
        Array.ForEach(world.Nodes, static node => node.Start());
        drill.Write(survivor);
    }

    /// <summary>Three voters of five are declared dead. Only one survivor has the last write, and the other cannot reach it.</summary>
    private static void SeparateTwoSurvivorsOfFive(LogDrill ofThree)
    {
        var drill = new LogDrill(ofThree.World.Scenario.Seed, nodes: 5, ofThree.World.Mutation);
        (LogNode holder, LogNode behind) = (drill.Followers[0], drill.Followers[1]);
        LogNode[] dead = [drill.Leader, .. drill.Followers[2..]];
        Array.ForEach([holder, .. dead], other => drill.Cut(behind, other, 5 * Ticks.Second));
        drill.Write(drill.Leader);
        drill.World.RunFor(Ticks.Second);
        Array.ForEach(dead, static node => node.Stop(node.Disk.Written));

        // The holder pauses, so that the other survivor would be the first to lead.
        holder.PausedUntil = drill.World.Now + (3 * Ticks.Second);
        foreach (LogHost host in holder.Hosts.Concat(behind.Hosts))
            host.Post(() => host.Member.OnDead(host.RanksOf(~((1u << holder.Number) | (1u << behind.Number)))));
        drill.World.RunFor(5 * Ticks.Second);
        drill.World.Network.RefreshViews();
        drill.Write(behind);
    }

    /// <summary>The leader dies before a lagging member has copied any key. That member later leads, and answers a read.</summary>
    private static void KillLeaderDuringSnapshot(LogDrill drill)
    {
        (LogWorld world, LogNode leader, LogNode away) = (drill.World, drill.Leader, drill.Followers[0]);
        away.Stop(away.Disk.Written);
        for (int write = 0; write < 20; write++)
            drill.Write(leader);
        world.RunFor(Ticks.Second);
        leader.Disk.Compact(drill.Log);

        // The request is still on its way when the leader dies, so the copy gets no key.
        long requests = drill.CountOf(nameof(SnapshotRequest));
        world.Network.Latency = static (_, _) => Ticks.Second / 50;
        away.Start();
        world.RunUntil("the leader offers a snapshot", () => drill.CountOf(nameof(SnapshotRequest)) > requests);
        leader.Stop(leader.Disk.Written);
        world.RunUntil("the others elect a leader", () => drill.Leader is not null);
        world.RunFor(2 * Ticks.Second);
        HandOver(drill, away);
        world.Clients[away.Number].Begin(ring: 0, key: 0, writes: false);
        world.RunUntil("the read has a reply", () => world.Clients[away.Number].IsIdle);
    }

    private static void HandOver(LogDrill drill, LogNode next)
    {
        LogHost host = drill.Leader.HostOf(drill.Log)!;
        if (host.Node != next)
            host.Post(() => host.Member.Leader!.TransferTo(next.HostOf(drill.Log)!.Rank));
        drill.World.RunUntil($"node {next.Number} leads", () => drill.Leader == next);
    }

    // These rules are within one member, so no message can break them.
    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_state")]
    public static extern ref MemberState StateOf(RaftMember member);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_estimateTerm")]
    private static extern ref Func<ulong> EstimateOf(RaftMember member);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_follower")]
    private static extern ref Follower FollowerOf(RaftMember member);

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_copy")]
    private static extern ref CopySnapshot? CopyOf(Follower follower);
}
