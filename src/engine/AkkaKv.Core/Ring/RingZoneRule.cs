namespace AkkaKv.Core.Ring;

/// <summary>
/// Decides which members may join a partition's owners so that its zones stay as even as possible: each zone has its base
/// or one more, and at most <paramref name="extras"/> zones have one more.
/// </summary>
internal sealed class RingZoneRule(int[] zoneOf, int[] zoneBase, int extras)
{
    /// <summary>The rule for a single rank: every member is allowed.</summary>
    public static RingZoneRule Free(int members) => new(new int[members], [1], 0);

    /// <summary>
    /// Whether the member may join the owners. The owner at rank <paramref name="leaving"/> is not counted; −1 counts all.
    /// </summary>
    public bool Allows(ReadOnlySpan<int> owners, int leaving, int member)
    {
        int zone = zoneOf[member];
        int inZone = Count(owners, leaving, zone);
        if (inZone < zoneBase[zone])
            return true;
        return inZone == zoneBase[zone] && extras > 0 && ExtrasUsed(owners, leaving) < extras;
    }

    private int Count(ReadOnlySpan<int> owners, int leaving, int zone)
    {
        int count = 0;
        for (int rank = 0; rank < owners.Length; rank++)
            count += rank != leaving && zoneOf[owners[rank]] == zone ? 1 : 0;
        return count;
    }

    // An owner is its zone's extra one when the owners before it already fill the zone's base.
    private int ExtrasUsed(ReadOnlySpan<int> owners, int leaving)
    {
        int used = 0;
        for (int rank = 0; rank < owners.Length; rank++)
        {
            if (rank == leaving)
                continue;
            int zone = zoneOf[owners[rank]];
            int skip = leaving < rank ? leaving : -1;
            used += Count(owners[..rank], skip, zone) >= zoneBase[zone] ? 1 : 0;
        }

        return used;
    }
}
