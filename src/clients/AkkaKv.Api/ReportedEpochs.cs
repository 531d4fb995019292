namespace AkkaKv.Api;

/// <summary>The rule for an epoch that a member reports of itself.</summary>
/// <remarks>
/// A faulty member may report any epoch, and one far ahead would satisfy every later wait as well. So a report counts only near an epoch
/// that this node knows. If it is true, this node adopts that configuration soon, and the report counts then.
/// </remarks>
internal static class ReportedEpochs
{
    /// <summary>The default of the epochs by which a peer's configuration may be ahead without confirmation by other members.</summary>
    public const int UnconfirmedMax = 16;

    /// <summary>True when the report is not too far ahead.</summary>
    /// <param name="reported">The epoch of the member.</param>
    /// <param name="known">The epoch of this node.</param>
    /// <param name="aheadMax">0 where the caller needs the member's very configuration, or can wait for it.</param>
    public static bool IsCredible(long reported, long known, int aheadMax) => reported - known <= aheadMax;

    /// <summary>True when the report is credible, and shows that the member has come as far as the needed epoch.</summary>
    public static bool Reaches(long reported, long needed, long known, int aheadMax) =>
        reported >= needed && IsCredible(reported, known, aheadMax);
}
