using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Ring;

/// <summary>
/// How many slots (a partition has N of them) each member should own, and how many it may own at most: in proportion to its
/// weight, as far as distinct owners and distinct zones allow.
/// </summary>
/// <remarks>
/// Invariants: in every partition zone z has ZoneBase[z] owners, or one more; exactly <see cref="ZoneExtras"/> zones have
/// one more; that sums to N and is as even as the sizes of the zones allow. Targets sum to Q × N. No target exceeds Q.
/// </remarks>
internal sealed class RingShares
{
    /// <summary>
    /// The hottest member owns at most its target ÷ this. The documented bound is 0.95; the margin covers uneven zones and
    /// rounding.
    /// </summary>
    public const double Evenness = 0.96;

    // If the caps summed to exactly the number of slots, the last pairs could only be matched by TryRelieve.
    private const double RoomForMatching = 1.01;

    private const int BisectionSteps = 200;
    private readonly RingMember[] _members;
    private readonly int _partitions;

    public RingShares(RingMember[] members, int partitions, int owners)
    {
        _members = members;
        _partitions = partitions;
        List<string> zones = [.. members.Select(static member => member.Zone).Distinct(StringComparer.Ordinal)];
        ZoneOf = Array.ConvertAll(members, member => zones.IndexOf(member.Zone));
        ZoneBase = new int[zones.Count];
        ZoneExtras = SpreadOverZones(owners);
        Targets = new double[members.Length];
        Rates = new double[members.Length];
        Caps = new int[members.Length];
        SetTargets(owners);
        SetCaps();
    }

    /// <summary>The zone of each member. Zones are numbered in the order of their first member.</summary>
    public int[] ZoneOf { get; }

    /// <summary>The minimum number of owners that each zone has in every partition.</summary>
    public int[] ZoneBase { get; }

    /// <summary>The number of zones with one owner more than their base, in every partition.</summary>
    public int ZoneExtras { get; }

    /// <summary>The number of slots that each member should own.</summary>
    public double[] Targets { get; }

    /// <summary>The maximum number of slots that each member may own.</summary>
    public int[] Caps { get; }

    /// <summary>The rates of the members' scores, chosen so that the draw meets the targets on average.</summary>
    public double[] Rates { get; }

    /// <summary>The maximum number of partitions of which a member may be the first owner.</summary>
    public int PrimaryCapOf(int member, int owners) => RoundedCap(Targets[member] / owners, Targets[member] / owners / Evenness);

    // Raises all zones by one at a time, none above its number of members, until another step would exceed N.
    private int SpreadOverZones(int owners)
    {
        var sizes = new int[ZoneBase.Length];
        foreach (int zone in ZoneOf)
            sizes[zone]++;
        for (int left = owners; ;)
        {
            int open = 0;
            for (int zone = 0; zone < sizes.Length; zone++)
                open += sizes[zone] > ZoneBase[zone] ? 1 : 0;
            if (left == 0 || left < open)
                return left;
            for (int zone = 0; zone < sizes.Length; zone++)
                ZoneBase[zone] += sizes[zone] > ZoneBase[zone] ? 1 : 0;
            left -= open;
        }
    }

    private void SetTargets(int owners)
    {
        var membersOf = new List<int>[ZoneBase.Length];
        for (int zone = 0; zone < membersOf.Length; zone++)
            membersOf[zone] = [];
        for (int i = 0; i < _members.Length; i++)
            membersOf[ZoneOf[i]].Add(i);
        double level = Bisect((double)_partitions * owners, at => membersOf.Index().Sum(zone => ZoneSlots(zone.Index, zone.Item, at)));
        for (int zone = 0; zone < membersOf.Length; zone++)
            SetZoneTargets(zone, membersOf[zone], ZoneSlots(zone, membersOf[zone], level));
    }

    // Caps are relative to the targets, which include the effect of zones: a zone that must own more than its weight gets the
    // room for it, and a change in another zone does not move its caps.
    private void SetCaps()
    {
        for (int i = 0; i < _members.Length; i++)
            Caps[i] = Math.Min(_partitions, RoundedCap(Targets[i] * RoomForMatching, Targets[i] / Evenness));
    }

    // The limit, but at least enough.
    private static int RoundedCap(double enough, double limit)
    {
        const double rounding = 1e-6;
        return (int)Math.Max(Math.Ceiling(enough - rounding), Math.Floor(limit + rounding));
    }

    private void SetZoneTargets(int zone, List<int> members, double slots)
    {
        double level = Bisect(slots, level => Poured(members, level));
        int most = ZoneBase[zone] + (ZoneExtras > 0 ? 1 : 0);
        foreach (int member in members)
        {
            double target = Math.Min(_partitions, level * _members[member].Weight);
            Targets[member] = target;
            Rates[member] = RateOf(target / _partitions, slots / _partitions, most);
        }
    }

    // A zone that is in every partition: its members compete only with each other, in proportion to their targets. A zone that
    // is in nearly every partition competes as a whole. Otherwise a member's rate depends on its own target only, so that a
    // join in its zone does not give it slots that the new member is about to take.
    private double RateOf(double ofMember, double ofZone, int most)
    {
        const double nearlyEvery = 0.8;
        if (most > 1 || ofZone < nearlyEvery)
            return RingScores.RateOf(ofMember);
        return ZoneExtras == 0 ? ofMember : RingScores.RateOf(ofZone) * ofMember / ofZone;
    }

    // Weighted shares at a level, clamped to the zone's minimum and maximum.
    private double ZoneSlots(int zone, List<int> members, double level)
    {
        int most = Math.Min(members.Count, ZoneBase[zone] + (ZoneExtras > 0 ? 1 : 0));
        return Math.Clamp(Poured(members, level), (double)_partitions * ZoneBase[zone], (double)_partitions * most);
    }

    private double Poured(List<int> members, double level)
    {
        double sum = 0;
        foreach (int member in members)
            sum += Math.Min(_partitions, level * _members[member].Weight);
        return sum;
    }

    // The smallest level at which the rising function reaches the sum. 200 halvings reach the last bit of a double.
    private double Bisect(double sum, Func<double, double> rising)
    {
        double low = 0;
        double high = _partitions / RingMember.WeightMin;
        for (int step = 0; step < BisectionSteps; step++)
        {
            double middle = (low + high) * 0.5;
            if (rising(middle) < sum)
                low = middle;
            else
                high = middle;
        }

        return high;
    }
}
