using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Hints;

/// <summary>Removes hints that have waited longer than their lifetime, if a lifetime is set.</summary>
/// <remarks>
/// The age of a listed hint that this process stored is measured by its monotonic clock alone, so no jump of the wall clock shortens
/// it. The age of a hint that it found in the store is the age by the wall clock when it was found, plus monotonic time since
/// then; a time in the future counts as now. So a wrong clock makes hints live longer rather than shorter, with one exception:
/// a clock that is ahead when the hint is found.
/// </remarks>
internal sealed class HintExpiry(HintOptions options, HintLedger ledger, HintTable table)
{
    // The number of hints of each target that one sweep examines, and the number that it removes.
    private const int LooksMax = 4096;
    private const int ExpiringMax = 256;

    // A scan for unlisted hints reads all records of the partition.
    private const int ScansPerLifetime = 8;

    private bool _isDue;
    private TimeSpan _nextScan;

    /// <summary>Starts the timer of the next sweep while there are hints.</summary>
    public void Schedule(IActorContext context)
    {
        if (options.Lifetime is null || _isDue || ledger.IsEmpty)
            return;
        _isDue = true;
        context.StartTimer(options.SweepPause, new HintSweep());
    }

    /// <returns>True when a scan should look for unlisted hints that are too old.</returns>
    public bool OnSweep(IActorContext context)
    {
        _isDue = false;
        var expired = new List<HintMark>();
        foreach (HintQueue queue in new List<HintQueue>(ledger.Queues))
        {
            Collect(context, queue, expired);
            ledger.Prune(queue);
        }

        foreach (HintMark mark in expired)
            Expire(context, mark.Entry.Key, new HintTarget(mark.Queue.Target, mark.KeptAtMillis), mark);
        if (context.Now < _nextScan || !ledger.Queues.Any(queue => context.Now - queue.Unlisted.Oldest >= options.Lifetime))
            return false;
        _nextScan = context.Now + (options.Lifetime!.Value / ScansPerLifetime);
        return true;
    }

    public void ExpireUnlisted(IActorContext context, StoreKey key, HintRecord record)
    {
        foreach (HintTarget target in record.Targets)
        {
            if (context.Now - ledger.StoredAt(context, key, target) >= options.Lifetime && !ledger.Lists(key, target.Node))
                Expire(context, key, target, taken: null);
        }
    }

    // Passes over the queue once, or over a part of it. Hints that are too old do not return to it.
    private void Collect(IActorContext context, HintQueue queue, List<HintMark> expired)
    {
        for (int left = Math.Min(queue.Waiting.Count, LooksMax); left > 0 && queue.TryTake(out HintMark mark); left--)
        {
            if (expired.Count < ExpiringMax && mark.AgeAt(context.Now) >= options.Lifetime)
                expired.Add(mark);
            else
                queue.Return(mark);
        }
    }

    private void Expire(IActorContext context, StoreKey key, HintTarget target, HintMark? taken) =>
        table.Change(context, new HintExpiring(key, target, (then, isRemoved) =>
        {
            if (isRemoved)
                then.Count(Counter.HintsExpired);
            taken?.Queue.Return(taken);
        }));
}
