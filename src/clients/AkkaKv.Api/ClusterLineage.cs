namespace AkkaKv.Api;

/// <summary>Relates the ids of a cluster before and after it was founded again. See ADR 90.</summary>
/// <remarks>The low 40 bits stay, the high 8 bits count up and wrap, and the 16 between tell competing plans apart.</remarks>
internal static class ClusterLineage
{
    private const int KeptBits = 40;
    private const int CountShift = 56;
    private const ulong KeptMask = (1UL << KeptBits) - 1;

    public static ulong Next(ulong id, ulong planHash) =>
        (((id >> CountShift) + 1) << CountShift) | ((planHash & ushort.MaxValue) << KeptBits) | (id & KeptMask);

    public static bool Succeeds(ulong later, ulong earlier) => later != 0 && earlier != 0 && ((later ^ earlier) & KeptMask) == 0
        && unchecked((sbyte)((later >> CountShift) - (earlier >> CountShift))) > 0;

    /// <summary>The hexadecimal digits of an id that all its successors have too.</summary>
    public static string? Of(string? id) => id is { Length: 16 } ? id[^(KeptBits / 4)..] : id;
}
