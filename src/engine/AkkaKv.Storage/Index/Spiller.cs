using AkkaKv.Storage.Backlog;

namespace AkkaKv.Storage.Index;

/// <summary>Moves the waiting entries of one index to its backlog: the old ones, and any while they take too much memory.</summary>
/// <param name="spill">Moves an entry unless it must stay, and drops what else refers to its number.</param>
internal sealed class Spiller(KeyIndex index, BacklogTable backlog, TimeSpan delay, long bytesMax, Action<int> spill)
{
    // Frequent passes move few keys each, so no request waits long.
    private const int PassesPerDelay = 16;

    // A request passes several turns of the event loop, and should meet at most one merge.
    private static readonly TimeSpan StepPause = TimeSpan.FromMilliseconds(10);

    private TimeSpan _nextStep;
    private TimeSpan _nextPass;
    private int _hand;
    private int _left;

    public BacklogTable Backlog => backlog;

    /// <param name="steps">The most entries that it moves, or groups of entries that it passes.</param>
    /// <param name="bytesWanted">A bound of the waiting entries that may be lower than the usual one.</param>
    public void Run(int steps, long bytesWanted)
    {
        if (index.WaitingBytes == 0 && backlog is { Fault: null, File.Length: 0 })
            return;
        TimeSpan now = index.Clock.Elapsed;
        if (now >= _nextStep)
        {
            _nextStep = now + StepPause;
            backlog.Step();
        }

        if (now >= _nextPass)
        {
            (_nextPass, _left) = (now + (delay / PassesPerDelay), index.Waiting.End);
            backlog.Retry();
        }

        // The first reads after an opening are those of repairs, so its keys wait as long as others.
        uint latest = index.Clock.Before(delay);
        _left = now < delay ? 0 : _left;
        long bound = Math.Min(bytesMax, bytesWanted);
        for (; steps > 0 && backlog.Fault is null && (_left > 0 || index.WaitingBytes > bound); steps--)
            MoveNext(index.WaitingBytes > bound ? uint.MaxValue : latest);
    }

    /// <summary>For an opening, which must not hold all waiting entries at once.</summary>
    public void OnLoaded(int number)
    {
        if (index.WaitingBytes > bytesMax && backlog.Fault is null && index.Waiting[number] != 0)
            index.TrySpill(number);
    }

    private void MoveNext(uint latest)
    {
        int number = index.Waiting.NextInGroup(_hand, latest);
        if (number >= 0)
            spill(number);
        int next = number >= 0 ? number + 1 : ((_hand / WaitingTimes.GroupEntries) + 1) * WaitingTimes.GroupEntries;
        (_left, _hand) = (Math.Max(0, _left - (next - _hand)), next % index.Waiting.End);
    }
}
