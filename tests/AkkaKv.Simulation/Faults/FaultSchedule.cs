using AkkaKv.Core.Kernel;
using AkkaKv.Simulation.World;

namespace AkkaKv.Simulation.Faults;

/// <summary>
/// One fault, completely determined before the run starts, so that others can be left out without changing it.
/// </summary>
/// <param name="Index">Its index in the schedule, by which it can be left out.</param>
/// <param name="At">Ticks after the fault-free start.</param>
/// <param name="Duration">Ticks; the meaning depends on the kind.</param>
/// <param name="Number">A random number for any other choice that the kind needs.</param>
internal sealed record PlannedFault(int Index, FaultKind Kind, long At, int Node, int Peer, long Duration, ulong Number);

/// <summary>Draws the faults of a seed.</summary>
internal static class FaultSchedule
{
    private const int LongMax = 2;
    private const int ForgedIndex = 100;
    private const int DatacenterIndex = 200;
    private const int ResetIndex = 300;

    public static IReadOnlyList<PlannedFault> Draw(RandomSource random, WorldShape shape, long length, IReadOnlyCollection<FaultKind> kinds)
    {
        // A seed has a theme: with every fault at all times no operation would succeed long enough to be lost.
        FaultKind[] all = [.. Enum.GetValues<FaultKind>().Where(kind => kind < FaultKind.LongPartition)];
        int themes = random.Between(2, all.Length);
        for (int i = 0; i < themes; i++)
        {
            int other = random.Between(i, all.Length - 1);
            (all[i], all[other]) = (all[other], all[i]);
        }

        // Each fault that a member notices begins the grace again.
        int count = shape.Churns ? random.Between(2, 10) : random.Between(4, 30);
        List<PlannedFault> faults = [.. OfThemes(random, shape, length, all[..themes], count)];
        if (shape.IsLong)
            faults.AddRange(OfLongAbsences(random, shape, length, count));
        if (shape.Ids is not null && kinds.Contains(FaultKind.ClockJump))
            faults.AddRange(OfCorrections(random, shape, length, count + LongMax));
        faults.AddRange(OfForgeries(random, shape, length));
        if (shape.Datacenters is not null)
            faults.AddRange(OfDatacenters(random, shape, length));
        if (shape.ChecksDirectories)
            faults.AddRange(OfDirectories(random, shape, length));
        return faults.FindAll(fault => kinds.Contains(fault.Kind));
    }

    private static int PeerOf(RandomSource random, WorldShape shape, int node) =>
        (node + 1 + random.Next(Math.Max(1, shape.Machines - 1))) % shape.Machines;

    private static IEnumerable<PlannedFault> OfThemes(RandomSource random, WorldShape shape, long length, FaultKind[] themes, int count) =>
        from index in Enumerable.Range(0, count)
        let node = random.Next(shape.Machines)
        select new PlannedFault(
            index,
            random.Of<FaultKind>(themes),
            (long)(length * random.NextDouble()),
            node,
            PeerOf(random, shape, node),
            random.Micros(2_000, 2_500_000),
            random.NextUInt64());

    // Drawn last, and with an index of its own, so that the other faults of a seed stay as they were.
    private static IEnumerable<PlannedFault> OfForgeries(RandomSource random, WorldShape shape, long length) =>
        from index in Enumerable.Range(ForgedIndex, random.Chance(0.3) ? random.Between(1, 4) : 0)
        let node = random.Next(shape.Machines)
        let peer = PeerOf(random, shape, node)
        select new PlannedFault(index, FaultKind.ForgedMessage, (long)(length * random.NextDouble()), node, peer, 0, random.NextUInt64());

    // Id generators wait for a clock that went back a little: a request must come at that time.
    // The two upper bits of the number select the size of the jump: when neither is set it is a correction.
    private static IEnumerable<PlannedFault> OfCorrections(RandomSource random, WorldShape shape, long length, int firstIndex) =>
        from index in Enumerable.Range(firstIndex, random.Between(0, 12))
        let number = random.NextUInt64() >> (random.Chance(0.8) ? 2 : 0)
        select new PlannedFault(
            index, FaultKind.ClockJump, (long)(length * random.NextDouble()), random.Next(shape.Machines), 0, 0, number);

    // 10 to 60 seconds, starting early: the affected nodes miss most of the run.
    private static IEnumerable<PlannedFault> OfLongAbsences(RandomSource random, WorldShape shape, long length, int firstIndex) =>
        Enumerable.Range(firstIndex, random.Between(1, LongMax)).Select(index => new PlannedFault(
            index,
            random.Of(FaultKind.LongPartition, FaultKind.LongPause, FaultKind.LongAbsence, FaultKind.LongWipe),
            (long)(length * 0.3 * random.NextDouble()),
            random.Next(shape.Machines),
            Peer: 0,
            random.Between(10_000, shape.Churns ? 16_000 : 60_000) * TimeSpan.TicksPerMillisecond,
            random.NextUInt64()));

    // The first two nodes are the ticket servers.
    private static IEnumerable<PlannedFault> OfDirectories(RandomSource random, WorldShape shape, long length) =>
        Enumerable.Range(ResetIndex, 2).Select(index => new PlannedFault(
            index,
            random.Of(FaultKind.Snapshot, FaultKind.Snapshot, FaultKind.Snapshot, FaultKind.Wipe),
            (long)(length * 0.3 * random.NextDouble()),
            random.Next(random.Chance(0.5) ? 2 : shape.Machines),
            Peer: 0,
            (long)(length * 0.6 * random.NextDouble()),
            Number: 0));

    private static IEnumerable<PlannedFault> OfDatacenters(RandomSource random, WorldShape shape, long length) =>
        Enumerable.Range(DatacenterIndex, random.Between(1, 3)).Select(index => new PlannedFault(
            index,
            random.Of(FaultKind.DatacenterCut, FaultKind.DatacenterCut, FaultKind.DatacenterOutage),
            (long)(length * random.NextDouble()),
            random.Next(shape.Machines),
            Peer: 0,
            (long)(length * 0.6 * random.NextDouble()),
            Number: 0));
}
