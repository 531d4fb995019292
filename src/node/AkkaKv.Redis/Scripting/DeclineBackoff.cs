namespace AkkaKv.Redis.Scripting;

/// <summary>Spares a script that needs a transaction the round trip in which its key's leader finds that out.</summary>
/// <remarks>Concurrent calls may lose an update. That costs only time.</remarks>
internal sealed class DeclineBackoff
{
    private const int SkippedMax = 1023;

    // A single decline skips nothing: the leader may only have lacked the script, or its thread may have paused.
    private int _nextSkipped;
    private int _skipped;

    /// <summary>Counts a call.</summary>
    public bool MayTry()
    {
        if (_skipped <= 0)
            return true;
        _skipped--;
        return false;
    }

    public void Note(bool isDeclined) =>
        (_skipped, _nextSkipped) = isDeclined ? (_nextSkipped, Math.Min(SkippedMax, (2 * _nextSkipped) + 1)) : (0, 0);
}
