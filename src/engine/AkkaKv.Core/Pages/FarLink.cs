using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Pages;

/// <summary>Keeps the pages that the replicas of one event loop fetch from other datacenters, for repairs, below a rate.</summary>
/// <param name="bytesPerSecondMax">0 for no limit.</param>
internal sealed class FarLink(long bytesPerSecondMax)
{
    // A fetch pauses after a response, so each one can exceed the rate by one response.
    private const int FetchesMax = 16;

    // The snapshot at the source must outlast a pause. A debt that remains delays the next fetches.
    private static readonly TimeSpan PauseMax = TimeSpan.FromSeconds(10);

    private readonly Bandwidth _bandwidth = new(bytesPerSecondMax);
    private int _fetches;

    public bool IsLimited => bytesPerSecondMax > 0;

    /// <summary>With larger responses, the pauses of all fetches together could exceed their bound.</summary>
    public int ResponseBytesMax => (int)Math.Clamp(bytesPerSecondMax / 4, 1 << 10, int.MaxValue);

    public bool MayBegin(TimeSpan now) => _fetches < FetchesMax && _bandwidth.DelayAt(now) == TimeSpan.Zero;

    public void Begin() => _fetches++;

    public void End()
    {
        Invariant.Require(_fetches > 0, "only a fetch that has begun ends", _fetches);
        _fetches--;
    }

    /// <summary>Counts a response, and returns the pause before its fetch may ask again.</summary>
    public TimeSpan PauseAfter(TimeSpan now, int bytes)
    {
        _bandwidth.Add(now, bytes);
        return _bandwidth.DelayAt(now) < PauseMax ? _bandwidth.DelayAt(now) : PauseMax;
    }
}
