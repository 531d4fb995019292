using System.Collections.Concurrent;
using AkkaKv.Api;
using AkkaKv.Api.Overview;

namespace AkkaKv.Node.Traffic;

/// <summary>Finds the busiest and the largest keys among the successful requests. Safe for several threads.</summary>
/// <remarks>
/// It samples one request in <c>stride</c>, which then counts that many times. The stride begins at 1 in each interval, and doubles
/// after a fixed number of samples. So few requests are counted exactly, and time and memory grow with the logarithm of many.
/// </remarks>
internal sealed class KeyTally(Random random, TimeProvider clock)
{
    public const int LargeBytesMin = 1024;

    private const int SamplesPerStride = 128;

    // Any cold key may be drawn once or twice.
    private const int SamplesMin = 3;

    // A key may have been deleted through another node.
    private static readonly TimeSpan SizeLifetime = TimeSpan.FromMinutes(5);

    private readonly Lock _lock = new();
    private readonly ConcurrentDictionary<EntryKey, Size> _large = new();
    private Dictionary<EntryKey, Count> _counts = [];
    private int _samples;
    private volatile int _stride = 1;
    private long _largeFrom = LargeBytesMin;

    public void Add(EntryKey key, EntrySnapshot? read)
    {
        if (read is null)
            return;
        long bytes = 0;
        for (int at = 0; at < read.Siblings.Count; at++)
            bytes += read.Siblings[at].ValueBytes;
        Add(key, bytes);
    }

    /// <param name="bytes">The size of the key's values; null when the request does not show it.</param>
    public void Add(EntryKey key, long? bytes)
    {
        int stride = _stride;
        bool isSample = random.Next(stride) == 0;
        if (!isSample && !(bytes >= Volatile.Read(ref _largeFrom) && IsLarger(key, bytes.Value)))
            return;

        // The caller may reuse its buffer.
        key = key with { Name = key.Name.ToArray() };
        lock (_lock)
        {
            if (isSample)
                AddSample(key, stride, bytes);
            if (bytes is { } known && (_large.TryRemove(key, out _) | known >= _largeFrom))
                SetSize(key, known);
        }
    }

    /// <summary>Ends an interval of this length, and returns its busiest keys and the largest ones.</summary>
    public KeyLoad[] Take(TimeSpan time)
    {
        Dictionary<EntryKey, Count> counts;
        int samplesMin;
        lock (_lock)
        {
            (counts, samplesMin) = (_counts, _stride == 1 ? 1 : SamplesMin);
            (_counts, _samples, _stride) = ([], 0, 1);
            foreach (var old in _large.Where(large => clock.GetElapsedTime(large.Value.SeenAt) > SizeLifetime))
                _large.TryRemove(old);
            KeepLargest();
        }

        var hot = counts.Where(one => one.Value.Samples >= samplesMin)
            .OrderByDescending(static one => one.Value.Requests).Take(ClusterOverview.KeysMax).ToDictionary();
        return [.. hot.Keys.Union(_large.Keys).Select(key => new KeyLoad(
            key.Bucket,
            key.NameText,
            key.Name,
            (hot.GetValueOrDefault(key)?.Requests ?? 0) / time.TotalSeconds,
            _large.GetValueOrDefault(key)?.Bytes ?? hot.GetValueOrDefault(key)?.Bytes ?? 0))];
    }

    private bool IsLarger(EntryKey key, long bytes) => !_large.TryGetValue(key, out Size? known) || bytes > known.Bytes;

    private void AddSample(EntryKey key, int stride, long? bytes)
    {
        Count count = _counts.GetValueOrDefault(key) ?? new(0, 0, 0);
        _counts[key] = new Count(count.Samples + 1, count.Requests + stride, bytes ?? count.Bytes);
        if (++_samples % SamplesPerStride == 0)
            _stride *= 2;
    }

    private void SetSize(EntryKey key, long bytes)
    {
        if (bytes >= LargeBytesMin)
            _large[key] = new Size(bytes, clock.GetTimestamp());
        KeepLargest();
    }

    private void KeepLargest()
    {
        if (_large.Count > ClusterOverview.KeysMax)
            _large.TryRemove(_large.MinBy(static large => large.Value.Bytes));
        _largeFrom = _large.Count < ClusterOverview.KeysMax ? LargeBytesMin : _large.Min(static large => large.Value.Bytes) + 1;
    }

    private sealed record Count(int Samples, long Requests, long Bytes);

    private sealed record Size(long Bytes, long SeenAt);
}
