using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping;

/// <summary>Decides which expired values may become markers.</summary>
internal static class MarkerTime
{
    /// <summary>Values that have expired by this time may; 0 for none.</summary>
    /// <param name="deadline">At least that of a request, because one that began before the expiry may still prolong the value.</param>
    public static long PassedMillis(IActorContext context, TimeSpan deadline)
    {
        long passed = context.Clock.PassedByMajority(context.WallNow, context.Now);
        return Math.Max(0, passed - (long)deadline.TotalMilliseconds);
    }
}
