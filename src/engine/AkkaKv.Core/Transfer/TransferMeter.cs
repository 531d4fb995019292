using AkkaKv.Core.Kernel;

namespace AkkaKv.Core.Transfer;

/// <summary>The bytes received, their recent rate, and the pause that keeps the rate below its bound.</summary>
internal sealed class TransferMeter(long bytesPerSecondMax)
{
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);

    private readonly Queue<(TimeSpan At, long Bytes)> _recent = new();
    private readonly Bandwidth _bandwidth = new(bytesPerSecondMax);
    private long _recentBytes;

    public long Keys { get; private set; }

    public long Bytes { get; private set; }

    public void Add(TimeSpan now, int keys, long bytes)
    {
        Keys += keys;
        Bytes += bytes;
        _recent.Enqueue((now, bytes));
        _recentBytes += bytes;
        DropOld(now);
        _bandwidth.Add(now, bytes);
    }

    /// <summary>The time until more may be requested.</summary>
    public TimeSpan DelayAt(TimeSpan now) => _bandwidth.DelayAt(now);

    public long BytesPerSecond(TimeSpan now)
    {
        DropOld(now);
        return (long)(_recentBytes / Window.TotalSeconds);
    }

    private void DropOld(TimeSpan now)
    {
        while (_recent.TryPeek(out (TimeSpan At, long Bytes) oldest) && now - oldest.At > Window)
        {
            _recentBytes -= oldest.Bytes;
            _recent.Dequeue();
        }
    }
}
