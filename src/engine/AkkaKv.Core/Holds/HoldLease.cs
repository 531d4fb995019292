namespace AkkaKv.Core.Holds;

/// <summary>The sign of life that holds of one transaction share on an event loop. One question and one renewal keep all of them.</summary>
/// <remarks>A lease decides only when holds lapse, and no commit depends on that.</remarks>
internal sealed class HoldLease(TransactionId id)
{
    private const int SmallHoldsMax = 256;

    private int _holds;

    public TransactionId Id => id;

    public TimeSpan HeardAt { get; private set; }

    /// <summary>When its coordinator was asked for a renewal that has not come; null for none.</summary>
    public TimeSpan? AskedAt { get; set; }

    public bool IsLarge => _holds > SmallHoldsMax;

    public void AddHold(TimeSpan now)
    {
        _holds++;
        Renew(now);
    }

    public void Renew(TimeSpan now) => (HeardAt, AskedAt) = (now, null);
}
