namespace AkkaKv.Storage.Index;

/// <summary>Since when each dead key or hint of an index has waited. Only groups of entries with such a key take memory.</summary>
internal sealed class WaitingTimes
{
    public const int GroupEntries = 128;

    private readonly List<(uint[]? Times, int Count)> _groups = [];

    public long Bytes { get; private set; }

    /// <summary>No entry from this number on waits.</summary>
    public int End => _groups.Count * GroupEntries;

    /// <summary>By the <see cref="IndexClock"/>; 0 for an entry that does not wait.</summary>
    public uint this[int number]
    {
        get => number < End ? _groups[number / GroupEntries].Times?[number % GroupEntries] ?? 0 : 0;
        set
        {
            while (End <= number)
                _groups.Add(default);
            (uint[]? times, int before) = _groups[number / GroupEntries];
            int count = before + Math.Sign(value) - Math.Sign(this[number]);
            (times ??= new uint[GroupEntries])[number % GroupEntries] = value;
            _groups[number / GroupEntries] = count == 0 ? default : (times, count);
            Bytes += (Math.Sign(count) - Math.Sign(before)) * GroupEntries * sizeof(uint);
        }
    }

    /// <summary>The next entry of this one's group that has waited since that time or longer; −1 for none.</summary>
    public int NextInGroup(int first, uint latest) =>
        _groups[first / GroupEntries].Times?.AsSpan(first % GroupEntries).IndexOfAnyInRange(1u, latest) is >= 0 and int at
            ? first + at
            : -1;
}
