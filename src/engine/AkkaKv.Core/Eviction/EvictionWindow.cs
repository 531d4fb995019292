using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Eviction;

/// <summary>The deletes under way for one rank. Each rank has its own, so that a lost leader does not stop the others.</summary>
internal sealed class EvictionWindow
{
    // Evictions compete with the writes in flight, so these must not outnumber them.
    private const int KeysMax = 4096;

    // Without a majority each delete is refused at once, and its key loses its place in the order.
    private static readonly TimeSpan FailurePause = TimeSpan.FromMilliseconds(250);

    private TimeSpan _pausedUntil;

    public TrackedSize UnderWay { get; private set; }

    public bool IsFull => UnderWay.Keys >= KeysMax;

    /// <summary>The further keys that may be deleted now.</summary>
    public long RoomAt(TimeSpan now) => now < _pausedUntil ? 0 : KeysMax - UnderWay.Keys;

    public void OnBegun(TrackedSize batch) => UnderWay = new TrackedSize(UnderWay.Keys + batch.Keys, UnderWay.Bytes + batch.Bytes);

    public void OnEnded(EvictionEnded ended, TimeSpan now)
    {
        UnderWay = new TrackedSize(UnderWay.Keys - ended.Size.Keys, UnderWay.Bytes - ended.Size.Bytes);
        Invariant.Require(UnderWay.Keys >= 0, "each batch ends once", UnderWay.Keys);
        _pausedUntil = ended.HasFailed ? now + FailurePause : _pausedUntil;
    }
}
