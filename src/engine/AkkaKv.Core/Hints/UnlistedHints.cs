namespace AkkaKv.Core.Hints;

/// <summary>The hints of one target that are only in the store, because its queue was full.</summary>
/// <remarks>
/// Invariant: <see cref="Exist"/> stays true until a whole <see cref="HintScan"/> has passed without leaving one out. The sums serve
/// reports and the bound, and may miss a few hints that changed during the first scan.
/// </remarks>
internal sealed class UnlistedHints
{
    private TimeSpan? _oldestOfScan;
    private long _keys;

    public bool Exist => Oldest is not null;

    public long Keys => Exist ? Math.Max(1, _keys) : 0;

    public long Bytes { get; private set; }

    /// <summary>None was stored before this time of the process, which may be negative.</summary>
    public TimeSpan? Oldest { get; private set; }

    public void Note(TimeSpan storedAt) =>
        (Oldest, _oldestOfScan) = (Oldest < storedAt ? Oldest : storedAt, _oldestOfScan < storedAt ? _oldestOfScan : storedAt);

    /// <param name="times">1 adds a hint to the sums, and −1 subtracts it.</param>
    public void Count(int objectBytes, int times) =>
        (_keys, Bytes) = (Math.Max(0, _keys + times), Math.Max(0, Bytes + (times * objectBytes)));

    public void BeginScan() => _oldestOfScan = null;

    public void EndScan()
    {
        Oldest = _oldestOfScan;
        (_keys, Bytes) = Exist ? (_keys, Bytes) : (0, 0);
    }
}
