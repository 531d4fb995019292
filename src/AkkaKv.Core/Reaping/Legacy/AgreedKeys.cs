using System.Runtime.InteropServices;
using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Reaping.Legacy;

/// <summary>Dead keys on which all members have agreed once, with the time of that agreement.</summary>
/// <remarks>
/// Why a second agreement after the grace period makes it safe to remove a key:
/// 1. At the first agreement every member held the tombstone or nothing, and no member held a hint of the key. So an older
///    value could only exist in a message in flight or in the memory of a coordinator that had read it before.
/// 2. Coordinators end at their deadline. Messages older than the grace period have arrived or are lost, unless a process
///    slept or a connection was stuck for all that time.
/// 3. In that case some member would have considered it unreachable. The views of all members are compared, and a changed
///    view restarts the grace period. The same applies to a member that was restarted, wiped or replaced.
/// 4. At the second agreement every member holds the same as at the first. No older value arrived, and none can arrive.
/// Only monotonic time is used, so no wall clock can shorten the grace period.
/// </remarks>
internal sealed class AgreedKeys(TimeSpan grace, int keysMax)
{
    private Dictionary<ulong, Agreement> _agreed = [];
    private Dictionary<ulong, Agreement> _found = [];

    /// <summary>A hash over the views of all members.</summary>
    public static ulong ViewsOf(ReapRound round) =>
        round.Responses.Aggregate(0UL, static (all, one) => StableHash.Of(BitConverter.GetBytes(one.View), all));

    /// <summary>Records that a sweep found the key. True while its grace period is running: the members need not be asked.</summary>
    public bool IsWaiting(DeadKey key, TimeSpan now, TimeSpan? shortGrace = null)
    {
        if (!_agreed.TryGetValue(IdOf(key), out Agreement agreed) || now - agreed.Since >= (shortGrace ?? grace))
            return false;
        _found[IdOf(key)] = agreed;
        return true;
    }

    /// <summary>Records that all members agreed on the key, with these views.</summary>
    /// <returns>True when they also agreed before the grace period, with the same version and views: the key may be removed.</returns>
    public bool Confirm(DeadKey key, ulong views, TimeSpan now, TimeSpan? shortGrace = null)
    {
        if (_agreed.TryGetValue(IdOf(key), out Agreement agreed) && agreed.Views == views)
            return now - agreed.Since >= (shortGrace ?? grace);
        if (_found.Count < keysMax)
            _found[IdOf(key)] = new Agreement(views, now);
        return false;
    }

    public void Clear()
    {
        _agreed.Clear();
        _found.Clear();
    }

    /// <summary>Ends a sweep. Keys that it did not find or confirm start again with a first agreement.</summary>
    public void EndSweep()
    {
        _agreed = _found;
        _found = [];
    }

    // The keys themselves would take as much memory as they do in the index.
    private static ulong IdOf(DeadKey key) => StableHash.Of(key.Key.Bytes.Span, key.Version);

    [StructLayout(LayoutKind.Auto)]
    private readonly record struct Agreement(ulong Views, TimeSpan Since);
}
