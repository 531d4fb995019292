namespace AkkaKv.Core.Reaping;

/// <summary>Counts dead keys by the reason for which they stay.</summary>
internal sealed class ReapWaits
{
    private readonly SortedDictionary<string, int> _keys = new(StringComparer.Ordinal);

    public void Add(string reason, int keys) => _keys[reason] = int.CreateSaturating(_keys.GetValueOrDefault(reason) + (long)keys);

    /// <summary>The reasons, most frequent first.</summary>
    public IReadOnlyList<ReapWait> ToList() =>
        [.. from one in _keys where one.Value > 0 orderby one.Value descending select new ReapWait(one.Key, one.Value)];
}
