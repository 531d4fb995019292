using System.Runtime.InteropServices;

namespace AkkaKv.Core.Ordering;

/// <summary>Reads and accepts may be repeated. Decides when an owner that is busy, silent or on another ring is asked again.</summary>
[StructLayout(LayoutKind.Auto)]
internal struct VoteRetries
{
    public static readonly TimeSpan FirstPatience = TimeSpan.FromMilliseconds(400);

    private static readonly TimeSpan BusyPatience = TimeSpan.FromMilliseconds(10);

    // Null while only the own replica is asked, because no message to it is lost.
    private TimeSpan? _repeatAt;
    private TimeSpan _patience;
    private TimeSpan _busyUntil;
    private uint _busy;

    /// <summary>The request has gone to the other owners.</summary>
    public void Start(TimeSpan now) => (_patience, _repeatAt) = (FirstPatience, now + FirstPatience);

    public void OnBusy(int rank, TimeSpan now) => (_busy, _busyUntil) = (_busy | (1u << rank), now + BusyPatience);

    /// <returns>The mask of the ranks to ask now, unless they have voted.</returns>
    public uint TakeDue(TimeSpan now)
    {
        uint due = now >= _busyUntil ? _busy : 0;
        if (now >= _repeatAt)
            (due, _repeatAt) = (uint.MaxValue, now + (_patience *= 2));
        _busy &= ~due;
        return due;
    }
}
